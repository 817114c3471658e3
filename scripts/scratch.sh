#!/usr/bin/env bash
# Temporary files for scripts/test and .ci/run, which source this file.

# The tests write and flush many small files, which takes much less CPU time in memory. The nodes of
# scripts/interop still keep their data on the disk.
scratch=
use_memory_for_temporary_files() {
  [ -z "${TMPDIR:-}" ] || return 0
  local mount free options
  mount=$(findmnt --noheadings --bytes --output AVAIL,OPTIONS /dev/shm 2>/dev/null) || return 0
  read -r free options <<<"$mount"
  if [ "$free" -ge $((8 << 30)) ] && [[ $options != *noexec* ]]; then
    scratch=$(mktemp -d /dev/shm/dela.XXXXXX) || return 0
    chmod 711 "$scratch" # PostgreSQL runs as another user.
    export TMPDIR=$scratch
  fi
}

remove_scratch() { [ -z "$scratch" ] || rm -rf "$scratch"; }
