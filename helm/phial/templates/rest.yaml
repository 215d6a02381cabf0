{{- if .Values.serviceAccount.create }}
# Needs a role only for darkMachines: nodes find each other by DNS, and every service account may read the API server's public keys.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "phial.serviceAccount" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "phial.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
{{- if .Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "phial.fullname" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "phial.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.podDisruptionBudget.maxUnavailable }}
  # An unready pod must not block draining its Kubernetes node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "phial.selectorLabels" . | nindent 6 }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
{{- $open := include "phial.clientPorts" . | fromYaml }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "phial.fullname" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "phial.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "phial.selectorLabels" . | nindent 6 }}
  {{- if .Values.networkPolicy.egress.enabled }}
  policyTypes: [Ingress, Egress]
  egress:
    - to:
        - podSelector:
            matchLabels: {{- include "phial.selectorLabels" . | nindent 14 }}
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    {{- with .Values.networkPolicy.egress.rules }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- else }}
  policyTypes: [Ingress]
  {{- end }}
  ingress:
    # Nodes only. Both ends prove the key, but Hazelcast has no TLS.
    - from:
        - podSelector:
            matchLabels: {{- include "phial.selectorLabels" . | nindent 14 }}
      ports:
        - {port: gossip-udp, protocol: UDP}
        - {port: gossip-tcp, protocol: TCP}
        - {port: hazelcast, protocol: TCP}
        - {port: bus, protocol: TCP}
    - ports:
        {{- range $service, $ports := omit $open "api" }}
        {{- range $ports }}
        - {port: {{ .name }}, protocol: {{ .protocol }}}
        {{- end }}
        {{- end }}
      {{- if .Values.networkPolicy.clientsFrom }}
      from:
        {{- toYaml .Values.networkPolicy.clientsFrom | nindent 8 }}
        - podSelector:
            matchLabels: {{- include "phial.selectorLabels" . | replace "component: node" "component: test" | nindent 14 }}
        {{- if .Values.darkMachines.enabled }}
        - podSelector:
            matchLabels: {{- include "phial.selectorLabels" . | replace "component: node" "component: machine" | nindent 14 }}
        {{- end }}
      {{- end }}
    - ports:
        {{- range $open.api }}
        - {port: {{ .name }}, protocol: {{ .protocol }}}
        {{- end }}
      {{- if .Values.networkPolicy.apiFrom }}
      from:
        {{- toYaml .Values.networkPolicy.apiFrom | nindent 8 }}
        - podSelector:
            matchLabels: {{- include "phial.selectorLabels" . | replace "component: node" "component: test" | nindent 14 }}
        {{- if include "phial.hasController" . }}
        - podSelector:
            matchLabels: {{- include "phial.selectorLabels" . | replace "component: node" "component: controller" | nindent 14 }}
        {{- end }}
      {{- else if eq (include "phial.apiIsPublic" .) "" }}
      from:
        - namespaceSelector: {}
      {{- end }}
    - ports:
        - {port: health, protocol: TCP}
      {{- with .Values.networkPolicy.healthFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "phial.fullname" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "phial.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "phial.selectorLabels" . | nindent 6 }}
  endpoints:
    - port: health
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
{{- end }}
