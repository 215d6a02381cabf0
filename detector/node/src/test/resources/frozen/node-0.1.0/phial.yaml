# The keys in this directory protect nothing. A node of 0.1.0 wrote the files in data/, which later
# versions refuse. ../node-0.2.0/data has the same content in the present formats.
# The token and the mute were made to last until 2100.
node:
  id: n1
  event-loops: 1
gossip:
  keys-file: src/test/resources/frozen/node-0.1.0/gossip.keys
auth:
  jwks: [src/test/resources/frozen/node-0.1.0/jwks.json]
clients:
  secret-file: src/test/resources/frozen/node-0.1.0/clients.secret
  dead-retention: 1h30m
