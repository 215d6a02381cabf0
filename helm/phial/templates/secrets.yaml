{{- /*
Each Secret comes from the first of these: existingSecret, an inline value, what the cluster already has, or new random
data. `helm template` cannot see the cluster, so it generates new data every time.
*/}}
{{- $fullname := include "phial.fullname" . }}
{{- range $purpose := list "gossip" "clients" "webhooks" "jwks" }}
{{- $given := get $.Values.secrets $purpose }}
{{- if not (or $given.existingSecret (and (eq $purpose "jwks") $.Values.auth.open)) }}
  {{- $name := printf "%s-%s" $fullname $purpose }}
  {{- $found := lookup "v1" "Secret" $.Release.Namespace $name }}
  {{- $text := $given.value }}
  {{- $signingKey := "" }}
  {{- if and (not $text) $found }}
    {{- $problem := printf "the Secret %s has no entry %q: correct secrets.%s.key" $name $given.key $purpose }}
    {{- $text = dig "data" $given.key "" $found | required $problem | b64dec }}
  {{- else if not $text }}
    {{- if not $.Values.secrets.generate }}
      {{- fail (printf "secrets.%s.existingSecret is required when secrets.generate is false" $purpose) }}
    {{- end }}
    {{- $text = randBytes 32 | sha256sum }}
    {{- if eq $purpose "gossip" }}
      {{- $text = printf "cluster: %s\n1: %s\n" (trunc 32 $text) (randBytes 32) }}
    {{- else if eq $purpose "jwks" }}
      {{- /* Helm can export a public key only as a certificate. */}}
      {{- $pair := genSelfSignedCert "Phial tokens" nil nil 36500 }}
      {{- $text = $pair.Cert }}
      {{- $signingKey = $pair.Key }}
    {{- end }}
  {{- end }}
  {{- $data := dict $given.key (b64enc $text) }}
  {{- include "phial.secret" (dict "root" $ "name" $name "data" $data "found" (and (not $given.value) $found)) }}
  {{- if eq $purpose "jwks" }}
    {{- /* No pod mounts the signing key. It stays away if the operator has moved it out of the cluster. */}}
    {{- $name = printf "%s-token-key" $fullname }}
    {{- $found = lookup "v1" "Secret" $.Release.Namespace $name }}
    {{- if $signingKey }}
      {{- include "phial.secret" (dict "root" $ "name" $name "data" (dict "key" (b64enc $signingKey))) }}
    {{- else if $found }}
      {{- include "phial.secret" (dict "root" $ "name" $name "data" $found.data "found" $found) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
