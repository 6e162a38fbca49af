# Runs the steps of .ci/run, and compares each run of the gate with the program before the change:
# see docs/guides/judge-a-change.md.
name: pull request
on: pull_request
permissions:
  contents: read
jobs:
  tests:
    uses: ./.github/workflows/tests.yml
  gate:
    runs-on: ubuntu-24.04
    steps:
      # This is the merge of the pull request, whose first parent is its base.
      - uses: actions/checkout@v7
        with: { fetch-depth: 2 }
      - run: rustup default 1.100
      - name: Build the baseline
        run: |
          git worktree add --detach "$RUNNER_TEMP/before" HEAD^1
          cargo build --locked --release --bin leaselab --manifest-path "$RUNNER_TEMP/before/Cargo.toml"
      - uses: ./.github/actions/gate
        with:
          baseline: ${{ runner.temp }}/before/target/release/leaselab
