name: Kubernetes

on:
  push:
    branches: [main]
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/toolchain
        with: {cache: maven}
      - uses: helm/kind-action@v1.14.0
        with: {cluster_name: kind, config: .github/kind.yaml, node_image: "kindest/node:v1.34.3", wait: 180s}
      - name: Prepare the machines
        run: |
          # The tests put pods on all four machines, and place the nodes' volumes themselves.
          kubectl taint node kind-control-plane node-role.kubernetes.io/control-plane-
          kubectl delete storageclass standard
          mvn -B -q -DskipTests package
          image=phial:$(sed -n 's/^appVersion: "\(.*\)"/\1/p' helm/phial/Chart.yaml)
          image/build "$image"
          kind load docker-image "$image"
      - run: mvn -B test -pl chaos-tests -am -Dphial.kubeconfig="$HOME/.kube/config" -Dphial.kube.runs=2
