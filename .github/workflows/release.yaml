# Makes a draft release from a tag. A maintainer publishes it; see docs/contributing/releasing.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  tests:
    uses: ./.github/workflows/tests.yaml

  kubernetes:
    uses: ./.github/workflows/kubernetes.yaml

  draft:
    needs: [tests, kubernetes]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/toolchain
      - run: mvn -B -Prelease -DskipTests package -Drepository.url="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - name: Check that the tag, the build and the changelog have the same version
        run: |
          version=${GITHUB_REF_NAME#v}
          ls "target/release/phial-$version.tar.gz"
          awk -v version="$version" '/^## / {on = ($2 == version); next} on' CHANGELOG.md >target/notes.md
          test -s target/notes.md
      - run: .ci/release
      - run: gh release create "$GITHUB_REF_NAME" target/release/* --draft --verify-tag --notes-file target/notes.md
        env:
          GH_TOKEN: ${{ github.token }}
