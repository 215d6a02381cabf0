{{/* The API version of the policies that add the agent. Empty if they are off. */}}
{{- define "phial.injectApi" -}}
{{- $version := .Values.inject.apiVersion -}}
{{- range list "v1" "v1beta1" -}}
{{- if $.Capabilities.APIVersions.Has (printf "admissionregistration.k8s.io/%s/MutatingAdmissionPolicy" .) -}}
{{- $version = default . $version -}}
{{- end -}}
{{- end -}}
{{- if and $version .Values.inject.enabled -}}
admissionregistration.k8s.io/{{ $version }}
{{- end -}}
{{- end -}}

{{/* Writes a value as CEL, whose maps and lists need dyn() to mix types. A text after "cel:" is an expression. */}}
{{- define "phial.cel" -}}
{{- if kindIs "map" . -}}
{ {{- range $key, $value := . }}{{ quote $key }}: dyn({{ include "phial.cel" $value }}), {{ end -}} }
{{- else if kindIs "slice" . -}}
[ {{- range . }}dyn({{ include "phial.cel" . }}), {{ end -}} ]
{{- else if hasPrefix "cel:" (toString .) -}}
{{ trimPrefix "cel:" . }}
{{- else -}}
{{ toJson . }}
{{- end -}}
{{- end -}}

{{/* The annotations that ask for no agent: those of our own charts, and those that only the controller reads. */}}
{{- define "phial.notForAgent" -}}
['phial.io/ca', 'phial.io/config', 'phial.io/watch', 'phial.io/min', 'phial.io/grace', 'phial.io/max-run', 'phial.io/description', 'phial.io/runbook']
{{- end -}}

{{/* The pods that get an agent. Those that it would make invalid get none. A start limit alone is for the controller. */}}
{{- define "phial.injectMatch" -}}
failurePolicy: Ignore
reinvocationPolicy: Never
matchConstraints:
  namespaceSelector: {{ toJson .Values.inject.namespaceSelector }}
  resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}
matchConditions:
  - name: annotated
    expression: >-
      has(object.metadata.annotations) &&
      object.metadata.annotations.exists(key, key.startsWith('phial.io/') && key != 'phial.io/start-limit' &&
        (key != 'phial.io/eject' || object.metadata.annotations[key] != 'false') &&
        !(key in {{ include "phial.notForAgent" . }}))
  - name: not-refused
    expression: object.metadata.?annotations[?'phial.io/inject'].orValue('') != 'false'
  - name: not-static
    expression: "!object.metadata.?annotations[?'kubernetes.io/config.mirror'].hasValue()"
  - name: linux
    expression: object.spec.?os.?name.or(object.spec.?nodeSelector[?'kubernetes.io/os']).orValue('linux') == 'linux'
{{- end -}}
