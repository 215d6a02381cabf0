# yaml-language-server: $schema=scenario.schema.json
description: One node crashes, and another hangs long enough for slow detectors to notice.
cluster: {nodes: 5}
duration: 85
faults:
  - {at: 0, for: 100, fault: kill, members: [m2], suspectedWithin: 1, deadWithin: 1}
  - {at: 15, for: 100, fault: freeze, members: [m4], suspectedWithin: 2.5, deadWithin: 7}
expect: {wrongNodeSuspicions: 0, wrongNodeDeaths: 0}
