apiVersion: v2
name: web
description: "A monitored web server that shows how to add the agent to your chart."
type: application
version: 0.3.0
kubeVersion: ">=1.30.0-0"   # sidecars, and preStop hooks that sleep
dependencies:
  - name: phial-agent
    version: 0.3.0
    repository: file://../../phial/charts/phial-agent
