# yaml-language-server: $schema=scenario.schema.json
description: All nodes crash and start again without saved state. The clients register again by themselves.
cluster: {nodes: 3}
clients:
  - {name: steady, count: 100}
duration: 45
faults:
  - {at: 0, for: 2, fault: kill, members: [m1, m2, m3]}
expect: {wrongNodeSuspicions: 0, wrongNodeDeaths: 0, wrongClientDeaths: 0, lostClients: 0, recoveredWithin: 30}
