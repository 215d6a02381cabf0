ports: {websocket: 7071, mqtt: 1883, grpc: 9090}
tls:
  existingSecret: phial-certificate
  ports: {tcp: 7443, http: 8443, websocket: 7444, mqtt: 8883, grpc: 9443}
services:
  mqtt: {type: LoadBalancer, plain: false}
