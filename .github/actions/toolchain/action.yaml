name: Toolchain
description: Installs JDK 25, Maven 3.10 and Node.js 26.
inputs:
  cache:
    description: '"maven" keeps the downloads between runs.'
    default: ""
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with: {distribution: temurin, java-version: 25, cache: "${{ inputs.cache }}"}
    - uses: actions/setup-node@v6
      with: {node-version: 26}
    - shell: bash
      working-directory: ${{ runner.temp }}
      run: |
        mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy \
          -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory="$RUNNER_TEMP"
        tar -xzf "$RUNNER_TEMP/apache-maven-3.10.3-bin.tar.gz" -C "$RUNNER_TEMP"
        echo "$RUNNER_TEMP/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
