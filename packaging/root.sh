#!/bin/sh
# Prints the path of an archive with a minimal Debian root file system. The archive is kept in ${XDG_CACHE_HOME:-~/.cache}/leasehold. If
# there is none of this month, the script makes it.
#
# Usage: root.sh [SUITE]    as root; SUITE is bookworm, or the name of another Debian release
set -eu

suite=${1:-bookworm}
cache=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold
month=$(date +%Y-%m) # a new archive each month, so that it has recent security updates
archive=$cache/root-$suite-$month.tar
[ ! -e "$archive" ] || { echo "$archive"; exit 0; }
[ "$(id -u)" = 0 ] || { echo "root.sh: a root of its own can only be made as root; you are $(id -un)" >&2; exit 1; }
mkdir -p "$cache"
# Use the apt mirrors of this machine, with the same proxy and other settings.
options=$cache/root.$$.conf sources=$cache/root.$$.sources
trap 'rm -f "$options" "$sources" "$archive.$$"' EXIT
apt-config dump | grep -E '^Acquire::(http|https|Check-Valid-Until|Check-Date|Retries|ForceIPv4)\b' >"$options" || true
mirrors=
for file in /etc/apt/sources.list.d/debian.sources /etc/apt/sources.list; do
    [ ! -s "$file" ] || { mirrors=$file; break; }
done
here=$(. /etc/os-release && echo "${VERSION_CODENAME:-$suite}")
[ -z "$mirrors" ] || sed "s/\b$here\b/$suite/g" "$mirrors" >"$sources"
# sid has no suites of updates, so keep only the first mirror.
[ -z "$mirrors" ] || [ "$suite" != sid ] || sed -i '/^Suites:/,$ { s/^Suites:.*/Suites: sid/; /^$/q; }' "$sources"
mmdebstrap --quiet --variant=minbase --aptopt="$options" "$suite" "$archive.$$" ${mirrors:+"$sources"} --format=tar >&2
mv "$archive.$$" "$archive"
echo "$archive"
