# yaml-language-server: $schema=scenario.schema.json
description: A node freezes briefly, then for long. When it wakes, it blames neither peers nor clients.
cluster: {nodes: 5}
clients:
  - {name: steady, count: 100}
duration: 55
faults:
  - {at: 0, for: 3.5, fault: freeze, members: [m1], suspectedWithin: 2.5, survives: true}
  - {at: 12, for: 12, fault: freeze, members: [m1], suspectedWithin: 2.5, deadWithin: 7}
expect:
  wrongNodeSuspicions: 0
  wrongNodeDeaths: 0
  wrongClientSuspicions: 25 # a fifth of the clients send to m1, and their beats are late until they switch
  wrongClientDeaths: 0
  lostClients: 0
  recoveredWithin: 15
