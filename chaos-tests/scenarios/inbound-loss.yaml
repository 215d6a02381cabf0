# yaml-language-server: $schema=scenario.schema.json
description: One node loses 80 % of its inbound packets. It must not blame the healthy nodes.
cluster: {nodes: 5}
duration: 60
faults:
  - {at: 0, for: 30, fault: loss, amount: 0.8, members: [m3]}
expect: {wrongNodeSuspicions: 0, wrongNodeDeaths: 0, recoveredWithin: 25}
