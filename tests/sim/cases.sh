#!/bin/sh
# cases.sh SIM OPTION...: runs of whole services without a key file pass, and reach each case that the simulator counts.
set -eu
sim=$1
shift
out=$("$sim" --depth bytes --outlive --no-key-file --span 60 "$@") || failed=yes
echo "$out"
[ -z "${failed:-}" ] && echo "$out" | grep -q '^case ' && ! echo "$out" | grep -q '^case .*: 0 times'
