# yaml-language-server: $schema=scenario.schema.json
description: Hazelcast answers on no node. Beats are still judged, and a frozen node is still noticed.
cluster: {nodes: 3}
clients:
  - {name: steady, count: 100}
  - {name: victim, count: 1}
duration: 55
faults:
  - {at: 0, for: 25, fault: hang-hazelcast, members: [m1, m2, m3]}
  - {at: 1, for: 60, fault: kill, members: [victim], deadWithin: 20}
  - {at: 20, for: 3.5, fault: freeze, members: [m3], suspectedWithin: 2.5, survives: true}
expect: {wrongNodeSuspicions: 0, wrongNodeDeaths: 0, wrongClientDeaths: 0, lostClients: 0, recoveredWithin: 5}
