secrets:
  gossip: {existingSecret: my-gossip, key: ring}
  clients: {existingSecret: my-clients, key: hex}
  broker: {existingSecret: my-broker, caKey: ca.crt}
