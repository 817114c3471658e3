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
