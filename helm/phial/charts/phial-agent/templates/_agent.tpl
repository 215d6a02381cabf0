{{/*
The agent as a native sidecar: an init container that keeps running. Put it first among the
initContainers of your pod:

  initContainers:
    {{- include "phial.agent" (dict "agent" .Values.phial) | nindent 8 }}

The pod also needs phial.agent.volumes and, for TLS, phial.agent.annotations.

Your program's container needs a preStop hook that delays shutdown briefly. Use phial.agent.lifecycle if it has none.
All hooks in a pod start together, and the agent's hook must announce the shutdown before your program exits.

The agent has no probes, because a sidecar that is unready or restarting takes the whole pod out of service. Only with
`eject: true` it has some. Then put your container's probe into the setting `readinessProbe`, and give the container
phial.agent.probe instead. Set `minReadySeconds` to that of your workload.

The template rejects unknown settings. The phial chart hands these templates to its injector too.
*/}}
{{- define "phial.agent" -}}
{{- $options := include "phial.agent.options" . | splitList " " | concat (list "group") -}}
{{- $known := concat $options (list "image" "pullPolicy" "nodes" "resources" "securityContext" "ca" "tokenSecret" "readinessProbe" "minReadySeconds") -}}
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
    {{- $variables := dict }}
    {{- range $key := $options }}
    {{- $_ := set $variables (print "PHIAL_AGENT_" (snakecase $key | upper)) (get $agent $key) }}
    {{- end }}
    {{- with $agent.readinessProbe }}
    {{- $text := include "phial.agent.probeText" . }}
    {{- if not (or $agent.http $agent.tcp) }}
    {{- $_ := set $variables "POD_PROBE" $text }}
    {{- end }}
    {{- if $ejects }}
    {{- $_ := set $variables "POD_READINESS" (printf "%d %d %s" (default 3 .failureThreshold | int) (default 1 .successThreshold | int) $text) }}
    {{- end }}
    {{- end }}
    {{- if $ejects }}
    {{- $_ := set $variables "POD_MIN_READY_SECONDS" (get $agent "minReadySeconds") }}
    {{- end }}
    {{- range $name, $value := $variables }}
    {{- with quote $value | trimPrefix `""` }}
    - name: {{ $name }}
      {{- /* Kubernetes would expand $(NAME) and $$. */}}
      value: {{ replace "$" "$$" . }}
    {{- end }}
    {{- end }}
  {{- if $ejects }}
  {{- include "phial.agent.ownProbes" (int $agent.healthPort) | nindent 2 }}
  {{- end }}
  lifecycle:
    preStop:
      # Announces the shutdown, so that your program becomes LEFT instead of DEAD.
      exec:
        command: {{ include "phial.agent.command" "PreStopHook" }}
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

{{/*
The sidecar's probes, for a health port. The program starts once the sidecar listens, so that its first probe gets an answer.
One answer decides on readiness, but a sidecar on a busy Kubernetes node gets time for it.
*/}}
{{- define "phial.agent.ownProbes" -}}
startupProbe: {exec: {command: {{ include "phial.agent.command" "StartupProbe" }}}, periodSeconds: 1, timeoutSeconds: 60, failureThreshold: 10}
readinessProbe: {httpGet: {path: /readyz, port: {{ . }}}, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 1}
{{- end -}}

{{/* Runs one of the agent's small classes. */}}
{{- define "phial.agent.command" -}}
[java, -Xmx8m, -XX:TieredStopAtLevel=1, -XX:+UseSerialGC, -XX:-UsePerfData, -cp, /opt/phial/phial-agent.jar, io.phial.agent.{{ . }}]
{{- end -}}

{{/* For a health port: the handler of a probe that goes through the sidecar, and the seconds that its timeout gains. */}}
{{- define "phial.agent.route" -}}
httpGet: {path: /probe, port: {{ . }}}
timeoutSeconds: 4
{{- end -}}

{{/* For your container's readinessProbe: the setting of that name. With `eject`, it goes through the sidecar. */}}
{{- define "phial.agent.probe" -}}
{{- $probe := required "phial.agent.probe: the setting readinessProbe is required" (.agent.readinessProbe | default nil) -}}
{{- if eq (toString .agent.eject) "true" -}}
{{- $route := include "phial.agent.route" (default 7172 .agent.healthPort | int) | fromYaml -}}
{{- $_ := set $route "timeoutSeconds" (add $route.timeoutSeconds (default 1 $probe.timeoutSeconds)) -}}
{{- $probe = merge $route (omit $probe "httpGet" "tcpSocket" "timeoutSeconds") -}}
{{- end -}}
{{ toYaml $probe }}
{{- end -}}

{{/* A probe as the agent reads it: SCHEME HOST PORT TIMEOUT PATH, and a line for each header. */}}
{{- define "phial.agent.probeText" -}}
{{- $call := .httpGet | default .tcpSocket | default dict -}}
{{- $host := default "" $call.host -}}
{{- if or (and .httpGet .tcpSocket) (not (regexMatch "^[0-9]+$" (toString $call.port))) (not (has $host (list "" "localhost" "127.0.0.1"))) -}}
{{- fail "phial.agent: readinessProbe must have either httpGet or tcpSocket, with a number as its port and no other host" -}}
{{- end -}}
{{- $scheme := empty .httpGet | ternary "TCP" (default "HTTP" $call.scheme) -}}
{{- printf "%s %s %d %d %s" $scheme $host (int $call.port) (default 1 .timeoutSeconds | int) (default "" $call.path | replace " " "%20") -}}
{{- range $call.httpHeaders }}{{ printf "\n%s: %v" .name .value }}{{ end -}}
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
{{- /* Helm ignores the kubeVersion of a dependency. */ -}}
{{- if and (kindIs "map" .) .Capabilities (semverCompare "<1.30.0-0" .Capabilities.KubeVersion.Version) -}}
{{- fail "phial.agent: the sidecar needs Kubernetes 1.30 or later" -}}
{{- end -}}
preStop:
  sleep: {seconds: 5}
{{- end -}}
