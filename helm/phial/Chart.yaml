apiVersion: v2
name: phial
description: "A distributed failure detector for processes, devices and nodes."
type: application
version: 0.3.0
appVersion: "0.3.0"
kubeVersion: ">=1.30.0-0"   # sidecars, preStop hooks that sleep, and the webhook's conditions
keywords: [failure-detector, heartbeat, phi-accrual, liveness]
dependencies:
  - {name: phial-agent, version: 0.3.0}   # in charts/, so there is nothing to fetch
annotations:
  artifacthub.io/license: Apache-2.0
