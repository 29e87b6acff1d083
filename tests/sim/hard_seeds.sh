#!/bin/sh
# hard_seeds.sh SIM FILE: each run in FILE passes.
status=0
while read -r seed switches; do
    case $seed in '#'* | '') continue ;; esac
    # shellcheck disable=SC2086 # the switches are words
    out=$("$1" --seed "$seed" --runs 1 $switches) || {
        echo "$out" | head -n 1
        echo "  $1 --seed $seed $switches --trace"
        status=1
    }
done <"$2"
exit $status
