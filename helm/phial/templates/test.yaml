{{- $values := .Values }}
{{- $fullname := include "phial.fullname" . }}
{{- $hasController := not (empty (include "phial.hasController" .)) }}
{{- $hasToken := and $values.auth.kubernetes.enabled (not $values.auth.open) }}
{{- $tls := hasPrefix "tls://" (include "phial.agentNodes" .) }}
{{- $plan := dict "nodes" (include "phial.agentNodes" .) "replicas" (int $values.replicas) "seconds" 120 "id" (print .Release.Namespace "/helm-test/$(POD)") }}
{{- $_ := set $plan "hasController" $hasController }}
{{- $_ := set $plan "hasAccess" (or $hasToken $values.auth.open) }}
{{- $sources := list }}
{{- if $hasToken }}
{{- $_ := set $plan "tokenFile" "/etc/phial/access/token" }}
{{- $sources = append $sources (dict "serviceAccountToken" (dict "audience" "phial" "expirationSeconds" 600 "path" "token")) }}
{{- end }}
{{- if $tls }}
{{- $_ := set $plan "caFile" "/etc/phial/access/ca.crt" }}
{{- $sources = append $sources (dict "configMap" (dict "name" (print $fullname "-ca"))) }}
{{- end }}
{{- /* Only the controller's account may read the controller's verdict. The pod gets no token for Kubernetes. */}}
{{- $account := ternary (print $fullname "-controller") (include "phial.serviceAccount" .) $hasController }}
{{- $spec := include "phial.testPod" (dict "root" . "plan" $plan "sources" $sources "account" $account) }}
{{- $labels := include "phial.podLabels" . | replace "component: node" "component: test" | fromYaml }}
{{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
apiVersion: v1
kind: Pod
metadata:
  # kubectl applies a hook like any other object, and a pod cannot be changed.
  name: {{ $fullname }}-test-{{ sha256sum $spec | trunc 7 }}
  namespace: {{ .Release.Namespace | quote }}
  # A sidecar or a mesh's proxy could keep the pod from ever completing.
  labels: {{- merge (dict "sidecar.istio.io/inject" "false") $labels | toYaml | nindent 4 }}
  annotations: {{- merge $hook (dict "linkerd.io/inject" "disabled" "phial.io/inject" "false") $values.podAnnotations | toYaml | nindent 4 }}
spec: {{- $spec | nindent 2 }}

{{- define "phial.testPod" -}}
{{- $values := .root.Values -}}
restartPolicy: Never
serviceAccountName: {{ .account }}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with $values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
nodeSelector: {{ toJson $values.nodeSelector }}
tolerations: {{ toJson $values.tolerations }}
{{- with $values.affinity.nodeAffinity }}
affinity: {nodeAffinity: {{ toJson . }}}
{{- end }}
securityContext: {{ toJson $values.podSecurityContext }}
containers:
  - name: test
    image: {{ include "phial.image" .root }}
    imagePullPolicy: {{ $values.image.pullPolicy }}
    command: [java, "@/opt/phial/node.jvm", -cp, /opt/phial/phial.jar, io.phial.node.kubernetes.InstallationCheck]
    args: [{{ toJson .plan | quote }}]
    env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
    terminationMessagePolicy: FallbackToLogsOnError
    resources:
      requests: {cpu: 100m, memory: 128Mi}
      limits: {memory: 256Mi}
    securityContext: {{ toJson $values.securityContext }}
    volumeMounts: [{name: access, mountPath: /etc/phial/access, readOnly: true}, {name: tmp, mountPath: /tmp}]
volumes:
  - {name: access, projected: {sources: {{ toJson .sources }}}}
  - {name: tmp, emptyDir: {medium: Memory, sizeLimit: 8Mi}}
{{- end }}
