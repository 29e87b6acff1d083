#!/bin/sh
# names_its_seed.sh SIM: a run that cannot go on names its seed, and the simulator fails.
sim=$1
# shellcheck disable=SC3045 # dash and bash have -c
ulimit -c 0
export ASAN_OPTIONS=handle_segv=0:handle_sigill=0:handle_sigtrap=0 # these runs crash on purpose

# expect PATTERN OUTPUT
expect() {
    echo "$2" | grep -q "$1" && return
    echo "expected '$1', but the simulator printed: $2"
    exit 1
}

# signalled SIGNAL: sends it when the trace shows that the run has begun. The full pipe keeps the run from ending earlier.
signalled() {
    # shellcheck disable=SC2016 # the inner shell expands them
    sh -c 'echo $$; exec "$@"' sh "$sim" --seed 8 --depth core --menu delay --span 10000000 --trace | {
        read -r pid && read -r _ && kill -s "$1" "$pid"
        tail -n 1
    }
}

# This run has more events than the simulator allows.
if out=$("$sim" --seed 7 --depth core --menu delay --span 10000000); then
    echo "the simulator has not failed: $out"
    exit 1
fi
expect '^seed 7 fails: BUG_UNLESS' "$out"
expect '^seed 8 fails: the run has crashed' "$(signalled SEGV)"
expect '^seed 8 was interrupted' "$(signalled TERM)"
