apiVersion: v2
name: phial-agent
description: "Templates that add the Phial agent, a native sidecar, to the pods of your own chart."
type: library
version: 0.3.0
appVersion: "0.3.0"
kubeVersion: ">=1.30.0-0"   # sidecars, and preStop hooks that sleep
annotations:
  artifacthub.io/license: Apache-2.0
