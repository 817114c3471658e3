name: Weekly

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.stage }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        stage:
          - rustdoc
          - long-tests
          - benchmarks
          - other-systems
          - simulations
          - interop-full
          - previous-releases
          - without-sql
          - advisories
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # Previous releases are built from the history.
          persist-credentials: false
      - uses: ./.github/actions/rust
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # The model test mounts its small disks in a user namespace, which Ubuntu restricts.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run ${{ matrix.stage }}
