# The keys in this directory protect nothing. data/ is the data directory of a node of 0.2.0.
# The token and the mute were made to last until 2100.
node:
  id: n1
  event-loops: 1
gossip:
  keys-file: src/test/resources/frozen/node-0.2.0/gossip.keys
auth:
  jwks: [src/test/resources/frozen/node-0.2.0/jwks.json]
clients:
  secret-file: src/test/resources/frozen/node-0.2.0/clients.secret
  dead-retention: 1h30m
