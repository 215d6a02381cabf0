{{- define "phial.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 50 | trimSuffix "-" -}}
{{- end -}}

{{- define "phial.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- $name := default .Chart.Name .Values.nameOverride -}}
{{- if contains $name .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $name | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "phial.selectorLabels" -}}
app.kubernetes.io/name: {{ include "phial.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: node
{{- end -}}

{{- define "phial.labels" -}}
{{ include "phial.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "phial.podLabels" -}}
{{ toYaml (merge (include "phial.selectorLabels" . | fromYaml) .Values.podLabels (include "phial.labels" . | fromYaml)) }}
{{- end -}}

{{- define "phial.headless" -}}
{{ include "phial.fullname" . }}-nodes
{{- end -}}

{{/* The name that resolves to all nodes, ready or not. */}}
{{- define "phial.nodesName" -}}
{{ include "phial.headless" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "phial.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{ default (include "phial.fullname" .) .Values.serviceAccount.name }}
{{- else -}}
{{ default "default" .Values.serviceAccount.name }}
{{- end -}}
{{- end -}}

{{/* The Secret with the certificate. Empty if no TLS port is open. */}}
{{- define "phial.tlsSecret" -}}
{{- if values .Values.tls.ports | compact -}}
{{ default (printf "%s-tls" (include "phial.fullname" .)) .Values.tls.existingSecret }}
{{- end -}}
{{- end -}}

{{- define "phial.image" -}}
{{ .Values.image.repository }}:{{ default .Chart.AppVersion .Values.image.tag }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end -}}

{{/* Not empty if the controller runs. The nodes must be able to accept its token. */}}
{{- define "phial.hasController" -}}
{{- if and .Values.controller.enabled (or .Values.auth.open .Values.auth.kubernetes.enabled) -}}
yes
{{- end -}}
{{- end -}}

{{/* A hash of the settings that need a restart. The nodes reload the others. */}}
{{- define "phial.restartHash" -}}
{{- $secret := include (print .Template.BasePath "/config.yaml") . | fromYaml -}}
{{- $settings := get $secret.stringData "phial.yaml" | fromYaml -}}
{{ omit $settings "expectations" "mutes" "expect.ids" "probe.targets" "alerts.receivers" "alerts.watchdog-url" | toJson | sha256sum }}
{{- end -}}

{{/* Not empty when the API is meant to be reached from outside the Kubernetes cluster. */}}
{{- define "phial.apiIsPublic" -}}
{{- if and .Values.services.api.enabled (ne .Values.services.api.type "ClusterIP") -}}
yes
{{- end -}}
{{- end -}}

{{/*
The open ports of each client protocol, by the name of its service: [{name, port, protocol, tls}]. Containers, Services
and the NetworkPolicy all use this list.
*/}}
{{- define "phial.clientPorts" -}}
{{- $ports := .Values.ports -}}
{{- $tls := .Values.tls.ports -}}
{{- $found := dict -}}
{{- range list (list "tcp" "tcp") (list "udp" "udp") (list "api" "http") (list "websocket" "websocket") (list "mqtt" "mqtt") -}}
{{- $service := index . 0 -}}
{{- $name := index . 1 -}}
{{- $open := list -}}
{{- with get $ports $name -}}
{{- $open = append $open (dict "name" $name "port" (int .) "protocol" (ternary "UDP" "TCP" (eq $name "udp")) "tls" false) -}}
{{- end -}}
{{- with get $tls $name -}}
{{- $open = append $open (dict "name" (printf "%s-tls" $name) "port" (int .) "protocol" "TCP" "tls" true) -}}
{{- end -}}
{{- $_ := set $found $service $open -}}
{{- end -}}
{{- toYaml $found -}}
{{- end -}}

{{/*
Not empty if a client protocol's Service lists its plain port. Unless the values say so, no token leaves the cluster
unencrypted where TLS is on offer.
*/}}
{{- define "phial.listsPlainPort" -}}
{{- $values := .root.Values -}}
{{- $service := get $values.services .service -}}
{{- $hasTls := get $values.tls.ports (eq .service "api" | ternary "http" .service) -}}
{{- if dig "plain" (or (eq $service.type "ClusterIP") $values.auth.open (not $hasTls)) $service -}}
yes
{{- end -}}
{{- end -}}

{{/* The agents' --nodes. It uses TLS if both of their ports have it. */}}
{{- define "phial.agentNodes" -}}
{{- $host := printf "%s-agents.%s.svc.%s" (include "phial.fullname" .) .Release.Namespace .Values.clusterDomain -}}
{{- if and .Values.tls.ports.tcp .Values.tls.ports.http -}}
tls://{{ $host }}:{{ .Values.tls.ports.tcp }}:{{ .Values.tls.ports.http }}
{{- else -}}
{{ $host }}:{{ .Values.ports.tcp }}:{{ .Values.ports.http }}
{{- end -}}
{{- end -}}
