{{- $api := include "phial.injectApi" . }}
{{- if $api }}
{{- $name := printf "%s.%s" (include "phial.fullname" .) .Release.Namespace }}
{{- $caAnnotation := printf "%s.ca.phial.io/%s" .Release.Namespace (include "phial.fullname" .) }}
{{- $agent := dict "image" (include "phial.image" .) "pullPolicy" .Values.image.pullPolicy
  "nodes" (include "phial.agentNodes" .) "resources" .Values.inject.resources "securityContext" .Values.inject.securityContext }}
{{- /* Any fixed port could be one that the program needs. Without the sleep, an exit may precede the agent's hook. */}}
{{- $defaults := dict "port" "'0'" "exitWait" "(variables.sleeps ? '' : '10s')"
  "healthPort" "(variables.ejects ? variables.freePort : '')" }}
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
        (key != 'phial.io/health-port' || object.metadata.annotations[key].matches('^[1-9][0-9]{0,4}$') &&
          int(object.metadata.annotations[key]) < 65536) &&
        (!(key in ['phial.io/agent-port', 'phial.io/health-port']) || object.spec.containers.all(one,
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
    # The probes that the agent can repeat, the most telling first, with the number of their port.
    - name: probes
      expression: >-
        ({{- range $kind := list "readinessProbe" "livenessProbe" "startupProbe" }}
        object.spec.containers.transformList(i, one, one.?{{ $kind }}.?httpGet.or(one.?{{ $kind }}.?tcpSocket).hasValue(),
          {'at': dyn(i), 'kind': dyn('{{ $kind }}'), 'timeout': dyn(one.{{ $kind }}.timeoutSeconds), 'delay': dyn(one.{{ $kind }}.?initialDelaySeconds.orValue(0)),
           'ports': dyn(one.?ports.orValue([])),
           'call': dyn(one.{{ $kind }}.?httpGet.or(one.{{ $kind }}.?tcpSocket).value())}) +
        {{- end }} [])
        .filter(one, one.call.?host.orValue('') in ['', 'localhost', '127.0.0.1'])
        .map(one, {'at': one.at, 'kind': one.kind, 'timeout': one.timeout, 'delay': one.delay, 'call': one.call,
          'port': dyn((one.ports.filter(port, port.?name.orValue('') == string(one.call.port)).map(port, string(port.containerPort)) +
            [string(one.call.port)])[0])})
    # Each has its port, its container and its kind. Its text is SCHEME HOST PORT TIMEOUT PATH, and a line for each header.
    - name: usable
      expression: >-
        variables.probes.map(one, [string(one.port),
          string(one.call.?scheme.orValue('TCP')) + ' ' + one.call.?host.orValue('') + ' ' + one.port + ' ' + string(one.timeout) + ' ' +
          one.call.?path.orValue('').replace(' ', '%20') +
          one.call.?httpHeaders.orValue([]).map(header, '\n' + header.name + ': ' + header.value).join(),
          string(one.at), string(one.kind)])
        .filter(one, one[0].matches('^[0-9]+$') && size(one[1]) < 4000 && one[1].matches('^[ -~\\n]*$'))
    - name: chosen
      expression: variables.usable.filter(one, variables.usable.all(other, int(other[2]) >= int(one[2])))
    - name: given
      expression: >-
        ['phial.io/http', 'phial.io/tcp'].filter(key, key in variables.valid).map(key,
        object.metadata.annotations[key].trim().contains(' ') ? '' : object.metadata.annotations[key].trim().split('/')[0])
    - name: derives
      expression: >-
        size(variables.given) == 0 &&
        ['phial.io/inject', 'phial.io/eject'].exists(key, object.metadata.annotations[?key].orValue('') == 'true')
    - name: checkedPort
      expression: >-
        (variables.given + (variables.derives ? variables.chosen.map(one, one[0]) : []) + [''])[0]
    - name: ejects
      expression: >-
        object.metadata.annotations[?'phial.io/eject'].orValue('') == 'true' && size(variables.wrong) == 0 &&
        variables.checkedPort.matches('^[0-9]+$')
    - name: replaced
      expression: >-
        variables.probes.filter(one, variables.ejects && one.kind == 'readinessProbe' && one.port == variables.checkedPort &&
          (!variables.derives || (string(one.at) == variables.chosen[0][2] && variables.chosen[0][3] == 'readinessProbe')))
    - name: freePort
      expression: >-
        (['7172', '7173', '7174', '7175'].filter(number, number != variables.checkedPort &&
          object.metadata.annotations[?'phial.io/agent-port'].orValue('') != number &&
          (object.spec.containers + object.spec.?initContainers.orValue([]))
            .all(one, one.?ports.orValue([]).all(port, string(port.containerPort) != number))) + ['7176'])[0]
    # The ports that peers may call, those of the checked container first
    - name: ports
      expression: >-
        ((variables.probes.filter(one, one.port == variables.checkedPort).map(one, object.spec.containers[one.at]) + object.spec.containers)
          .map(one, one.?ports.orValue([]).filter(port, port.protocol == 'TCP')).filter(ports, size(ports) > 0) + [dyn([])])[0]
    # The controller has the same rule. Init containers start one after the other, and the others together.
    - name: starts
      expression: >-
        [object.spec.?initContainers.orValue([]), object.spec.containers].map(all, [0] + all.map(one, [
          has(one.startupProbe) ? int(one.startupProbe.?initialDelaySeconds.orValue(0)) + int(one.startupProbe.periodSeconds * one.startupProbe.failureThreshold) : 0,
          int(one.?livenessProbe.?initialDelaySeconds.orValue(0)), int(one.?readinessProbe.?initialDelaySeconds.orValue(0))].max()))
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        {{- $readiness := include "phial.agent.readinessProbe" "cel:int('phial.io/health-port' in variables.valid ? object.metadata.annotations['phial.io/health-port'] : variables.freePort)" | fromYaml }}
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
          {{- range $name, $value := dict
            "POD_PROBE" "!variables.derives ? '' : size(variables.chosen) > 0 ? variables.chosen[0][1] : ['phial.io/process', 'phial.io/agent-port'].exists(key, key in variables.valid) ? '' : 'none'"
            "POD_PORT" "((variables.ports.filter(port, port.?name.orValue('') == 'http') + variables.ports).map(port, string(port.containerPort)) + [''])[0]"
            "POD_READY_SECONDS" "string(([0] + variables.replaced.map(one, int(one.delay))).max())"
            "POD_START_SECONDS" "string(variables.starts[0].sum() + variables.starts[1].max())" }}
          [JSONPatch{op: 'add', path: '/spec/initContainers/0/env/-', value: {'name': '{{ $name }}', 'value': string({{ $value }})} }] +
          {{- end }}
          (!variables.ejects ? [] :
            [JSONPatch{op: 'add', path: '/spec/initContainers/0/readinessProbe', value: {{ include "phial.cel" $readiness }} }] +
            variables.replaced.map(one, JSONPatch{op: 'remove', path: '/spec/containers/' + string(one.at) + '/readinessProbe'})) +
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
