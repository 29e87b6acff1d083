#!/bin/sh
# Runs apt-get or apt-cache for the source packages of a Debian suite, with its security updates. It uses the mirrors of this machine, but has
# package lists of its own in ${XDG_CACHE_HOME:-~/.cache}/leasehold/static/apt, and changes nothing in the system. It updates these lists if
# they are older than ten minutes.
#
# Usage: source-apt.sh SUITE[/ARCHITECTURE] apt-get|apt-cache ARGUMENT...    with ARCHITECTURE: for its binary packages instead
set -eu

case $1 in
*/*) suite=${1%/*} machine=${1#*/} type=deb ;;
*) suite=$1 machine=$(dpkg --print-architecture) type=deb-src ;;
esac
here=$(. /etc/os-release && echo "${VERSION_CODENAME:-$suite}")
apt=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/static/apt/$1
shift
mkdir -p "$apt/lists/partial" "$apt/archives/partial" "$apt/sources"

run()
{
    program=$1
    shift
    "$program" -qq -o Dir::Etc::sourcelist=/dev/null -o Dir::Etc::sourceparts="$apt/sources" -o Dir::State::lists="$apt/lists" \
        -o APT::Architecture="$machine" -o APT::Architectures="$machine" -o Dir::State::status=/dev/null \
        -o Dir::Etc::preferences=/dev/null -o Dir::Etc::preferencesparts=/dev/null -o APT::Default-Release= \
        -o Dir::Cache="$apt" -o APT::Sandbox::User="$(id -un)" "$@"
}

# Writes the machine's sources of Debian for the other suite. apt-get downloads a file from the first source that has it.
translate()
{
    rm -f "$apt/sources"/*
    cat /etc/apt/sources.list /etc/apt/sources.list.d/*.list 2>/dev/null | sed -n "s/^deb /$type /p" | grep debian | grep -v -e -backports |
        sed "s/\b$here\b/$suite/g" >"$apt/all" || true
    grep -e -security "$apt/all" >"$apt/sources/1.list" || true
    grep -v -e -security "$apt/all" >"$apt/sources/2.list" || true
    for list in /etc/apt/sources.list.d/*.sources; do
        grep -q debian-archive "$list" 2>/dev/null || continue
        sed -e "s/^Types:.*/Types: $type/" -e "/^Suites:/{s/ [a-z]*-backports[a-z-]*//g; s/\b$here\b/$suite/g}" "$list"
        echo
    done >"$apt/all"
    awk -v RS= -v ORS='\n\n' '/Suites:[^\n]*-security/' "$apt/all" >"$apt/sources/1.sources"
    awk -v RS= -v ORS='\n\n' '/Suites:/ && !/Suites:[^\n]*-security/' "$apt/all" >"$apt/sources/2.sources"
    # Without security updates, old versions would look current.
    [ -s "$apt/sources/1.list" ] || [ -s "$apt/sources/1.sources" ] ||
        { echo "source-apt: /etc/apt has no source of Debian's security updates" >&2; exit 1; }
}

exec 9>"$apt/lock"
flock 9 # another build may update the same lists
if [ -z "$(find "$apt/updated" -mmin -10 2>/dev/null)" ]; then
    translate
    run apt-get update --error-on=any >&2
    : >"$apt/updated"
fi
exec 9>&-
run "$@"
