#!/bin/sh
# All public headers compile after those of Qt, which make macros of `signals`, `slots` and `emit`, and keep these macros.
#
# Usage: qt.sh COMPILER
set -eu
cd "$(dirname "$0")/../../include"

if ! qt=$(pkg-config --cflags Qt5Core); then
    echo "Qt is missing: install qtbase5-dev" >&2
    [ -n "${CI:-}" ] || exit 77
    exit 1
fi
# shellcheck disable=SC2086 # several flags
{
    printf '#include <%s>\n' QObject leasehold/*.h leasehold/*.hpp
    echo 'struct Reports : QObject { void write() { emit written(); } signals: void written(); };'
} | "$1" -std=c++23 -fPIC -fsyntax-only -I. $qt -x c++ -
