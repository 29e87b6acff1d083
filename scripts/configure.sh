#!/bin/sh
# Runs cmake for `make`. What cmake prints is shown only if it fails.
#
# Usage: configure.sh PRESET FOLDER [OPTIONS]    OPTIONS: more options for cmake
set -eu
preset=$1 folder=$2
shift 2
cd "$(dirname "$0")/.."

configure() { cmake --preset "$preset" -B "$folder" "$@" >"$folder.log" 2>&1; }

mkdir -p "$(dirname "$folder")"
# CMake keeps the compiler in its cache, and then ignores CC. So after a failure, try again without the cache.
configure "$@" || configure --fresh "$@" || { grep -v '^-- ' "$folder.log" >&2; exit 1; }
