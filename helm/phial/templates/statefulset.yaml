{{- $stop := .Values.node.stopTimeout -}}
{{- $unit := regexFind "[a-z]+$" $stop -}}
{{- $seconds := mulf (regexFind "^[0-9]+" $stop | float64) (get (dict "ms" 0.001 "s" 1.0 "m" 60.0 "h" 3600.0) $unit) -}}
{{- if le (float64 .Values.terminationGracePeriodSeconds) $seconds -}}
{{- fail (printf "terminationGracePeriodSeconds must be more than node.stopTimeout, %s: a node that is killed while it drains is declared DEAD" $stop) -}}
{{- end -}}
{{- $keyFiles := dict "gossip" "keys" "clients" "secret" "webhooks" "secret" -}}
{{- if not .Values.auth.open }}{{ $_ := set $keyFiles "jwks" "keys" }}{{ end -}}
{{- if .Values.secrets.alerts.existingSecret }}{{ $_ := set $keyFiles "alerts" "receivers" }}{{ end -}}
{{- $pings := list -}}
{{- range .Values.expectations }}{{ with .pingSecret }}{{ $pings = append $pings . }}{{ end }}{{ end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "phial.fullname" . }}
  labels: {{- include "phial.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "phial.headless" . }}
  # Nodes find each other while they start, so none waits for another to be ready.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels: {{- include "phial.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "phial.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        phial.io/config: {{ include (print $.Template.BasePath "/config.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ include "phial.serviceAccount" . }}
      # Nodes use their token to fetch the keys that verify service-account tokens, and for darkMachines.
      automountServiceAccountToken: {{ and .Values.auth.kubernetes.enabled (not .Values.auth.open) }}
      # Kubernetes would set PHIAL_…_PORT=tcp://… for services of this name.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
        {{- $low := false }}
        {{- range $ports := include "phial.clientPorts" . | fromYaml }}
        {{- range $ports }}{{ if lt (int .port) 1024 }}{{ $low = true }}{{ end }}{{ end }}
        {{- end }}
        {{- if $low }}
        # Allows ports below 1024 without root or extra capabilities.
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "0"}]
        {{- end }}
      {{- if .Values.topologySpread.enabled }}
      topologySpreadConstraints:
        {{- range .Values.topologySpread.keys }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: {{ $.Values.topologySpread.whenUnsatisfiable }}
          labelSelector:
            matchLabels: {{- include "phial.selectorLabels" $ | nindent 14 }}
        {{- end }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: node
          image: {{ include "phial.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [node, --config, /etc/phial/config/phial.yaml]
          env:
            - name: PHIAL_NODE_ID
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: PHIAL_NODE_BIND
              value: {{ .Values.node.bind | quote }}
            # Hazelcast has no TLS, so it listens only on this address.
            - name: PHIAL_NODE_ADVERTISE
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: PHIAL_GOSSIP_KEYS_FILE
              value: /etc/phial/gossip/keys
            - name: PHIAL_CLIENTS_SECRET_FILE
              value: /etc/phial/clients/secret
            - name: PHIAL_WEBHOOKS_SECRET_FILE
              value: /etc/phial/webhooks/secret
            {{- if .Values.secrets.alerts.existingSecret }}
            - name: PHIAL_ALERTS_RECEIVERS_FILE
              value: /etc/phial/alerts/receivers
            {{- end }}
            {{- if .Values.secrets.broker.existingSecret }}
            {{- with .Values.secrets.broker.key }}
            - name: PHIAL_MQTT_BROKER_PASSWORD_FILE
              value: /etc/phial/broker/{{ . }}
            {{- end }}
            {{- with .Values.secrets.broker.caKey }}
            - name: PHIAL_MQTT_BROKER_CA_FILE
              value: /etc/phial/broker/{{ . }}
            {{- end }}
            {{- end }}
            {{- with .Values.node.jvmOptions }}
            - name: _JAVA_OPTIONS
              value: {{ . | quote }}
            {{- end }}
            {{- with .Values.node.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: gossip-udp, containerPort: {{ .Values.ports.gossip }}, protocol: UDP}
            - {name: gossip-tcp, containerPort: {{ .Values.ports.gossip }}, protocol: TCP}
            - {name: hazelcast, containerPort: {{ .Values.ports.hazelcast }}, protocol: TCP}
            - {name: bus, containerPort: {{ .Values.ports.bus }}, protocol: TCP}
            {{- range $ports := include "phial.clientPorts" . | fromYaml }}
            {{- range $ports }}
            - {name: {{ .name }}, containerPort: {{ .port }}, protocol: {{ .protocol }}}
            {{- end }}
            {{- end }}
            - {name: health, containerPort: {{ .Values.ports.health }}, protocol: TCP}
          startupProbe:
            httpGet: {path: /livez, port: health}
            {{- toYaml .Values.probes.startup | nindent 12 }}
          livenessProbe:
            httpGet: {path: /livez, port: health}
            {{- toYaml .Values.probes.liveness | nindent 12 }}
          readinessProbe:
            httpGet: {path: /readyz, port: health}
            {{- toYaml .Values.probes.readiness | nindent 12 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: config, mountPath: /etc/phial/config, readOnly: true}
            {{- range $purpose, $_ := $keyFiles }}
            - {name: {{ $purpose }}, mountPath: /etc/phial/{{ $purpose }}, readOnly: true}
            {{- end }}
            {{- if .Values.secrets.broker.existingSecret }}
            - {name: broker, mountPath: /etc/phial/broker, readOnly: true}
            {{- end }}
            {{- if include "phial.tlsSecret" . }}
            - {name: tls, mountPath: /etc/phial/tls, readOnly: true}
            {{- end }}
            {{- if $pings }}
            - {name: pings, mountPath: /etc/phial/pings, readOnly: true}
            {{- end }}
            - {name: data, mountPath: /var/lib/phial}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          secret:
            secretName: {{ include "phial.fullname" . }}-config
            defaultMode: 0440
        {{- range $purpose, $file := $keyFiles }}
        {{- $given := get $.Values.secrets $purpose }}
        - name: {{ $purpose }}
          secret:
            secretName: {{ default (printf "%s-%s" (include "phial.fullname" $) $purpose) $given.existingSecret }}
            defaultMode: 0440
            items: [{key: {{ $given.key }}, path: {{ $file }}}]
        {{- end }}
        {{- with .Values.secrets.broker.existingSecret }}
        - name: broker
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with include "phial.tlsSecret" . }}
        - name: tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with $pings }}
        - name: pings
          projected:
            defaultMode: 0440
            sources:
              {{- range . }}
              - secret: {name: {{ quote .name }}, items: [{key: {{ quote .key }}, path: {{ .name }}/{{ .key }}}]}
              {{- end }}
        {{- end }}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
        {{- if not .Values.persistence.enabled }}
        - name: data
          emptyDir: {sizeLimit: {{ .Values.persistence.size }}}
        {{- end }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: {{- include "phial.selectorLabels" . | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
  {{- end }}
