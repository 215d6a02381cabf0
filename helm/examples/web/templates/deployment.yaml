apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: {{ .Release.Name }}}
spec:
  replicas: {{ .Values.replicas }}
  minReadySeconds: {{ .Values.phial.minReadySeconds }}
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: {{ .Release.Name }}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: {{ .Release.Name }}}
      annotations:
        {{- include "phial.agent.annotations" (dict "agent" .Values.phial) | nindent 8 }}
    spec:
      shareProcessNamespace: true
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        {{- include "phial.agent" (dict "agent" .Values.phial) | nindent 8 }}
      containers:
        - name: web
          image: {{ .Values.image }}
          {{- with .Values.command }}
          command: {{- toYaml . | nindent 12 }}
          {{- end }}
          env:
            {{- include "phial.agent.env" (dict "agent" .Values.phial) | nindent 12 }}
          ports:
            - {name: http, containerPort: {{ .Values.port }}}
          readinessProbe: {{- include "phial.agent.probe" (dict "agent" .Values.phial) | nindent 12 }}
          lifecycle: {{- include "phial.agent.lifecycle" . | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
      volumes:
        {{- include "phial.agent.volumes" (dict "agent" .Values.phial) | nindent 8 }}
