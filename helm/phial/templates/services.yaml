# Node discovery. Includes unready pods, because nodes must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "phial.headless" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "phial.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "phial.selectorLabels" . | nindent 4 }}
  ports:
    - {name: gossip-udp, port: {{ .Values.ports.gossip }}, targetPort: gossip-udp, protocol: UDP}
    - {name: gossip-tcp, port: {{ .Values.ports.gossip }}, targetPort: gossip-tcp, protocol: TCP}
    - {name: hazelcast, port: {{ .Values.ports.hazelcast }}, targetPort: hazelcast, protocol: TCP}
    - {name: bus, port: {{ .Values.ports.bus }}, targetPort: bus, protocol: TCP}
---
# For agents. Its address outlives the pods, whereas a headless name vanishes with them and DNS caches that.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "phial.fullname" . }}-agents
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "phial.labels" . | nindent 4 }}
spec:
  selector: {{- include "phial.selectorLabels" . | nindent 4 }}
  ports:
    {{- $all := include "phial.clientPorts" . | fromYaml }}
    {{- range concat $all.tcp $all.api }}
    - {name: {{ .name }}, port: {{ .port }}, targetPort: {{ .name }}, protocol: TCP}
    {{- end }}
---
# Clients can resolve this name to find all ready nodes.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "phial.fullname" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "phial.labels" . | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- include "phial.selectorLabels" . | nindent 4 }}
  ports:
    {{- range $ports := include "phial.clientPorts" . | fromYaml }}
    {{- range $ports }}
    - {name: {{ .name }}, port: {{ .port }}, targetPort: {{ .name }}, protocol: {{ .protocol }}}
    {{- end }}
    {{- end }}
    - {name: health, port: {{ .Values.ports.health }}, targetPort: health, protocol: TCP}
{{- range $name, $open := include "phial.clientPorts" . | fromYaml }}
{{- $service := get $.Values.services $name }}
{{- $ports := list }}
{{- range $open }}
{{- if or .tls (include "phial.listsPlainPort" (dict "root" $ "service" $name)) }}{{ $ports = append $ports . }}{{ end }}
{{- end }}
{{- if and $service.enabled $ports }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "phial.fullname" $ }}-{{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "phial.labels" $ | nindent 4 }}
  {{- with $service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $service.type }}
  selector: {{- include "phial.selectorLabels" $ | nindent 4 }}
  ports:
    {{- range $ports }}
    - {name: {{ .name }}, port: {{ .port }}, targetPort: {{ .name }}, protocol: {{ .protocol }}}
    {{- end }}
{{- end }}
{{- end }}
