name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  TAG: ${{ github.ref_name }}

jobs:
  check:
    uses: ./.github/workflows/change.yml

  package:
    runs-on: ubuntu-24.04
    # The programs must run with the C library of Debian 12, which the image has too.
    container: rust:1-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # The build reads the commit with git, and the checkout belongs to another user.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/rust
      - run: .ci/run package
      - uses: actions/upload-artifact@v6
        with:
          name: release-files
          path: target/release-files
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
          name: release-files
          path: target/release-files
      - run: .ci/run image
      - run: >-
          gh release create "$TAG" target/release-files/* --verify-tag --title "Dela ${TAG#v}"
          --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$TAG/CHANGELOG.md)."
        env:
          GH_TOKEN: ${{ github.token }}
