ports: {websocket: 7071, mqtt: 1883}
tls:
  existingSecret: phial-certificate
  ports: {tcp: 7443, http: 8443, websocket: 7444, mqtt: 8883}
services:
  mqtt: {type: LoadBalancer, plain: false}
