# yaml-language-server: $schema=scenario.schema.json
description: >
  Most clients fall silent and return together, then restart and register together.
  Afterwards a single crash is noticed as fast as ever.
cluster: {nodes: 3}
clients:
  - {name: crowd, count: 3000}
  - {name: steady, count: 100}
  - {name: victim, count: 1}
warmUp: 20
duration: 75
faults:
  - {at: 0, for: 25, fault: freeze, members: [crowd], suspectedWithin: 15}
  - {at: 35, for: 2, fault: kill, members: [crowd]}
  - {at: 55, for: 60, fault: kill, members: [victim], suspectedWithin: 10, deadWithin: 20}
expect: {wrongNodeSuspicions: 0, wrongNodeDeaths: 0, wrongClientDeaths: 0, lostClients: 0}
