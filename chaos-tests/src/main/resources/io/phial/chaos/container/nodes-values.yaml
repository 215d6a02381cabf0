# Values for container tests: the defaults, plus test keys and events on stdout.
image: {repository: phial, tag: dev}
# Tests read one line per verdict change.
node: {config: {events.print: true}}
secrets:
  gossip: {value: "cluster: 00112233445566778899aabbccddeeff\n1: AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="}
  clients: {value: 000102030405060708090a0b0c0d0e0f}
