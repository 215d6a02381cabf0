# No tokens and no TLS.
auth: {open: true}
tls: {ports: {tcp: 0, http: 0}}
