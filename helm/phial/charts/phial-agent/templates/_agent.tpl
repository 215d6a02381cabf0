{{/*
The agent as a native sidecar: an init container that keeps running (Kubernetes 1.29 and later). Put it first among the
initContainers of your pod:

  initContainers:
    {{- include "phial.agent" (dict "agent" .Values.phial) | nindent 8 }}

The pod also needs phial.agent.volumes and, for TLS, phial.agent.annotations.

Your program's container needs a preStop hook that delays shutdown briefly. Use phial.agent.lifecycle if it has none.
All hooks in a pod start together, and the agent's hook must announce the shutdown before your program exits.

The agent has no readiness probe, because an unready sidecar would take the whole pod out of service. It has no startup
probe, because that would delay your program. The template rejects unknown settings.
*/}}
{{- define "phial.agent" -}}
{{- $known := list "image" "pullPolicy" "nodes" "group" "profile" "zone" "interval" "http" "tcp" "process" "timeout" "refused" "startLimit" "exitWait" "payload" "port" "healthPort" "poll" "resources" "ca" "tokenSecret" -}}
{{- range $key, $ := .agent -}}
{{- if not (has $key $known) -}}
{{- fail (printf "phial.agent: unknown setting %q; valid settings: %s" $key (join ", " $known)) -}}
{{- end -}}
{{- end -}}
{{- $agent := .agent -}}
- name: phial-agent
  image: {{ required "phial.agent: image is required" $agent.image }}
  imagePullPolicy: {{ default "IfNotPresent" $agent.pullPolicy }}
  restartPolicy: Always
  command: [java, "@/opt/phial/agent.jvm", -jar, /opt/phial/phial-agent.jar]
  env:
    - name: PHIAL_AGENT_NODES
      value: {{ required "phial.agent: nodes is required: the name of the nodes' service" $agent.nodes | quote }}
    - name: PHIAL_AGENT_TOKEN_FILE
      value: /etc/phial/access/token
    {{- if hasPrefix "tls://" $agent.nodes }}
    - name: PHIAL_AGENT_CA_FILE
      value: /etc/phial/access/ca.crt
    {{- end }}
    # A service-account token is valid only for groups that start with its namespace.
    - name: POD_NAMESPACE
      valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
    - name: PHIAL_AGENT_GROUP
      value: {{ default "$(POD_NAMESPACE)" $agent.group | quote }}
    - name: PHIAL_AGENT_NAME
      valueFrom: {fieldRef: {fieldPath: metadata.name}}
    - name: PHIAL_AGENT_HEALTH_BIND
      valueFrom: {fieldRef: {fieldPath: status.podIP}}
    - name: PHIAL_AGENT_HEALTH_PORT
      value: {{ default 7172 $agent.healthPort | quote }}
    - name: PHIAL_AGENT_PORT
      value: {{ include "phial.agent.port" . | quote }}
    # Empty outside a Job. In a Job, the agent expects the program to end together with its pod.
    - name: KUBERNETES_JOB_NAME
      valueFrom: {fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/job-name']"}}
    {{- if $agent.startLimit }}
    - name: PHIAL_AGENT_START_LIMIT
      value: {{ $agent.startLimit | quote }}
    {{- end }}
    {{- if $agent.exitWait }}
    - name: PHIAL_AGENT_EXIT_WAIT
      value: {{ $agent.exitWait | quote }}
    {{- end }}
    {{- if not $agent.zone }}
    # Empty where pods have no such label.
    - name: PHIAL_AGENT_ZONE
      valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
    {{- end }}
    {{- range $key := list "profile" "zone" "interval" "http" "tcp" "process" "timeout" "refused" "payload" "poll" }}
    {{- with get $agent $key }}
    - name: PHIAL_AGENT_{{ $key | upper }}
      value: {{ . | toString | quote }}
    {{- end }}
    {{- end }}
  ports:
    - {name: phial-health, containerPort: {{ default 7172 $agent.healthPort }}, protocol: TCP}
  livenessProbe:
    httpGet: {path: /livez, port: phial-health}
    initialDelaySeconds: 60
    periodSeconds: 30
    timeoutSeconds: 5
    failureThreshold: 4
  lifecycle:
    preStop:
      # Announces the shutdown, so that your program becomes LEFT instead of DEAD.
      exec:
        command: [java, -Xmx8m, -XX:TieredStopAtLevel=1, -XX:+UseSerialGC, -cp, /opt/phial/phial-agent.jar, io.phial.agent.PreStopHook]
  resources:
    {{- if $agent.resources }}
    {{- toYaml $agent.resources | nindent 4 }}
    {{- else }}
    requests: {cpu: 10m, memory: 96Mi}
    limits: {memory: 160Mi}
    {{- end }}
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    runAsNonRoot: true
    runAsUser: 1000
    capabilities:
      drop: [ALL]
    seccompProfile:
      type: RuntimeDefault
  volumeMounts:
    - {name: phial-agent-tmp, mountPath: /tmp}
    - {name: phial-agent-access, mountPath: /etc/phial/access, readOnly: true}
{{- end -}}

{{- define "phial.agent.port" -}}
{{ default 7171 .agent.port }}
{{- end -}}

{{/* The agent's temporary files, token and CA. The kubelet renews the token, which the API server does not accept. */}}
{{- define "phial.agent.volumes" -}}
- name: phial-agent-tmp
  emptyDir: {sizeLimit: 16Mi}
- name: phial-agent-access
  projected:
    sources:
      {{- with .agent.tokenSecret }}
      - secret: {name: {{ . }}, items: [{key: token, path: token}]}
      {{- else }}
      - serviceAccountToken: {audience: phial, expirationSeconds: 3600, path: token}
      {{- end }}
      {{- if hasPrefix "tls://" .agent.nodes }}
      - downwardAPI:
          items: [{path: ca.crt, fieldRef: {fieldPath: "metadata.annotations['phial.io/ca']"}}]
      {{- end }}
{{- end -}}

{{/*
For the pod's annotations: the nodes' CA, because a pod cannot mount a ConfigMap of another namespace. Without the setting
`ca`, Helm looks up the ConfigMap SERVICE-ca for tls://SERVICE.NAMESPACE. It never falls back to plain text.
*/}}
{{- define "phial.agent.annotations" -}}
{{- if hasPrefix "tls://" .agent.nodes -}}
{{- $ca := .agent.ca -}}
{{- $host := trimPrefix "tls://" .agent.nodes | splitList ":" | first | split "." -}}
{{- if and (not $ca) $host._1 -}}
{{- $ca = lookup "v1" "ConfigMap" $host._1 (print $host._0 "-ca") | dig "data" "ca.crt" "" -}}
{{- end -}}
{{- $problem := printf "phial.agent: cannot look up the CA of %s: install the nodes first, or set ca to its PEM text" .agent.nodes -}}
phial.io/ca: {{ required $problem $ca | quote }}
{{- end -}}
{{- end -}}

{{/* For your program's container: the agent's address. */}}
{{- define "phial.agent.env" -}}
- name: PHIAL_AGENT_PORT
  value: {{ include "phial.agent.port" . | quote }}
{{- end -}}

{{/* For your program's container: delays shutdown so that the agent can announce it and peers can stop sending traffic. */}}
{{- define "phial.agent.lifecycle" -}}
preStop:
  sleep: {seconds: 5}
{{- end -}}
