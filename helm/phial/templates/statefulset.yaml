{{- $stop := .Values.node.stopTimeout -}}
{{- $unit := regexFind "[a-z]+$" $stop -}}
{{- $seconds := mulf (regexFind "^[0-9]+" $stop | float64) (get (dict "ms" 0.001 "s" 1.0 "m" 60.0 "h" 3600.0) $unit) -}}
{{- if le (float64 .Values.terminationGracePeriodSeconds) $seconds -}}
{{- fail (printf "terminationGracePeriodSeconds must be more than node.stopTimeout, %s: a node that is killed while it drains is declared DEAD" $stop) -}}
{{- end -}}
{{- if .Release.IsUpgrade -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "phial.fullname" .) -}}
{{- if dig "metadata" "labels" "app.kubernetes.io/version" "" $installed | hasPrefix "0.2." -}}
{{- fail "Phial 0.2 cannot be upgraded one node at a time; stop all nodes first, as docs/guides/upgrading.md describes" -}}
{{- end -}}
{{- end -}}
{{- $keyFiles := dict "gossip" "keys" "clients" "secret" "webhooks" "secret" -}}
{{- if not .Values.auth.open }}{{ $_ := set $keyFiles "jwks" "keys" }}{{ end -}}
{{- if .Values.secrets.alerts.existingSecret }}{{ $_ := set $keyFiles "alerts" "receivers" }}{{ end -}}
{{- $pings := list -}}
{{- $ownPings := print (include "phial.fullname" .) "-pings" -}}
{{- range .Values.expectations }}{{ with .pingSecret }}{{ if ne .name $ownPings }}{{ $pings = append $pings . }}{{ end }}{{ end }}{{ end -}}
{{- $evict := "cluster-autoscaler.kubernetes.io/safe-to-evict" -}}
{{- /* A spread constraint would not do: the scheduler ignores them all on a machine that lacks the label of one. */ -}}
{{- $apart := default "preferred" .Values.podAntiAffinity -}}
{{- $affinity := deepCopy (default (dict) .Values.affinity) -}}
{{- if ne $apart "none" -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "phial.selectorLabels" . | fromYaml)) -}}
{{- if eq $apart "preferred" }}{{ $term = dict "weight" 100 "podAffinityTerm" $term }}{{ end -}}
{{- $field := print $apart "DuringSchedulingIgnoredDuringExecution" -}}
{{- $given := default (dict) $affinity.podAntiAffinity -}}
{{- $_ := set $affinity "podAntiAffinity" (set $given $field (append (default (list) (get $given $field)) $term)) -}}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "phial.fullname" . }}
  namespace: {{ $.Release.Namespace | quote }}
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
        {{- include "phial.podLabels" . | nindent 8 }}
      annotations:
        phial.io/config: {{ include "phial.restartHash" . }}
        {{- if not (hasKey .Values.podAnnotations $evict) }}
        # The other nodes have copies of all that is in its empty directories.
        {{ $evict }}: "true"
        {{- end }}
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
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
        {{- $low := false }}
        {{- range $ports := include "phial.clientPorts" . | fromYaml }}
        {{- range $ports }}{{ if lt (int .port) 1024 }}{{ $low = true }}{{ end }}{{ end }}
        {{- end }}
        {{- if and $low (not .Values.podSecurityContext.sysctls) }}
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
      {{- with $affinity }}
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
            {{- if ne $apart "none" }}
            - name: PHIAL_NODE_MACHINE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            {{- end }}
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
            {{- range $name, $value := dict "HTTP_PROXY" .Values.proxy.http "HTTPS_PROXY" .Values.proxy.https }}
            {{- with $value }}
            - {name: {{ $name }}, value: {{ quote . }}}
            {{- end }}
            {{- end }}
            {{- if or .Values.proxy.http .Values.proxy.https }}
            - {name: NO_PROXY, value: {{ concat (list "svc" .Values.clusterDomain) .Values.proxy.except | join "," | quote }}}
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
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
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
            - {name: own-pings, mountPath: /etc/phial/own-pings, readOnly: true}
            - {name: data, mountPath: /var/lib/phial}
            - {name: tmp, mountPath: /tmp}
            {{- with .Values.node.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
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
        # Always mounted, so that a new job restarts no node.
        - name: own-pings
          projected:
            defaultMode: 0440
            sources: [{secret: {name: {{ $ownPings }}, optional: true}}]
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 64Mi}
        {{- with .Values.node.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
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
