{{- $api := include "phial.injectApi" . }}
{{- if $api }}
{{- $name := printf "%s.%s" (include "phial.fullname" .) .Release.Namespace }}
{{- $caAnnotation := printf "%s.ca.phial.io/%s" .Release.Namespace (include "phial.fullname" .) }}
{{- $agent := dict "image" (include "phial.image" .) "pullPolicy" .Values.image.pullPolicy
  "nodes" (include "phial.agentNodes" .) "resources" .Values.inject.resources "securityContext" .Values.inject.securityContext }}
{{- /* Any fixed port could be one that the program needs. Without the sleep, an exit may precede the agent's hook. */}}
{{- $defaults := dict "port" "'0'" "exitWait" "(variables.sleeps ? '' : '10s')" }}
{{- $known := list }}
{{- range include "phial.agent.options" . | splitList " " }}
{{- /* People would give their program's port to phial.io/port, and the agent would take it. */}}
{{- $key := print "phial.io/" (eq . "port" | ternary "agent-port" (kebabcase .)) }}
{{- $known = append $known $key }}
{{- $_ := set $agent . (printf "cel:'%s' in variables.valid ? object.metadata.annotations['%s'] : %s" $key $key (get $defaults . | default "''")) }}
{{- end }}
{{- $with := dict "agent" $agent "caAnnotation" $caAnnotation }}
{{- $container := include "phial.agent" $with | fromYamlArray | first }}
# Adds the library chart's sidecar to each new pod that has a phial.io/ annotation.
apiVersion: {{ $api }}
kind: MutatingAdmissionPolicy
metadata:
  name: agent.{{ $name }}
  labels: {{- include "phial.labels" . | nindent 4 }}
spec:
  {{- include "phial.injectMatch" . | nindent 2 }}
    - name: has-no-agent
      expression: >-
        (object.spec.containers + object.spec.?initContainers.orValue([])).all(one, one.name != 'phial-agent') &&
        object.spec.?volumes.orValue([]).all(one, !one.name.startsWith('phial-agent-'))
  variables:
    # A container cannot start with a huge variable, or with a NUL in one.
    - name: valid
      expression: >-
        object.metadata.annotations.filter(key,
        key in {{ toJson $known }} && object.metadata.annotations[key].matches('^[ -~\\s]{0,256}$') &&
        (key != 'phial.io/agent-port' || object.spec.containers.all(one,
          one.?ports.orValue([]).all(port, string(port.containerPort) != object.metadata.annotations[key]))))
    - name: wrong
      expression: >-
        object.metadata.annotations.filter(key,
        key.startsWith('phial.io/') && !(key in {{ include "phial.notForAgent" . }}) && !(key in variables.valid) &&
        !(key == 'phial.io/inject' && object.metadata.annotations[key] == 'true'))
    - name: sleeps
      expression: >-
        object.spec.restartPolicy == 'Always' && object.spec.terminationGracePeriodSeconds >= 10 &&
        object.spec.containers.all(one, !one.?lifecycle.?preStop.hasValue())
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        {{- $hook := (include "phial.agent.lifecycle" . | fromYaml).preStop }}
        expression: |-
          // One expression, so that a pod gets all of the changes or none.
          (has(object.spec.volumes) ? [] : [JSONPatch{op: 'add', path: '/spec/volumes', value: []}]) +
          {{- range include "phial.agent.volumes" $with | fromYamlArray }}
          [JSONPatch{op: 'add', path: '/spec/volumes/-', value: {{ include "phial.cel" . }} }] +
          {{- end }}
          (has(object.spec.initContainers) ? [] : [JSONPatch{op: 'add', path: '/spec/initContainers', value: []}]) +
          [JSONPatch{op: 'add', path: '/spec/initContainers/0', value: {{ include "phial.cel" $container }} }] +
          (size(variables.wrong) == 0 ? [] : [JSONPatch{op: 'add', path: '/spec/initContainers/0/env/-',
            value: {'name': 'POD_WRONG_ANNOTATION', 'value': string(variables.wrong[0])} }]) +
          {{- if not .Values.inject.securityContext }}
          // The agent runs as the pod's user or the image's, but never as root.
          (object.spec.?securityContext.?runAsUser.orValue(1) == 0 ? [] :
            [JSONPatch{op: 'remove', path: '/spec/initContainers/0/securityContext/runAsUser'}]) +
          {{- end }}
          // A pod is refused if its containers ask for more than its own budget.
          (has(object.spec.resources) ? [JSONPatch{op: 'remove', path: '/spec/initContainers/0/resources'}] : []) +
          ('phial.io/process' in variables.valid && !has(object.spec.shareProcessNamespace) && !object.spec.?hostPID.orValue(false)
            ? [JSONPatch{op: 'add', path: '/spec/shareProcessNamespace', value: true}] : []) +
          (!variables.sleeps ? [] :
            object.spec.containers.transformList(i, one, !has(one.lifecycle),
              JSONPatch{op: 'add', path: '/spec/containers/' + string(i) + '/lifecycle', value: {} }) +
            object.spec.containers.transformList(i, one,
              JSONPatch{op: 'add', path: '/spec/containers/' + string(i) + '/lifecycle/preStop', value: {{ include "phial.cel" $hook }} }) +
            [JSONPatch{op: 'add', path: '/spec/terminationGracePeriodSeconds',
              value: object.spec.terminationGracePeriodSeconds + {{ $hook.sleep.seconds }} }])
---
apiVersion: {{ $api }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: agent.{{ $name }}
  labels: {{- include "phial.labels" . | nindent 4 }}
spec:
  policyName: agent.{{ $name }}
---
# Copies the CA into the pod. It is a policy of its own, so that a pod without a CA still has an agent that says so.
# It outlives the release: once the last policy that reads ConfigMaps is gone, an API server (1.34) stops watching them
# until it restarts, and a new installation would hand out the old CA.
apiVersion: {{ $api }}
kind: MutatingAdmissionPolicy
metadata:
  name: ca.{{ $name }}
  labels: {{- include "phial.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  {{- include "phial.injectMatch" . | nindent 2 }}
  paramKind: {apiVersion: v1, kind: ConfigMap}
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          [JSONPatch{op: 'add', path: '/metadata/annotations/{{ replace "/" "~1" $caAnnotation }}', value: params.data['ca.crt']}]
---
apiVersion: {{ $api }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: ca.{{ $name }}
  labels: {{- include "phial.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  policyName: ca.{{ $name }}
  paramRef:
    namespace: {{ .Release.Namespace | quote }}
    name: {{ include "phial.fullname" . }}-ca
    parameterNotFoundAction: Allow
{{- else if .Values.inject.enabled }}
# phial.io/ annotations add no agent: Helm sees no MutatingAdmissionPolicy. If the cluster has it, set inject.apiVersion.
{{- end }}
