# /opt/phial/docs/reference/settings.md lists all settings.
# Receivers, expectations and probes take effect at once. After any other change: systemctl restart phial
node:
  data-dir: /var/lib/phial
  # Only this machine reaches the node. For others, put its address here.
  bind: 127.0.0.1

# Callers need a token, except for root and the user phial on this machine. Issue one with:
# phial token --key /etc/phial/token-key.pem --help
auth:
  jwks: [/etc/phial/jwks.json]

# Without a receiver, nobody is notified of a failure. Try it with: phial alerts test
#alerts:
#  receivers: ["https://chat.example/hooks/SECRET"]
