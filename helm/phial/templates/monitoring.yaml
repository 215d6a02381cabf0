{{- /* The labels that the ServiceMonitor gives to the metrics of this release, and of no other. */}}
{{- $name := include "phial.fullname" . }}
{{- $scope := printf "job=%q, namespace=%q" $name .Release.Namespace }}
{{- if .Values.prometheusRule.enabled }}
{{- $page := get .Values.node.config "http.public-url" | default "http://localhost:8080" | trimSuffix "/" }}
{{- $file := .Files.Get "monitoring/alerts.yaml" | replace `job="phial"` $scope | replace "http://localhost:8080" $page | fromYaml }}
{{- $rules := dict }}
{{- range (first $file.groups).rules }}
{{- $_ := set $rules .alert . }}
{{- end }}
{{- range uniq .Values.prometheusRule.disabled }}
{{- if not (hasKey $rules .) }}
{{- fail (printf "prometheusRule.disabled has %s, which is not among %s" . (keys $rules | sortAlpha | join ", ")) }}
{{- end }}
{{- $_ := unset $rules . }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "phial.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  groups:
    - name: phial
      rules:
        {{- range $rules }}
        {{- list . | toYaml | nindent 8 }}
        {{- else }} []
        {{- end }}
{{- end }}
{{- if .Values.grafanaDashboard.enabled }}
{{- $text := .Files.Get "monitoring/dashboard.json" }}
{{- $dashboard := replace `job=\"$job\"` (replace `"` `\"` $scope) $text | mustFromJson }}
{{- /* Grafana collects the dashboards of all releases, so each needs its own uid, title and file name. */}}
{{- $release := printf "%s/%s" .Release.Namespace $name }}
{{- $uid := printf "phial-%s" (sha256sum $release | trunc 16) }}
{{- $_ := set $dashboard "uid" $uid }}
{{- $_ = set $dashboard "title" (printf "Phial (%s)" $release) }}
{{- /* The job is fixed, so the data source is the only variable left. */}}
{{- $_ = set $dashboard.templating "list" (list (first $dashboard.templating.list)) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "phial.labels" . | nindent 4 }}
    {{- .Values.grafanaDashboard.labels | default (dict "grafana_dashboard" "1") | toYaml | nindent 4 }}
  {{- with .Values.grafanaDashboard.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{ $uid }}.json: | {{- toPrettyJson $dashboard | nindent 4 }}
{{- end }}
{{- if and .Values.serviceMonitor.enabled (include "phial.hasController" .) }}
{{- $selector := include "phial.selectorLabels" . | replace "component: node" "component: controller" }}
{{- $labels := include "phial.labels" . | replace "component: node" "component: controller" }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-controller
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- $selector | nindent 4 }}
  ports: [{name: health, port: {{ .Values.ports.health }}, targetPort: health}]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}-controller
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  endpoints:
    - port: health
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
{{- end }}
