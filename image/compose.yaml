# One node with access control, and its state on a volume. docs/install.md explains how to use it.
name: phial

x-common: &common
  image: ${IMAGE:-phial:0.3.0}
  read_only: true
  tmpfs: ["/tmp:exec,mode=1777"] # Netty and SQLite unpack their native libraries there
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  # Creates the signing key at the first start. It belongs to root, so the node cannot read it.
  keys:
    <<: *common
    command: keygen --tokens . --if-missing
    user: "0"
    working_dir: /keys
    network_mode: none
    volumes: ["keys:/keys"]

  node:
    <<: *common
    restart: unless-stopped
    depends_on:
      keys: {condition: service_completed_successfully}
    environment:
      PHIAL_NODE_ID: phial
      PHIAL_NODE_BIND: 0.0.0.0
      PHIAL_NODE_ADVERTISE: ${ADDRESS:-127.0.0.1}
      PHIAL_NODE_DATA_DIR: /var/lib/phial
      PHIAL_CLIENTS_REDIRECT: "false"
      PHIAL_AUTH_JWKS: /keys/jwks.json
      PHIAL_ALERTS_RECEIVERS:
      PHIAL_ALERTS_WATCHDOG_URL:
    ports:
      - ${ADDRESS:-127.0.0.1}:8080:8080
      - ${ADDRESS:-127.0.0.1}:7070:7070
      - ${ADDRESS:-127.0.0.1}:7070:7070/udp
    volumes: ["data:/var/lib/phial", "keys:/keys:ro"]
    mem_limit: 1g
    stop_grace_period: 15s # more than node.stop-timeout
    logging: {driver: local} # rotates

volumes:
  data:
  keys:
