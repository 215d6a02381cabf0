# WebSocket and MQTT over TLS only. The API is not exposed.
tls: {existingSecret: phial-certificate, ports: {websocket: 443, mqtt: 8883}}
services: {websocket: {type: LoadBalancer}, api: {enabled: false}}
