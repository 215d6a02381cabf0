# Settings of the chart. values.schema.json refuses what is not listed here, by name.

# How many nodes. Three ride out the loss of one; a majority must be in reach for a node to be declared DEAD.
replicas: 3

image:
  repository: phial
  tag: ""            # the chart's appVersion when empty
  pullPolicy: IfNotPresent
  pullSecrets: []    # names of secrets

nameOverride: ""
fullnameOverride: ""

# The label that keeps clusters apart. Never change it under a running cluster.
clusterName: phial
# What names end in, as the cluster's DNS has it.
clusterDomain: cluster.local

node:
  # Any setting of docs/reference/settings.md by its name, for example member.stability: 5s. The chart refuses unknown names, the node
  # itself what is out of bounds.
  config: {}
  # Failure domain of all nodes; leave it empty and spread the pods by topologySpread instead.
  zone: ""
  # Threads that judge clients; 0 is one per processor.
  eventLoops: 1
  # What client and API sockets listen on. All of a pod's addresses, its loopback included, so that port-forward and exec
  # reach them; "::" where pods have IPv6 only. Hazelcast listens on the pod's address alone.
  bind: 0.0.0.0
  # A graceful stop takes at most this long: drain, hand over, say goodbye. Keep it below terminationGracePeriodSeconds.
  stopTimeout: 20s
  # Java options that win over those of the image, for example -XX:TieredStopAtLevel=4 for very many clients.
  jvmOptions: ""
  extraEnv: []

# Keys come from secrets. Give inline values only for trials: they end up in the release.
secrets:
  gossip:
    existingSecret: ""   # <fullname>-gossip when empty; see NOTES for how to make one
    key: keys
    value: ""            # what `phial keygen --file` writes: "cluster: ID" and keys, "id: base64", a line each, the one to use first
  clients:
    existingSecret: ""   # <fullname>-clients when empty
    key: secret
    value: ""            # 32 to 128 hexadecimal digits, the same on all nodes

ports:
  gossip: 7946
  hazelcast: 5701
  bus: 5702
  tcp: 7070
  udp: 7070
  http: 8080
  health: 8081
  # Protocols that others made; 0 opens none.
  websocket: 0       # 7071 is a good choice
  mqtt: 0            # 1883 is what clients expect
  grpc: 0            # 9090 is a good choice

tls:
  # A secret of the type kubernetes.io/tls, such as cert-manager keeps; a renewed certificate needs no restart.
  existingSecret: ""
  # Ports that speak TLS, beside the plain ones; 0 opens none.
  ports: {tcp: 0, http: 0, websocket: 0, mqtt: 0}

# One service per client protocol: each can be exposed, or not, on its own. It has the ports that are open, with plain: false only those
# that speak TLS. One without any port is not made.
services:
  tcp: {enabled: true, type: ClusterIP, plain: true, annotations: {}}
  udp: {enabled: true, type: ClusterIP, annotations: {}}
  api: {enabled: true, type: ClusterIP, plain: true, annotations: {}}
  websocket: {enabled: true, type: ClusterIP, plain: true, annotations: {}}
  mqtt: {enabled: true, type: ClusterIP, plain: true, annotations: {}}
  grpc: {enabled: true, type: ClusterIP, annotations: {}}

# Each node writes down which clients exist, so that a restart of all nodes at once forgets nobody. In a directory of the pod this
# survives crashes; a volume of its own survives new pods, too, such as after an outage of the whole cluster. Choose at the first install:
# Kubernetes lets nobody change the volumes of a StatefulSet, other than by deleting it with --cascade=orphan first.
persistence:
  enabled: false
  size: 1Gi          # some 200 bytes a client, twice; also the bound of the pod's directory
  storageClass: ""   # the cluster's default when empty

resources:
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 512Mi}

# The node must have time to drain (node.stopTimeout) and Kubernetes to notice.
terminationGracePeriodSeconds: 45
# A new pod counts as up when it was ready for so long; the next one is replaced only then.
minReadySeconds: 5

# Liveness asks only whether the loops that judge clients turn, waits 20 s for that and gives up after minutes:
# a slow node is not killed, because its neighbours judge it better than the kubelet does.
probes:
  startup: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 90}
  liveness: {periodSeconds: 30, timeoutSeconds: 25, failureThreshold: 6}
  readiness: {periodSeconds: 3, timeoutSeconds: 5, failureThreshold: 3}

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

topologySpread:
  enabled: true
  keys: [topology.kubernetes.io/zone, kubernetes.io/hostname]
  whenUnsatisfiable: ScheduleAnyway

networkPolicy:
  enabled: true
  # Who may send beats: NetworkPolicy peers; everybody when empty.
  clientsFrom: []
  # Who besides the nodes may ask the API, which has no authentication, and beat over HTTP: NetworkPolicy peers. When empty, all pods of
  # this Kubernetes cluster, because agents ask it for their peers; everybody when services.api.type is not ClusterIP.
  apiFrom: []
  # Who may scrape and probe: NetworkPolicy peers; everybody when empty.
  healthFrom: []

serviceMonitor:
  enabled: false     # needs the Prometheus operator
  interval: 30s
  labels: {}

serviceAccount:
  create: true
  name: ""
  annotations: {}

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
