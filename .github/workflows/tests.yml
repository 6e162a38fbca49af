# Runs the steps of .ci/run on each push to main. The workflows for pull requests and releases call this one.
name: tests
on:
  push:
    branches: [main]
  workflow_call:
permissions:
  contents: read
jobs:
  ci:
    name: ${{ matrix.steps }}
    strategy:
      fail-fast: false
      matrix:
        # The steps of one job share their build.
        steps:
          - format book clippy rustdoc
          - oldest-rust
          - readme programs gate sanlock browser
          - mutants
    runs-on: ubuntu-24.04
    timeout-minutes: 55
    # The steps install Debian's packages. The fresh machine and sanlock's sandbox need mounts and namespaces.
    container:
      image: rust:1.100-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@v7
      - if: contains(matrix.steps, 'browser')
        uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE" && rustup component add clippy rustfmt
      - run: .ci/run ${{ matrix.steps }}
