# yaml-language-server: $schema=scenario.schema.json
description: Three of a node's four links go down and up. The last peer still hears it and vouches for it.
cluster: {nodes: 5}
duration: 50
faults:
  - {at: 0, for: 8, fault: partition, members: [m2], others: [m3, m4, m5], repeat: {times: 3, every: 14}}
expect: {wrongNodeSuspicions: 0, wrongNodeDeaths: 0, recoveredWithin: 5}
