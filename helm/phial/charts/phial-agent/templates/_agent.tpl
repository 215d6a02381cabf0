{{/*
The agent as a native sidecar: an init container that keeps running (Kubernetes 1.29 and later). Put it first among the
initContainers of your pod:

  initContainers:
    {{- include "phial.agent" (dict "agent" .Values.phial) | nindent 8 }}

The pod also needs phial.agent.volumes and, for TLS, phial.agent.annotations.

Your program's container needs a preStop hook that delays shutdown briefly. Use phial.agent.lifecycle if it has none.
All hooks in a pod start together, and the agent's hook must announce the shutdown before your program exits.

The agent has no probes, because a sidecar that is unready or restarting takes the whole pod out of service. Only with
`eject: true` it has a readiness probe, which replaces that of your container. The template rejects unknown settings. The phial chart builds its admission policy from these templates too.
*/}}
{{- define "phial.agent" -}}
{{- $options := include "phial.agent.options" . | splitList " " | concat (list "group") -}}
{{- $known := concat $options (list "image" "pullPolicy" "nodes" "resources" "securityContext" "ca" "tokenSecret") -}}
{{- range $key, $ := .agent -}}
{{- if not (has $key $known) -}}
{{- fail (printf "phial.agent: unknown setting %q; valid settings: %s" $key (join ", " $known)) -}}
{{- end -}}
{{- end -}}
{{- $agent := deepCopy .agent -}}
{{- $ejects := eq (toString $agent.eject) "true" -}}
{{- if and $ejects (not $agent.healthPort) -}}
{{- $_ := set $agent "healthPort" 7172 -}}
{{- end -}}
{{- if and $agent.group (not $agent.tokenSecret) (not (regexMatch "^[^/]+/[^/]+$" (toString $agent.group))) -}}
{{- fail "phial.agent: without tokenSecret, group must be NAMESPACE/WORKLOAD; set workload instead" -}}
{{- end -}}
- name: phial-agent
  image: {{ required "phial.agent: image is required" $agent.image }}
  imagePullPolicy: {{ default "IfNotPresent" $agent.pullPolicy }}
  restartPolicy: Always
  command: [java, "@/opt/phial/agent.jvm", -jar, /opt/phial/phial-agent.jar]
  env:
    - name: PHIAL_AGENT_NODES
      value: {{ include "phial.agent.nodes" . | quote }}
    - name: PHIAL_AGENT_TOKEN_FILE
      value: /etc/phial/access/token
    {{- if hasPrefix "tls://" (include "phial.agent.nodes" .) }}
    - name: PHIAL_AGENT_CA_FILE
      value: /etc/phial/access/ca.crt
    {{- end }}
    # Every pod has this directory. An emptyDir would make `kubectl drain` refuse the pod.
    - name: POD_UID
      valueFrom: {fieldRef: {fieldPath: metadata.uid}}
    - name: PHIAL_AGENT_ENDING_FILE
      value: /dev/shm/phial-ending-$(POD_UID)
    - name: POD_NAMESPACE
      valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
    - name: PHIAL_AGENT_NAME
      valueFrom: {fieldRef: {fieldPath: metadata.name}}
    - name: PHIAL_AGENT_HEALTH_BIND
      valueFrom: {fieldRef: {fieldPath: status.podIP}}
    - name: POD_IP
      valueFrom: {fieldRef: {fieldPath: status.podIP}}
    - name: PHIAL_AGENT_POD_MACHINE
      valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
    # A label that the pod lacks gives an empty variable.
    - name: POD_ZONE
      valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
    - name: POD_TEMPLATE_HASH
      valueFrom: {fieldRef: {fieldPath: "metadata.labels['pod-template-hash']"}}
    - name: KUBERNETES_JOB_NAME
      valueFrom: {fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/job-name']"}}
    {{- range $key := $options }}
    {{- with get $agent $key | quote | trimPrefix `""` }}
    - name: PHIAL_AGENT_{{ snakecase $key | upper }}
      value: {{ . }}
    {{- end }}
    {{- end }}
  {{- if $ejects }}
  readinessProbe: {{- include "phial.agent.readinessProbe" (int $agent.healthPort) | nindent 4 }}
  {{- end }}
  lifecycle:
    preStop:
      # Announces the shutdown, so that your program becomes LEFT instead of DEAD.
      exec:
        command: [java, -Xmx8m, -XX:TieredStopAtLevel=1, -XX:+UseSerialGC, -XX:-UsePerfData, -cp, /opt/phial/phial-agent.jar, io.phial.agent.PreStopHook]
  resources:
    {{- if $agent.resources }}
    {{- toYaml $agent.resources | nindent 4 }}
    {{- else }}
    requests: {cpu: 10m, memory: 40Mi}
    limits: {memory: 160Mi}
    {{- end }}
  securityContext:
    {{- if $agent.securityContext }}
    {{- toYaml $agent.securityContext | nindent 4 }}
    {{- else }}
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    runAsNonRoot: true
    runAsUser: 1000
    capabilities:
      drop: [ALL]
    seccompProfile:
      type: RuntimeDefault
    {{- end }}
  volumeMounts:
    - {name: phial-agent-access, mountPath: /etc/phial/access, readOnly: true}
{{- end -}}

{{/* The settings that an annotation can give too. */}}
{{- define "phial.agent.options" -}}
http tcp process workload profile zone interval timeout failures refused startLimit exitWait payload port poll eject peerPort healthPort
{{- end -}}

{{/* Takes the health port. One answer decides, but a sidecar on a busy Kubernetes node gets time for it. */}}
{{- define "phial.agent.readinessProbe" -}}
httpGet: {path: /readyz, port: {{ toJson . }}}
periodSeconds: 1
timeoutSeconds: 5
failureThreshold: 1
{{- end -}}

{{- define "phial.agent.nodes" -}}
{{ default "tls://phial-agents.phial.svc.cluster.local:7443:8443" .agent.nodes }}
{{- end -}}

{{/* The agent's token and CA. The kubelet renews the token, which the API server does not accept. */}}
{{- define "phial.agent.volumes" -}}
- name: phial-agent-access
  projected:
    sources:
      {{- with .agent.tokenSecret }}
      - secret: {name: {{ . }}, optional: true, items: [{key: token, path: token}]}
      {{- else }}
      - serviceAccountToken: {audience: phial, expirationSeconds: 3600, path: token}
      {{- end }}
      {{- if hasPrefix "tls://" (include "phial.agent.nodes" .) }}
      - downwardAPI:
          items: [{path: ca.crt, fieldRef: {fieldPath: "metadata.annotations['{{ default "phial.io/ca" .caAnnotation }}']"}}]
      {{- end }}
{{- end -}}

{{/*
For the pod's annotations: the nodes' CA, because a pod cannot mount a ConfigMap of another namespace. Without the setting
`ca`, Helm looks up the ConfigMap NAME-ca for tls://NAME-agents.NAMESPACE. It never falls back to plain text.
*/}}
{{- define "phial.agent.annotations" -}}
{{- if hasPrefix "tls://" (include "phial.agent.nodes" .) -}}
{{- $ca := .agent.ca -}}
{{- $host := trimPrefix "tls://" (include "phial.agent.nodes" .) | splitList ":" | first | split "." -}}
{{- if and (not $ca) $host._1 -}}
{{- $ca = lookup "v1" "ConfigMap" $host._1 (print (trimSuffix "-agents" $host._0) "-ca") | dig "data" "ca.crt" "" -}}
{{- end -}}
{{- $problem := printf "phial.agent: cannot look up the CA of %s: install the nodes first, or set ca to its PEM text" (include "phial.agent.nodes" .) -}}
phial.io/ca: {{ required $problem $ca | quote }}
{{- end -}}
{{- end -}}

{{/* For your program's container: the agent's address. */}}
{{- define "phial.agent.env" -}}
- name: PHIAL_AGENT_PORT
  value: {{ default 7171 .agent.port | quote }}
{{- end -}}

{{/* For your program's container: delays shutdown so that the agent can announce it and peers can stop sending traffic. */}}
{{- define "phial.agent.lifecycle" -}}
preStop:
  sleep: {seconds: 5}
{{- end -}}
