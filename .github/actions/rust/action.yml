name: Install Rust
description: Installs the version in .ci/rust-version, so that a new clippy cannot fail a change.
runs:
  using: composite
  steps:
    - shell: bash
      run: |
        version=$(cat .ci/rust-version)
        rustup toolchain install "$version" --profile minimal --component clippy,rustfmt --no-self-update
        echo "RUSTUP_TOOLCHAIN=$version" >>"$GITHUB_ENV"
