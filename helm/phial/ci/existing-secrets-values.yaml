secrets:
  gossip: {existingSecret: my-gossip, key: ring}
  clients: {existingSecret: my-clients, key: hex}
  broker: {existingSecret: my-broker, caKey: ca.crt}
  alerts: {existingSecret: my-receivers}
  webhooks: {existingSecret: my-webhooks}
  jwks: {existingSecret: my-jwks, key: jwks.json}
tls: {existingSecret: my-certificate}
auth: {jwksUrls: ["https://login.example.com/keys"], kubernetes: {enabled: false}}
