#!/usr/bin/env bash
# Builds the two packages that try-package installs. The caller defines say and fail.

# package_this_tree BINARIES FOLDER: writes FOLDER/new.deb, and verifies the checksums.
package_this_tree() {
  say "package and checksums"
  local output=$2/new checked
  scripts/package --binaries "$1" --output "$output" >/dev/null
  checked=$(cd "$output" && LC_ALL=C sha256sum --check --strict SHA256SUMS) || fail "$checked"
  [[ $checked == dela_*.deb:\ OK$'\n'dela-*.tar.gz:\ OK ]] || fail "SHA256SUMS covers: $checked"
  mv "$output"/*.deb "$2/new.deb"
  rm -r "$output"
}

# package_previous_release BINARIES TARGET FOLDER: writes FOLDER/old.deb with the release's own
# script. If BINARIES is empty, they are built under TARGET, where try-previous-release has them too.
package_previous_release() {
  local release=872b1d75 binaries=$1 tree=$3/old version
  say "package of $release"
  git cat-file -e "$release^{commit}" || fail "commit $release is missing; run git fetch --unshallow"
  [ -n "$binaries" ] || tree=$2/releases/$release
  mkdir -p "$tree"
  git archive "$release" | tar -x -C "$tree"
  if [ -z "$binaries" ]; then
    (cd "$tree" && cargo build --locked --target-dir target --bin delad --bin dela)
    binaries=$tree/target/debug
  fi
  # This is the version that the script derives in a checkout.
  version=$(TZ=UTC git log -1 --date=format-local:%Y%m%d%H%M%S --format=0.5.0+%cd.%h --abbrev=9 "$release")
  "$tree/scripts/package" --binaries "$binaries" --version "$version" --output "$3/old" >/dev/null
  mv "$3"/old/*.deb "$3/old.deb"
  rm -r "$3/old"
}
