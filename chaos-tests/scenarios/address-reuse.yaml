# yaml-language-server: $schema=scenario.schema.json
description: A node crashes, and a node with another id starts at its address. The old one stays dead.
cluster: {nodes: 3}
clients:
  - {name: steady, count: 100}
duration: 30
faults:
  - {at: 0, for: 0.1, fault: replace, members: [m2], deadWithin: 4}
expect: {wrongNodeSuspicions: 0, wrongNodeDeaths: 0, wrongClientDeaths: 0, lostClients: 0, recoveredWithin: 20}
