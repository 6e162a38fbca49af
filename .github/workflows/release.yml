# Tests a version when its tag is pushed, then builds its packages and puts them on its release page.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  tests:
    uses: ./.github/workflows/tests.yml
  packages:
    needs: tests
    permissions:
      contents: write
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - name: The tag is the version of the program
        run: |
          version=$(cargo metadata --no-deps --format-version 1 | sed -n 's/.*"name":"leaselab","version":"\([^"]*\)".*/\1/p')
          test "v$version" = "$GITHUB_REF_NAME"
      - run: rustup default 1.100 && rustup target add wasm32-unknown-unknown
      - run: .ci/package --with-sources
      - env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file <(sed -n "/^## ${GITHUB_REF_NAME#v}/,/^## /{/^## /d;p}" CHANGELOG.md) target/packages/*
