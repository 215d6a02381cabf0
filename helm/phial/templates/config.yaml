{{- $own := dict
  "cluster.name" .Values.clusterName
  "join" (include "phial.nodesName" .)
  "node.event-loops" .Values.node.eventLoops
  "node.stop-timeout" .Values.node.stopTimeout
  "node.data-dir" "/var/lib/phial"
  "gossip.port" .Values.ports.gossip
  "hazelcast.port" .Values.ports.hazelcast
  "hazelcast.bus-port" .Values.ports.bus
  "health.port" .Values.ports.health -}}
{{- if .Values.node.zone }}{{ $_ := set $own "node.zone" .Values.node.zone }}{{ end -}}
{{- range $open := include "phial.clientPorts" . | fromYaml -}}
{{- range $open -}}
{{- $_ := set $own (printf "%s.%s" (trimSuffix "-tls" .name) (ternary "tls-port" "port" .tls)) (int .port) -}}
{{- end -}}
{{- end -}}
{{- if include "phial.tlsSecret" . -}}
{{- $_ := set $own "tls.cert" "/etc/phial/tls/tls.crt" -}}
{{- $_ := set $own "tls.key" "/etc/phial/tls/tls.key" -}}
{{- end -}}
{{- if .Values.darkMachines.enabled -}}
{{- $_ := set $own "machines.account" (printf "%s/%s-machine" .Release.Namespace (include "phial.fullname" .)) -}}
{{- $_ := set $own "machines.dry-run" .Values.darkMachines.dryRun -}}
{{- end -}}
{{- if .Values.auth.open -}}
{{- $_ := set $own "auth.open" true -}}
{{- else -}}
{{- $_ := set $own "auth.jwks" (prepend .Values.auth.jwksUrls "/etc/phial/jwks/keys" | join ",") -}}
{{- if .Values.auth.kubernetes.enabled -}}
{{- $_ := set $own "auth.kubernetes-jwks" .Values.auth.kubernetes.jwksUrl -}}
{{- end -}}
{{- end -}}
{{- $expected := list -}}
{{- range .Values.expectations -}}
{{- $entry := omit . "maxRun" "pingSecret" -}}
{{- with .maxRun }}{{ $_ := set $entry "max-run" . }}{{ end -}}
{{- with .pingSecret -}}
{{- $directory := eq .name (print (include "phial.fullname" $) "-pings") | ternary "own-pings" (print "pings/" .name) -}}
{{- $_ := set $entry "secret-file" (printf "/etc/phial/%s/%s" $directory .key) -}}
{{- end -}}
{{- $times := pick $entry "cron" "on-calendar" "interval" -}}
{{- if and (not .url) (or $times (pick $entry "tz" "grace" "max-run" "post-only" "secret-file" "secret")) (or .min (not $times)) -}}
{{- fail (printf "expectations: the job %s needs cron, on-calendar or interval, and cannot have min" .id) -}}
{{- end -}}
{{- $expected = append $expected $entry -}}
{{- end -}}
{{- with .Values.mutes }}{{ $_ := set $own "mutes" . }}{{ end -}}
{{- with .Values.alerts.receivers -}}
{{- if $.Values.secrets.alerts.existingSecret }}{{ fail "set alerts.receivers or secrets.alerts.existingSecret, not both" }}{{ end -}}
{{- $_ := set $own "alerts.receivers" . -}}
{{- end -}}
{{- $defaults := dict "log.format" "json" -}}
{{- range $name := list "tcp" "websocket" "mqtt" -}}
{{- $service := get $.Values.services $name -}}
{{- if and $service.enabled (ne $service.type "ClusterIP") -}}
{{- /* External clients cannot reach pod addresses. */ -}}
{{- $_ := set $defaults "clients.redirect" false -}}
{{- end -}}
{{- end -}}
{{- $given := deepCopy .Values.node.config -}}
{{- if include "phial.hasController" . -}}
{{- if not .Values.auth.open -}}
{{- $_ := set $own "auth.kubernetes-controller" (printf "%s/%s-controller" .Release.Namespace (include "phial.fullname" .)) -}}
{{- end -}}
{{- $expected = append $expected (dict "id" "_kubernetes/controller" "description" "Without it Phial misses failed Jobs and stuck rollouts") -}}
{{- end -}}
{{- with $expected }}{{ $_ := set $own "expectations" . }}{{ end -}}
{{- $elsewhere := list "node.id" "node.machine" "node.bind" "node.advertise" "gossip.keys" "gossip.keys-file" "clients.secret" "clients.secret-file" "mqtt.broker.password" "mqtt.broker.password-file" -}}
{{- $elsewhere = concat $elsewhere (list "expectations" "mutes" "webhooks.secret" "webhooks.secret-file" "alerts.receivers-file" "auth.open" "auth.jwks" "auth.kubernetes-jwks") -}}
{{- range $key, $_ := .Values.node.config -}}
{{- if or (has $key $elsewhere) (hasKey $own $key) (hasSuffix ".port" $key) (hasSuffix "-port" $key) (hasPrefix "machines." $key) -}}
{{- fail (printf "node.config: %s is managed by the chart; use the corresponding chart value" $key) -}}
{{- end -}}
{{- end -}}
# A Secret, because the URLs of webhooks and probes often contain credentials.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "phial.fullname" . }}-config
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "phial.labels" . | nindent 4 }}
type: Opaque
stringData:
  phial.yaml: |
    {{- merge (dict) $given $own $defaults | toYaml | nindent 4 }}
