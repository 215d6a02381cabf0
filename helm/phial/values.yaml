# Chart settings. values.schema.json rejects unknown keys.

# Number of nodes. Three tolerate the loss of one. Declaring a node DEAD requires a reachable majority.
replicas: 3

image:
  repository: phial
  tag: ""            # the chart's appVersion when empty
  digest: ""         # such as sha256:…; it wins over the tag
  pullPolicy: IfNotPresent
  pullSecrets: []    # names of secrets

nameOverride: ""
fullnameOverride: ""

# Keeps clusters apart. Never change it while the cluster is running.
clusterName: phial
# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

node:
  # Any setting from docs/reference/settings.md, for example member.stability: 5s.
  # The chart rejects unknown names, and the node rejects invalid values.
  config: {}
  # Failure domain of all nodes; leave it empty and spread the pods by topologySpread instead.
  zone: ""
  # Threads that judge clients; 0 is one per processor.
  eventLoops: 1
  # Listen address for clients and the API. The default includes loopback, which port-forward and exec need.
  # Use "::" for IPv6-only pods. Hazelcast listens only on the pod's address.
  bind: 0.0.0.0
  # Time limit for a graceful stop (drain, handover, leaving the cluster). Keep it below terminationGracePeriodSeconds.
  stopTimeout: 20s
  # Java options that override the image's, for example -XX:MaxRAMPercentage=50.
  jvmOptions: ""
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

# Watches annotated Deployments, StatefulSets, DaemonSets, CronJobs and Jobs: see docs/guides/workloads.md.
# It may list and watch those, pods and Kubernetes nodes in all namespaces, and create events. It needs auth.kubernetes.enabled or auth.open.
controller:
  enabled: true
  watchAll: false    # watches every workload, unless it or its namespace says phial.io/watch: "false"
  resources:
    requests: {cpu: 50m, memory: 160Mi}
    limits: {memory: 256Mi}
  jvmOptions: ""     # such as -Xmx256m, together with a higher limit

# For the nodes' calls to receivers, webhooks and key sets. Names that end in .svc or .cluster.local are called directly.
proxy:
  http: ""           # such as http://proxy.corp:3128; put one with a password into node.extraEnv, from a Secret
  https: ""
  except: []         # more domains, addresses or networks to call directly

# For all pods of the chart. On OpenShift, set runAsUser, runAsGroup and fsGroup to null, and it assigns them.
# Elsewhere, any ids will do, but the nodes need an fsGroup to read their keys.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

auth:
  # Turns access control off: anyone who can reach the nodes can read and change every verdict.
  open: false
  # URLs of key sets to accept, besides secrets.jwks. For an OIDC provider, set auth.issuers in node.config instead.
  jwksUrls: []
  # A service-account token with the audience "phial" may send heartbeats for its pod and read its namespace.
  kubernetes:
    enabled: true
    # Nodes fetch this with their own service-account token, so it must be the API server.
    jwksUrl: https://kubernetes.default.svc/openid/v1/jwks

# What must exist outside annotated workloads. The entries are those of docs/reference/entries.md.
# pingSecret mounts a Secret as the entry's secret-file. A change restarts no node, unless it names another Secret than <fullname>-pings.
#   - {id: office/printers, min: 2}
#   - {id: office/backup, cron: "0 3 * * *", max-run: 2h, pingSecret: {name: phial-pings, key: backup}}
#   - {id: shop/www, url: "https://shop.example.com/", severity: warning, labels: {team: shop}}
expectations: []

# Maintenance windows that repeat.
#   - {id: office/, cron: "0 2 * * 0", tz: Europe/Berlin, for: 2h}
mutes: []

alerts:
  # Who is notified of alerts, such as {name: pager, url: "http://alertmanager.monitoring.svc:9093"}: see docs/guides/alerting.md.
  # To keep a secret URL out of your values, use secrets.alerts instead.
  receivers: []

# A Job creates each Secret that you do not give, as <fullname>-gossip and so on, unless it exists. Nothing replaces or
# deletes them. Helm also stores inline values in the release's own Secret.
secrets:
  gossip:
    existingSecret: ""
    key: keys
    value: ""            # the file from `phial keygen --file`: "cluster: ID", then one "id: base64" per line, active key first
  clients:
    existingSecret: ""
    key: secret
    value: ""            # 32 to 128 hexadecimal digits, the same on all nodes
  webhooks:
    existingSecret: ""
    key: secret
    value: ""            # 32 to 128 hexadecimal digits
  # The public keys that verify tokens. If the chart generates them, the signing key is in <fullname>-token-key.
  jwks:
    existingSecret: ""
    key: keys
    value: ""            # jwks.json from `phial keygen --tokens`, or a PEM public key or certificate
  # Instead of alerts.receivers: a file with the same list.
  alerts:
    existingSecret: ""   # none when empty
    key: receivers
  broker:
    existingSecret: ""   # for the MQTT broker in the setting mqtt.broker.url; none when empty
    key: password        # the entry with the password; empty for none
    caKey: ""            # the entry with the certificates to trust, such as ca.crt

# A webhook that adds the agent to new pods, if they or their namespace have an annotation such as phial.io/inject: "true".
# Give a second release other namespaces. The annotation phial.io/inject: "false" leaves a pod alone.
inject:
  enabled: true
  replicas: 2        # of the injector, which serves the webhook
  injectorResources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 256Mi}
  resources: {}      # of the sidecar; the library chart's when empty
  securityContext: {} # of the sidecar; when empty it is restricted, and runs as the pod's user
  # The API server calls the injector for each new pod of these namespaces.
  namespaceSelector:
    matchExpressions: [{key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}]

ports:
  gossip: 7946
  hazelcast: 5701
  bus: 5702
  tcp: 7070
  udp: 7070
  http: 8080
  health: 8081
  # Standard protocols. 0 disables a port.
  websocket: 0       # 7071 is a good choice
  mqtt: 0            # 1883 is the standard port

tls:
  # A kubernetes.io/tls Secret, for example from cert-manager. Nodes load a renewed certificate without a restart.
  # When empty, the first install generates a certificate for the Services' names and localhost, valid for ten years.
  existingSecret: ""
  # More host names or addresses for the generated certificate, such as a load balancer's.
  extraNames: []
  # TLS ports, in addition to the plain ones. 0 disables a port. UDP clients get their keys from the HTTPS port.
  ports: {tcp: 7443, http: 8443, websocket: 0, mqtt: 0}

# One Service per client protocol, so you can expose each separately. A ClusterIP lists all enabled ports. Under
# access control, other types list only the TLS port, if there is one. plain: true or false overrides that.
# The chart omits a Service that has no ports.
services:
  tcp: {enabled: true, type: ClusterIP, annotations: {}}
  udp: {enabled: true, type: ClusterIP, annotations: {}}
  api: {enabled: true, type: ClusterIP, annotations: {}}
  websocket: {enabled: true, type: ClusterIP, annotations: {}}
  mqtt: {enabled: true, type: ClusterIP, annotations: {}}

# Each node saves its clients, jobs, expectations and alerts on a volume. Without a storage class, set enabled: false;
# replacing all pods together then loses that state. To change these values later, first delete the StatefulSet
# with --cascade=orphan.
persistence:
  enabled: true
  size: 1Gi          # history.megabytes-max (512) and a damaged copy; also limits the emptyDir
  storageClass: ""   # the cluster's default when empty

resources:
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 1Gi}

# Must exceed node.stopTimeout, so that the node has time to drain.
terminationGracePeriodSeconds: 45
# A rolling update waits until a new pod has been ready this long before it replaces the next one.
minReadySeconds: 5

# The liveness probe checks only that the client event loops respond within 20 s, and tolerates minutes of failures.
# This avoids killing a slow node: its peers can assess it better than the kubelet.
probes:
  startup: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 90}
  liveness: {periodSeconds: 30, timeoutSeconds: 25, failureThreshold: 6}
  # A frozen node still accepts connections. It must leave the Services before the grace of its agents ends.
  readiness: {periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 2}

# Takes the pods of a lost machine, one without power or network, out of their Services: see docs/guides/lost-machines.md.
# It adds an agent to each Kubernetes node, and gives Phial's nodes rights in the whole cluster.
darkMachines:
  enabled: false
  dryRun: false      # only report, and grant no right to change pods
  resources:         # of the agent on each Kubernetes node
    requests: {cpu: 50m, memory: 40Mi}
    limits: {memory: 160Mi}

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# Keeps the nodes on different machines, in addition to your own affinity.
#   preferred: they share one only if they must, and Phial warns if its loss would leave no majority.
#   required:  a node stays Pending until it can have a machine of its own.
#   none:      no rule and no warning, for a test cluster with one machine.
podAntiAffinity: preferred

# With ScheduleAnyway, this has no effect on machines that lack any of these labels.
topologySpread:
  enabled: true
  keys: [topology.kubernetes.io/zone, kubernetes.io/hostname]
  whenUnsatisfiable: ScheduleAnyway

# Keep this on: Hazelcast has no TLS.
networkPolicy:
  enabled: true
  # NetworkPolicy peers that may send heartbeats. Empty allows all sources.
  clientsFrom: []
  # NetworkPolicy peers, besides the nodes, that may use the API and send HTTP heartbeats. Empty allows
  # all pods, because agents query the API for peers. If services.api.type is not ClusterIP, empty allows all sources.
  apiFrom: []
  # NetworkPolicy peers that may scrape metrics and run probes. Empty allows all sources.
  healthFrom: []
  egress:
    # Lets nodes call only each other, DNS and what the rules allow.
    enabled: false
    # NetworkPolicy egress rules. They must cover the API server, and your proxy, key sets, alert receivers,
    # webhooks, broker, probe targets and, for darkMachines, the kubelets.
    # Give each rule its ports, so that it does not open those of the nodes.
    rules: []

serviceMonitor:
  enabled: false     # needs the Prometheus operator
  interval: 30s
  labels: {}

# The alerts and the dashboard select job="<fullname>" and namespace="<namespace>". The ServiceMonitor sets both labels.
prometheusRule:
  enabled: false     # needs the Prometheus operator
  labels: {}
  disabled: []       # alerts of monitoring/alerts.yaml to leave out, such as PhialClientsDied

# A ConfigMap for Grafana's dashboard sidecar, which must watch this namespace.
grafanaDashboard:
  enabled: false
  labels: {}         # grafana_dashboard: "1" when empty
  annotations: {}

serviceAccount:
  create: true
  name: ""
  annotations: {}

commonLabels: {}     # for all objects and pods
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
