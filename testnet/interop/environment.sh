#!/usr/bin/env bash
# Functions for the entry points in scripts/, which source this file in the repository's top folder.

# The packages are installed without bytecode, so every process would compile its imports again.
unset PYTHONDONTWRITEBYTECODE

pytest_package=pytest==9.2.0

# install_venv FOLDER [PACKAGE...]: installs pytest and the packages, unless they are there already.
install_venv() {
  local venv=$1
  local packages=("$pytest_package" "${@:2}")
  [ "$(cat "$venv/packages" 2>/dev/null)" != "${packages[*]}" ] || return 0
  echo "installing ${packages[*]} in $venv" >&2
  python3 -m venv --clear "$venv" || {
    echo "hint: python3 needs its venv module (on Debian: apt install python3-venv)" >&2
    exit 2
  }
  "$venv/bin/pip" install --quiet --disable-pip-version-check --no-compile "${packages[@]}"
  printf '%s' "${packages[*]}" >"$venv/packages"
}

# install_debian PACKAGE...: installs the packages with apt, through sudo if necessary.
install_debian() {
  local as_root=()
  [ "$(id -u)" = 0 ] || as_root=(sudo)
  if ! command -v apt-get >/dev/null || ! "${as_root[@]}" true; then
    echo "error: servers are missing (on Debian: apt install $*)" >&2
    exit 2
  fi
  "${as_root[@]}" apt-get update -qq
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
    apt-get install -y -qq --no-install-recommends "$@" >/dev/null
}

# install_npm FOLDER PACKAGE: installs the package, unless it is there already.
install_npm() {
  local folder=$1 package=$2
  if ! command -v node >/dev/null || ! command -v npm >/dev/null; then
    echo "error: Node.js 26 and npm are needed, see https://nodejs.org/en/download" >&2
    exit 2
  fi
  [ "$(cat "$folder/version" 2>/dev/null)" != "$package" ] || return 0
  echo "installing $package in $folder" >&2
  rm -rf "$folder"
  mkdir -p "$folder"
  npm install --loglevel=error --no-fund --no-audit --ignore-scripts --prefix "$folder" "$package"
  printf '%s' "$package" >"$folder/version"
}
