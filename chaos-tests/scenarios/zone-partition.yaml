# yaml-language-server: $schema=scenario.schema.json
description: One of three zones is cut off. The majority declares it dead, but not the other way round.
cluster: {nodes: 5, zones: 3}
clients:
  - {name: steady, count: 100}
duration: 65
faults:
  - {at: 0, for: 20, fault: partition, members: [m2, m5], suspectedWithin: 4, deadWithin: 10}
expect: {wrongNodeSuspicions: 0, wrongNodeDeaths: 0, wrongClientDeaths: 0, lostClients: 0, recoveredWithin: 30}
