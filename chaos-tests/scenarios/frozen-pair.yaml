# yaml-language-server: $schema=scenario.schema.json
# A node that hears none of several peers blames itself. With one peer it cannot tell whose fault
# the silence is, so only its stall guard and its pings keep it from blaming the peer.
description: One of two nodes freezes again and again. When it wakes, it does not blame the other.
cluster: {nodes: 2}
duration: 100
faults:
  - {at: 0, for: 10, fault: freeze, members: [m1], suspectedWithin: 4, survives: true}
  # Whether the timer or the queued beats come first after a freeze is chance, so try several times.
  - {at: 16, for: 10, fault: freeze, members: [m1], survives: true, repeat: {times: 5, every: 16}}
expect:
  wrongNodeSuspicions: 0
  wrongNodeDeaths: 0
  recoveredWithin: 10
