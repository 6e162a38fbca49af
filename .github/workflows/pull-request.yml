# Runs the steps of .ci/run, and compares each run of the gate with the program before the change:
# see docs/guides/judge-a-change.md.
name: pull request
on: pull_request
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
      image: rust:1.95-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE" && rustup component add clippy rustfmt
      - run: .ci/run ${{ matrix.steps }}
  gate:
    runs-on: ubuntu-24.04
    steps:
      # This is the merge of the pull request, whose first parent is its base.
      - uses: actions/checkout@v7
        with: { fetch-depth: 2 }
      - name: Build the baseline
        run: |
          git worktree add --detach "$RUNNER_TEMP/before" HEAD^1
          cargo build --locked --release --bin leaselab --manifest-path "$RUNNER_TEMP/before/Cargo.toml"
      - uses: ./.github/actions/gate
        with:
          baseline: ${{ runner.temp }}/before/target/release/leaselab
