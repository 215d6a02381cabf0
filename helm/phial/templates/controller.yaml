{{- if include "phial.hasController" . }}
{{- $name := printf "%s-controller" (include "phial.fullname" .) }}
{{- $global := printf "%s-%s" .Release.Namespace $name }}
{{- $selector := include "phial.selectorLabels" . | replace "component: node" "component: controller" }}
{{- $labels := include "phial.labels" . | replace "component: node" "component: controller" }}
{{- $host := printf "%s-agents.%s.svc.%s" (include "phial.fullname" .) .Release.Namespace .Values.clusterDomain }}
{{- $tls := .Values.tls.ports.http }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $global }}
  labels: {{- $labels | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [namespaces, nodes, pods], verbs: [list, watch]}
  - {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [list, watch]}
  - {apiGroups: [batch], resources: [cronjobs, jobs], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $global }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $global }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  # Two would report each run twice.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "phial.podLabels" . | replace "component: node" "component: controller" | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 5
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
      {{- with .Values.affinity.nodeAffinity }}
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      tolerations:
        # It keeps no state, so it need not wait five minutes for a lost machine.
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
        {{- with .Values.tolerations }}{{ toYaml . | nindent 8 }}{{ end }}
      securityContext: {{ toJson .Values.podSecurityContext }}
      containers:
        - name: controller
          image: {{ include "phial.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [java, "@/opt/phial/controller.jvm", -jar, /opt/phial/phial-controller.jar]
          env:
            - name: PHIAL_URL
              value: {{ if $tls }}https://{{ $host }}:{{ $tls }}{{ else }}http://{{ $host }}:{{ .Values.ports.http }}{{ end }}
            - {name: PHIAL_TOKEN_FILE, value: /etc/phial/access/token}
            {{- if $tls }}
            - {name: PHIAL_CA_FILE, value: /etc/phial/access/ca.crt}
            {{- end }}
            - {name: PHIAL_MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: PHIAL_WORKLOAD, value: "StatefulSet {{ .Release.Namespace }}/{{ include "phial.fullname" . }}"}
            - {name: PHIAL_WATCH_ALL, value: {{ quote .Values.controller.watchAll }}}
            - {name: PHIAL_HEALTH_PORT, value: {{ quote .Values.ports.health }}}
            {{- with .Values.controller.jvmOptions }}
            - {name: _JAVA_OPTIONS, value: {{ quote . }}}
            {{- end }}
          ports: [{name: health, containerPort: {{ .Values.ports.health }}}]
          startupProbe: {httpGet: {path: /livez, port: health}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /livez, port: health}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: health}, periodSeconds: 5, timeoutSeconds: 5}
          resources: {{ toJson .Values.controller.resources }}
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
{{- end }}
