# yaml-language-server: $schema=scenario.schema.json
description: Each node stops gracefully and returns, one after the other.
cluster: {nodes: 3}
clients:
  - {name: steady, count: 100}
duration: 65
faults:
  - {at: 0, for: 1, fault: restart, members: [m1]}
  - {at: 20, for: 1, fault: restart, members: [m2]}
  - {at: 40, for: 1, fault: restart, members: [m3]}
expect: {wrongNodeSuspicions: 0, wrongNodeDeaths: 0, wrongClientDeaths: 0, lostClients: 0, recoveredWithin: 20}
