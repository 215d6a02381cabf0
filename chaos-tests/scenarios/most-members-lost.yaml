# yaml-language-server: $schema=scenario.schema.json
description: Eight of ten nodes crash together. Both survivors must notice all eight.
cluster: {nodes: 10}
duration: 75
faults:
  - {at: 0, for: 100, fault: kill, members: [m3, m4, m5, m6, m7, m8, m9, m10], suspectedWithin: 15, deadWithin: 15}
expect: {wrongNodeSuspicions: 0, wrongNodeDeaths: 0}
