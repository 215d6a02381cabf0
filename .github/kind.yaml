# The cluster that docs/contributing/testing.md describes for the Kubernetes tests.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
featureGates:
  PodTopologyLabelsAdmission: true
nodes:
  - role: control-plane
  - role: worker
  - role: worker
  - role: worker
