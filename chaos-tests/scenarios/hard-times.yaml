# yaml-language-server: $schema=scenario.schema.json
description: Loss, a pause, a one-way cut and a starved node kill nobody. A short timeout fails here.
cluster: {nodes: 5}
duration: 90
faults:
  - {at: 0, for: 20, fault: loss, members: [m1, m2, m3, m4, m5], amount: 0.3}
  - {at: 30, for: 4, fault: freeze, members: [m4], survives: true}
  - {at: 45, for: 15, fault: block, members: [m3], others: [m2]}
  - {at: 65, for: 15, fault: throttle, members: [m5], amount: 0.02}
expect: {wrongNodeDeaths: 0}
