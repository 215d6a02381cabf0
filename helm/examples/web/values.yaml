replicas: 2
image: nginxinc/nginx-unprivileged:stable   # listens on 8080, runs as any user
port: 8080
# Overrides the image's default.
command: []
phial:
  image: phial:0.3.0
  # The phial chart's Service for agents, in the phial namespace, with its TLS ports. A bare name sends the token unencrypted.
  nodes: tls://phial-agents.phial.svc.cluster.local:7443:8443
  # The nodes' CA as PEM. When empty, Helm reads it from the ConfigMap phial-ca in the nodes' namespace.
  ca: ""
  # The group is NAMESPACE/WORKLOAD. When empty, the workload is the Deployment's name.
  workload: ""
  # A Secret with the entry "token", to use instead of the service-account token.
  tokenSecret: ""
  # The profile whose thresholds apply to the program.
  profile: service
  http: 8080/
  # A program that has not answered after this time is DEAD. The default is 2m.
  startLimit: ""
  # true takes a sick pod out of its Service sooner than its readiness probe would.
  eject: false
  # The program's probe, with a number as its port. With eject, it goes through the sidecar.
  readinessProbe:
    httpGet: {path: /, port: 8080}
  # That of the Deployment.
  minReadySeconds: 0
  # To detect an exit immediately, the agent needs both shareProcessNamespace and the process name.
  process: nginx
