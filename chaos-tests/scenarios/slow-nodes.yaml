# yaml-language-server: $schema=scenario.schema.json
description: Two nodes are short of processor time, one is far away, and one has a wrong clock. A crash is still noticed.
cluster: {nodes: 5}
clients:
  - {name: steady, count: 100}
duration: 60
faults:
  - {at: 0, for: 30, fault: throttle, amount: 0.1, members: [m1, m2]}
  - {at: 0, for: 30, fault: delay, amount: 0.15, members: [m3]}
  - {at: 0, for: 30, fault: clock-jump, amount: 60, members: [m4]}
  - {at: 15, for: 60, fault: kill, members: [m5], deadWithin: 8}
expect: {wrongNodeSuspicions: 0, wrongNodeDeaths: 0, wrongClientDeaths: 0, lostClients: 0, recoveredWithin: 5}
