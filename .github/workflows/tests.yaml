name: Tests

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  verify:
    name: Fast tests and static checks
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/toolchain
        with: {cache: maven}
      - run: mvn -B verify -Plint

  all:
    name: Slow tests, faults and release files
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/toolchain
      - name: Run all checks as root, which network faults need
        run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" .ci/run
