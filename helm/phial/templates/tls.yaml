{{- $fullname := include "phial.fullname" . }}
{{- $name := include "phial.tlsSecret" . }}
{{- if $name }}
{{- $found := lookup "v1" "Secret" .Release.Namespace $name }}
{{- $data := $found.data | default dict }}
{{- if not .Values.tls.existingSecret }}
  {{- $extra := .Values.tls.extraNames | sortAlpha | toJson | b64enc }}
  {{- if not $found }}
    {{- if not .Values.secrets.generate }}
      {{- fail "tls.existingSecret is required when secrets.generate is false" }}
    {{- end }}
    {{- /* Includes disabled Services, so that enabling one needs no new certificate. */}}
    {{- $services := list $fullname (print $fullname "-agents") }}
    {{- range $service, $_ := .Values.services }}
      {{- $services = append $services (printf "%s-%s" $fullname $service) }}
    {{- end }}
    {{- $hosts := list "localhost" (printf "*.%s" (include "phial.nodesName" .)) }}
    {{- range $services }}
      {{- $host := printf "%s.%s" . $.Release.Namespace }}
      {{- $hosts = concat $hosts (list . $host (print $host ".svc") (print $host ".svc." $.Values.clusterDomain)) }}
    {{- end }}
    {{- $addresses := list "127.0.0.1" }}
    {{- range .Values.tls.extraNames }}
      {{- if regexMatch "^[0-9.]+$|:" . }}
        {{- $addresses = append $addresses . }}
      {{- else }}
        {{- $hosts = append $hosts . }}
      {{- end }}
    {{- end }}
    {{- /* The CA's key is discarded, so trusting the CA trusts only this certificate. */}}
    {{- $ca := genCAWithKey (print $fullname " CA") 3650 (genPrivateKey "ecdsa") }}
    {{- $pair := genSignedCertWithKey $fullname $addresses $hosts 3650 $ca (genPrivateKey "ecdsa") }}
    {{- $data = dict "tls.crt" (b64enc $pair.Cert) "tls.key" (b64enc $pair.Key) "ca.crt" (b64enc $ca.Cert) "extra-names" $extra }}
  {{- else if ne $extra (dig "extra-names" $extra $data) }}
    {{- fail (printf "tls.extraNames has changed: delete the Secret %s to get a new certificate, then give clients the new CA" $name) }}
  {{- end }}
  {{- include "phial.secret" (dict "root" . "name" $name "type" "kubernetes.io/tls" "data" $data "found" $found) }}
{{- end }}
{{- with get $data "ca.crt" }}
---
# The public certificate that clients trust. The agent's template looks it up by this name.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $fullname }}-ca
  labels: {{- include "phial.labels" $ | nindent 4 }}
data:
  ca.crt: {{ b64dec . | quote }}
{{- end }}
{{- end }}
