{{- if .Values.darkMachines.enabled }}
{{- if or .Values.auth.open (not .Values.auth.kubernetes.enabled) }}
{{- fail "darkMachines needs auth.kubernetes.enabled and no auth.open, because only a Kubernetes node's own agent may send its heartbeats" }}
{{- else if lt (int .Values.replicas) 3 }}
{{- fail "darkMachines needs at least 3 replicas, because two nodes must confirm that a machine is lost" }}
{{- else if eq (include "phial.serviceAccount" .) "default" }}
{{- fail "darkMachines gives rights to the nodes' service account, so that must not be the default one: set serviceAccount.name" }}
{{- end }}
{{- $agent := printf "%s-machine" (include "phial.fullname" .) }}
{{- $global := printf "%s-%s-dark-machines" .Release.Namespace (include "phial.fullname" .) }}
{{- $selector := include "phial.selectorLabels" . | replace "component: node" "component: machine" }}
{{- $labels := include "phial.labels" . | replace "component: node" "component: machine" }}
{{- $tls := hasPrefix "tls://" (include "phial.agentNodes" .) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $agent }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ $agent }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- include "phial.podLabels" . | replace "component: node" "component: machine" | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      serviceAccountName: {{ $agent }}
      enableServiceLinks: false
      tolerations: [{operator: Exists}]
      # The nodes expect an agent on exactly these Kubernetes nodes.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - {key: kubernetes.io/os, operator: In, values: [linux]}
                  - {key: phial.io/ignore, operator: DoesNotExist}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      securityContext: {{ toJson .Values.podSecurityContext }}
      containers:
        - name: agent
          image: {{ include "phial.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [java, "@/opt/phial/agent.jvm", -jar, /opt/phial/phial-agent.jar]
          args:
            - --nodes={{ include "phial.agentNodes" . }}
            - --group=_machines
            - --name=$(PHIAL_AGENT_POD_MACHINE)
            - --interval=250ms
            - --health-bind=$(ADDRESS)
            - --health-port=7172
            - --token-file=/etc/phial/access/token
            {{- if $tls }}
            - --ca-file=/etc/phial/access/ca.crt
            {{- end }}
          env:
            - {name: PHIAL_AGENT_POD_MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports: [{name: health, containerPort: 7172, protocol: TCP}]
          livenessProbe:
            httpGet: {path: /livez, port: health}
            initialDelaySeconds: 60
            periodSeconds: 30
            timeoutSeconds: 5
            failureThreshold: 4
          resources: {{ toJson .Values.darkMachines.resources }}
          securityContext: {{ toJson .Values.securityContext }}
          volumeMounts: [{name: access, mountPath: /etc/phial/access, readOnly: true}]
      volumes:
        - name: access
          projected:
            sources:
              - serviceAccountToken: {audience: phial, expirationSeconds: 3600, path: token}
              {{- if $tls }}
              - configMap: {name: {{ include "phial.fullname" . }}-ca}
              {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $global }}
  labels: {{- $labels | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes, pods], verbs: [list]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list]}
  {{- if not .Values.darkMachines.dryRun }}
  - {apiGroups: [""], resources: [pods/status], verbs: [patch]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $global }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $global }}}
subjects: [{kind: ServiceAccount, name: {{ include "phial.serviceAccount" . }}, namespace: {{ .Release.Namespace }}}]
{{- $leases := dict "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") "verbs" (list "get") }}
{{- $events := dict "apiGroups" (list "") "resources" (list "events") "verbs" (list "create") }}
{{- range $namespace, $rule := dict "kube-node-lease" $leases "default" $events }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $global }}
  namespace: {{ $namespace }}
  labels: {{- $labels | nindent 4 }}
rules: [{{ toJson $rule }}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $global }}
  namespace: {{ $namespace }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $global }}}
subjects: [{kind: ServiceAccount, name: {{ include "phial.serviceAccount" $ }}, namespace: {{ $.Release.Namespace }}}]
{{- end }}
---
# Whoever may patch a pod's status can also redirect its traffic, through its labels or its address.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $global }}
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: ["*"], operations: ["*"], resources: [pods/status, events]}
  matchConditions:
    - name: from-phial
      expression: request.userInfo.username == "system:serviceaccount:{{ .Release.Namespace }}:{{ include "phial.serviceAccount" . }}"
  variables:
    - {name: isEvent, expression: request.resource.resource == "events"}
    - {name: before, expression: dyn(oldObject)}
    - {name: after, expression: dyn(object)}
  validations:
    - message: Phial may only write events about lost machines
      expression: >-
        !variables.isEvent || variables.after.involvedObject.kind == "Node" && variables.after.reason == "PhialDarkMachine"
    {{- range $part, $free := dict "metadata" "managedFields" "status" "conditions" }}
    - message: Phial may only set Ready=False, but this changes other fields of the pod's {{ $part }}
      expression: >-
        variables.isEvent ||
        (variables.before.{{ $part }}.map(key, key) + variables.after.{{ $part }}.map(key, key)).all(key,
          key == "{{ $free }}" || variables.before.{{ $part }}[?key] == variables.after.{{ $part }}[?key])
    {{- end }}
    - message: Phial may only set Ready=False, but this changes the pod's conditions in another way
      expression: >-
        variables.isEvent ||
        variables.after.status.conditions.filter(one, one.type == "Ready").map(one, one.status) == ["False"] &&
        variables.after.status.conditions.all(one, one.type == "Ready" || one in variables.before.status.conditions) &&
        variables.before.status.conditions.all(one, one.type == "Ready" || one in variables.after.status.conditions)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $global }}
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $global }}
  validationActions: [Deny]
{{- end }}
