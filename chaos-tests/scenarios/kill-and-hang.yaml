# yaml-language-server: $schema=scenario.schema.json
description: One node crashes, and another hangs long enough for slow detectors to notice.
cluster: {nodes: 5}
duration: 100
faults:
  - {at: 0, for: 120, fault: kill, members: [m2], suspectedWithin: 1, deadWithin: 1}
  # Not sooner: Pekko's resolver shuts down all members if it has not settled the first fault.
  - {at: 30, for: 100, fault: freeze, members: [m4], suspectedWithin: 2.5, deadWithin: 7}
expect: {wrongNodeSuspicions: 0, wrongNodeDeaths: 0}
