{{- /*
A key comes from existingSecret, from an inline value, or from the Job below. Rendering generates nothing, because
`helm template` and Argo CD cannot see which keys the cluster already has.
*/}}
{{- $fullname := include "phial.fullname" . }}
{{- $tls := include "phial.tlsSecret" . }}
{{- $entries := dict }}
{{- $readable := compact (list $tls) }}
{{- range $purpose := list "gossip" "clients" "webhooks" "jwks" }}
{{- $given := get $.Values.secrets $purpose }}
{{- if or $given.existingSecret (and (eq $purpose "jwks") $.Values.auth.open) }}
{{- else if $given.value }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $fullname }}-{{ $purpose }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "phial.labels" $ | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
type: Opaque
data: {{ dict $given.key (b64enc $given.value) | toJson }}
{{- else }}
  {{- $_ := set $entries $purpose $given.key }}
  {{- $readable = append $readable (printf "%s-%s" $fullname $purpose) }}
{{- end }}
{{- end }}
{{- if $entries.jwks }}{{ $readable = append $readable (print $fullname "-token-key") }}{{ end }}

{{- $hosts := list }}
{{- if not .Values.tls.existingSecret }}
  {{- $hosts = concat (list "localhost" "127.0.0.1" (print "*." (include "phial.nodesName" .))) .Values.tls.extraNames }}
  {{- /* Includes disabled Services, so that enabling one needs no new certificate. */}}
  {{- range concat (list "" "agents") (keys .Values.services | sortAlpha) }}
    {{- $service := printf "%s-%s" $fullname . | trimSuffix "-" }}
    {{- $host := printf "%s.%s" $service $.Release.Namespace }}
    {{- $hosts = concat $hosts (list $service $host (print $host ".svc") (print $host ".svc." $.Values.clusterDomain)) }}
  {{- end }}
{{- end }}

{{- $injector := dict }}
{{- if .Values.inject.enabled }}
  {{- $injector = dict "secret" (print $fullname "-injector-tls") "host" (printf "%s-injector.%s.svc" $fullname .Release.Namespace) }}
  {{- $readable = append $readable $injector.secret }}
{{- end }}

{{- if $readable }}
{{- $name := print $fullname "-keys" }}
{{- $plan := dict "name" $fullname "namespace" .Release.Namespace "entries" $entries "tlsSecret" $tls "hosts" $hosts "injector" $injector }}
{{- $labels := set (include "phial.labels" . | fromYaml) "app.kubernetes.io/component" "keys" }}
{{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $metadata := dict "name" $name "namespace" .Release.Namespace "labels" $labels "annotations" $hook | toYaml | nindent 2 }}
{{- $pod := include "phial.keysPod" (dict "root" . "name" $name "labels" $labels "plan" $plan) }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: {{ toJson $readable }}}
  {{- if or $entries $hosts $injector }}
  # Kubernetes cannot limit "create" to names.
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  {{- end }}
  {{- if $tls }}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, patch], resourceNames: [{{ $fullname }}-ca]}
  - {apiGroups: [""], resources: [configmaps], verbs: [create]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}]
---
apiVersion: batch/v1
kind: Job
metadata:
  # kubectl applies a hook like any other object, and a Job's pod cannot be changed.
  name: {{ $name }}-{{ sha256sum $pod | trunc 7 }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- toYaml $labels | nindent 4 }}
  annotations:
    {{- toYaml $hook | nindent 4 }}
    helm.sh/hook-weight: "1"
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 1
  activeDeadlineSeconds: 900
  ttlSecondsAfterFinished: 600
  template: {{- $pod | nindent 4 }}
{{- end }}

{{- define "phial.keysPod" -}}
{{- $values := .root.Values -}}
metadata:
  # A mesh's proxy could keep the Job from ever completing.
  labels: {{- merge (dict "sidecar.istio.io/inject" "false") .labels $values.podLabels | toYaml | nindent 4 }}
  annotations: {{ merge (dict "linkerd.io/inject" "disabled") $values.podAnnotations | toJson }}
spec:
  restartPolicy: Never
  serviceAccountName: {{ .name }}
  {{- with $values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ . }}
    {{- end }}
  {{- end }}
  nodeSelector: {{ toJson $values.nodeSelector }}
  {{- with $values.tolerations }}
  tolerations: {{ toJson . }}
  {{- end }}
  {{- with $values.affinity.nodeAffinity }}
  affinity: {nodeAffinity: {{ toJson . }}}
  {{- end }}
  securityContext: {{ toJson $values.podSecurityContext }}
  containers:
    - name: keys
      image: {{ include "phial.image" .root }}
      imagePullPolicy: {{ $values.image.pullPolicy }}
      command: [java, "@/opt/phial/node.jvm", -cp, /opt/phial/phial.jar, io.phial.node.kubernetes.KeyGenerationJob]
      args: [{{ toJson .plan | quote }}]
      terminationMessagePolicy: FallbackToLogsOnError
      resources:
        requests: {cpu: 100m, memory: 128Mi}
        limits: {memory: 256Mi}
      securityContext: {{ toJson $values.securityContext }}
      volumeMounts: [{name: tmp, mountPath: /tmp}]
  volumes: [{name: tmp, emptyDir: {medium: Memory, sizeLimit: 8Mi}}]
{{- end }}
