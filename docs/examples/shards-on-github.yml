# A GitHub Actions workflow that searches `swarm` in eight shards for an hour: see docs/guides/many-computers.md.
# It is written for leaselab's own repository. Elsewhere, have the `build` job install leaselab and upload that binary.
# Artifacts lose their file mode, hence `chmod`.
# A shard that finds a violation exits 1, but the verdict belongs to `merge`. So a shard fails only on a usage error (2).
on: workflow_dispatch
jobs:
  build:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - run: cargo build --locked --profile campaign
      - uses: actions/upload-artifact@v7
        with:
          name: program
          path: target/campaign/leaselab
  part:
    needs: build
    strategy: { matrix: { part: [1, 2, 3, 4, 5, 6, 7, 8] } }
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/download-artifact@v8
        with: { name: program }
      - run: chmod +x leaselab
      - run: ./leaselab simulate swarm --budget 1h --shard ${{ matrix.part }}/8 --json part.json || [ $? -ne 2 ]
      - uses: actions/upload-artifact@v7
        with: { name: "part-${{ matrix.part }}", path: part.json }
  merge:
    needs: part
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/download-artifact@v8
      - run: chmod +x program/leaselab
      - run: program/leaselab merge part-*/part.json
