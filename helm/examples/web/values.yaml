replicas: 2
image: nginxinc/nginx-unprivileged:stable   # listens on 8080, runs as any user
port: 8080
# Overrides the image's default.
command: []
phial:
  image: phial:0.1.0
  # The phial chart's Service, in the phial namespace.
  nodes: phial.phial.svc.cluster.local
  group: shop/web
  # The profile whose thresholds apply to the program.
  profile: service
  http: 8080/
  # To detect an exit immediately, the agent needs both shareProcessNamespace and the process name.
  process: nginx
