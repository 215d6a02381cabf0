{{- if .Values.inject.enabled }}
{{- $fullname := include "phial.fullname" . }}
{{- $name := print $fullname "-injector" }}
{{- $global := printf "%s-%s" .Release.Namespace $name }}
{{- /* Webhooks run in the order of their names. This one should see the probes before a mesh rewrites them. */}}
{{- $webhook := printf "agent-%s-%s" .Release.Namespace $fullname }}
{{- $selector := include "phial.selectorLabels" . | replace "component: node" "component: injector" }}
{{- $labels := include "phial.labels" . | replace "component: node" "component: injector" }}
{{- $metadata := dict "name" $name "namespace" .Release.Namespace "labels" (fromYaml $labels) | toYaml | nindent 2 }}
{{- $caAnnotation := printf "%s.ca.phial.io/%s" .Release.Namespace $fullname }}
{{- $with := dict "caAnnotation" $caAnnotation "agent" (dict "image" (include "phial.image" .) "pullPolicy" .Values.image.pullPolicy
  "nodes" (include "phial.agentNodes" .) "resources" .Values.inject.resources "securityContext" .Values.inject.securityContext) }}
{{- $sidecar := dict
  "container" (include "phial.agent" $with | fromYamlArray | first)
  "volumes" (include "phial.agent.volumes" $with | fromYamlArray)
  "probes" (include "phial.agent.ownProbes" 0 | fromYaml)
  "route" (include "phial.agent.route" 0 | fromYaml)
  "preStop" (include "phial.agent.lifecycle" . | fromYaml).preStop
  "caAnnotation" $caAnnotation
  "nodesHost" (include "phial.agentNodes" . | trimPrefix "tls://" | splitList ":" | first)
  "takesPodUser" (empty .Values.inject.securityContext) | toJson }}
# Adds the library chart's sidecar to new pods. The injector sets caBundle.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: {{ $webhook }}
  labels: {{- $labels | nindent 4 }}
webhooks:
  - name: agent.phial.io
    admissionReviewVersions: [v1]
    clientConfig:
      service: {name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}, path: /pods, port: 443}
    # Without the injector, a pod starts as it is, and the controller warns of it.
    failurePolicy: Ignore
    timeoutSeconds: 5
    sideEffects: None
    reinvocationPolicy: Never
    rules:
      - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced}
    namespaceSelector: {{ toJson .Values.inject.namespaceSelector }}
    # These cannot see the annotations of a namespace, so a pod that has none needs the call too.
    matchConditions:
      - name: not-refused
        expression: object.metadata.?annotations[?'phial.io/inject'].orValue('') != 'false'
      - name: not-phial
        expression: "!object.metadata.?labels[?'helm.sh/chart'].orValue('').matches('^phial-[0-9]')"
      - name: not-static
        expression: "!object.metadata.?annotations[?'kubernetes.io/config.mirror'].hasValue()"
      - name: has-no-agent
        expression: object.spec.?initContainers.orValue([]).all(one, one.name != 'phial-agent')
---
apiVersion: v1
kind: ConfigMap
metadata: {{- $metadata }}
data:
  sidecar.json: {{ quote $sidecar }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $global }}
  labels: {{- $labels | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [namespaces], verbs: [get]}
  # For minReadySeconds
  - {apiGroups: [apps], resources: [replicasets, statefulsets, daemonsets], verbs: [get]}
  - {apiGroups: [admissionregistration.k8s.io], resources: [mutatingwebhookconfigurations], verbs: [get, update], resourceNames: [{{ $webhook }}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $global }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $global }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata }}
rules:
  - {apiGroups: [""], resources: [configmaps], verbs: [get], resourceNames: [{{ $fullname }}-ca]}
  - {apiGroups: [""], resources: [services], verbs: [get], resourceNames: [{{ $fullname }}-agents]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}]
---
apiVersion: v1
kind: Service
metadata: {{- $metadata }}
spec:
  selector: {{- $selector | nindent 4 }}
  ports: [{name: https, port: 443, targetPort: https}]
{{- if gt (int .Values.inject.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- $metadata }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- $selector | nindent 6 }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- $metadata }}
spec:
  replicas: {{ .Values.inject.replicas }}
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "phial.podLabels" . | replace "component: node" "component: injector" | nindent 8 }}
      annotations: {{ merge (dict "phial.io/config" (sha256sum $sidecar)) .Values.podAnnotations | toJson }}
    spec:
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      affinity:
        {{- with .Values.affinity.nodeAffinity }}
        nodeAffinity: {{ toJson . }}
        {{- end }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- $selector | nindent 20 }}
      tolerations:
        # It keeps no state, so it need not wait five minutes for a lost machine.
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
        {{- with .Values.tolerations }}{{ toYaml . | nindent 8 }}{{ end }}
      securityContext: {{ toJson .Values.podSecurityContext }}
      containers:
        - name: injector
          image: {{ include "phial.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [java, "@/opt/phial/controller.jvm", -Xmx96m, -cp, /opt/phial/phial-controller.jar, io.phial.controller.inject.InjectorMain]
          args:
            - /etc/phial/tls
            - {{ $webhook }}
            - {{ .Release.Namespace | quote }}
            - {{ $fullname | quote }}
            - /etc/phial/sidecar/sidecar.json
          ports: [{name: https, containerPort: 9443}]
          startupProbe: {httpGet: {scheme: HTTPS, path: /livez, port: https}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 90}
          livenessProbe: {httpGet: {scheme: HTTPS, path: /livez, port: https}, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6}
          readinessProbe: {httpGet: {scheme: HTTPS, path: /readyz, port: https}, periodSeconds: 3, timeoutSeconds: 5, failureThreshold: 2}
          # The API server may still call a pod that is being deleted.
          lifecycle: {{- include "phial.agent.lifecycle" . | nindent 12 }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{ toJson .Values.inject.injectorResources }}
          securityContext: {{ toJson .Values.securityContext }}
          volumeMounts:
            - {name: tls, mountPath: /etc/phial/tls, readOnly: true}
            - {name: sidecar, mountPath: /etc/phial/sidecar, readOnly: true}
      volumes:
        - {name: tls, secret: {secretName: {{ $name }}-tls}}
        - {name: sidecar, configMap: {name: {{ $name }}}}
{{- end }}
