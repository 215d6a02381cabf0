replicas: 1
podDisruptionBudget: {enabled: false}
topologySpread: {enabled: false}
persistence: {enabled: false}
