name: Release

on:
  push:
    tags: ["v*"]
  # A rehearsal builds and runs everything, and publishes nothing.
  workflow_dispatch:

permissions:
  contents: read

env:
  TAG: ${{ github.ref_name }}
  REHEARSAL: ${{ github.event_name == 'workflow_dispatch' }}

jobs:
  check:
    uses: ./.github/workflows/change.yml

  package:
    name: ${{ matrix.runner }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, windows-2025]
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - run: .ci/release package
      - if: runner.os == 'Linux'
        run: .ci/release image
      - uses: actions/upload-artifact@v6
        with:
          name: release-${{ matrix.runner }}
          path: |
            target/release-files
            !target/release-files/SHA256SUMS
          if-no-files-found: error

  publish:
    needs: [check, package]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          pattern: release-*
          merge-multiple: true
          path: target/release-files
      - run: .ci/release checksums
      - if: github.event_name == 'push'
        run: >-
          gh release create "$TAG" target/release-files/* --verify-tag --title "Dela ${TAG#v}"
          --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$TAG/CHANGELOG.md)."
        env:
          GH_TOKEN: ${{ github.token }}
