serviceMonitor: {enabled: true, interval: 15s, labels: {release: prometheus}}
prometheusRule: {enabled: true, labels: {release: prometheus}, disabled: [PhialClientsDied]}
grafanaDashboard: {enabled: true, annotations: {grafana_folder: Phial}}
networkPolicy:
  healthFrom:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
