# For a copy of sanlock's repository on GitHub, as .github/workflows/leaselab.yml. Upstream is on Codeberg.
# Set the repository's variable LEASELAB_URL to the address of leaselab's repository.
name: leaselab
on: pull_request
permissions:
  contents: read
jobs:
  gate:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with: { path: after }
      - uses: actions/checkout@v7
        with: { path: before, ref: "${{ github.event.pull_request.base.sha }}" }
      - name: Build sanlock before and after the change
        run: |
          sudo apt-get update
          sudo apt-get install --yes libaio-dev libblkid-dev libdevmapper-dev uuid-dev
          for tree in before after; do
            make -C "$tree/wdmd"
            make -C "$tree/src"
          done
      - name: Install leaselab
        env: { URL: "${{ vars.LEASELAB_URL }}" }
        run: cargo install --locked --git "$URL" leaselab
      - name: Allow user namespaces, which Ubuntu restricts
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - name: Keep the results of the baseline
        uses: actions/cache@v5
        with: { path: cache, key: "leaselab-${{ github.event.pull_request.base.sha }}" }
      # To accept intended differences, run the same gate with --accept, and commit leaselab.accepted.
      - name: Compare the two builds
        run: |
          touch after/leaselab.accepted
          leaselab gate --sanlock after/src/sanlock --baseline before/src/sanlock --cache cache --strict --accepted after/leaselab.accepted --report pages
      - if: always()
        uses: actions/upload-artifact@v7
        with: { name: leaselab, path: pages }
