#!/bin/sh
# all.sh LEASEHOLD_MODEL: the searches of docs/internals/simulator.md, one after the other. They need some gigabytes.
set -eu
model=$1
search() {
    echo "leasehold-model $*"
    "$model" "$@"
}
search --candidates 2 --horizon 14 --faults 1 --menu loss
search --candidates 2 --horizon 14 --faults 1 --menu late
search --candidates 2 --horizon 14 --faults 1 --menu twice
search --candidates 2 --horizon 12 --faults 1 --menu freeze
search --candidates 2 --horizon 12 --faults 1 --menu crash
search --candidates 2 --horizon 14 --faults 1 --menu resign
search --candidates 2 --horizon 14 --faults 1 --menu delete,shorten
# The operator may mend what he mistyped; an old record needs a new leader before it can be put back.
search --candidates 2 --horizon 14 --faults 1 --menu lengthen
search --candidates 2 --horizon 12 --faults 2 --menu resign,restore
search --candidates 2 --horizon 12 --faults 2 --menu crash,restore
search --candidates 2 --horizon 4 --faults 1 --menu deploy
search --candidates 2 --horizon 4 --faults 1 --menu deploy --authors
search --candidates 2 --horizon 4 --faults 1 --menu deploy --authors --outlive
search --candidates 2 --horizon 10 --faults 1 --menu clear --authors --outlive
search --candidates 2 --horizon 2 --faults 2 --menu clear,crash --authors --outlive
search --candidates 2 --horizon 2 --faults 2 --menu deploy,cut --authors
search --candidates 2 --horizon 2 --faults 2 --menu deploy,crash --authors --outlive
# Withdrawals: of an heir, of a term, by a local lock, and a note that is written under the leader's renewal.
search --outlive --evidence --authors --horizon 10 --faults 1 --menu cut
search --outlive --evidence --authors --horizon 10 --faults 1 --menu crash --local-lock
search --outlive --evidence --authors --horizon 8 --faults 2 --menu withdraw1,note1
search --outlive --evidence --authors --horizon 3 --faults 3 --menu withdraw1,note1,late1
search --outlive --evidence --authors --horizon 8 --faults 1 --menu withdraw --cut-off --candidates 3
# A candidate without --outlive, while the leader loses its heir and the server.
search --outlive --plain --authors --horizon 12 --faults 2 --menu name1,cut1
# Without a key file. Twenty ticks go past the end of the long lease of a leader that is its own heir.
search --alone --authors --cut-off --skew --horizon 20 --faults 0
search --alone --authors --cut-off --horizon 10 --faults 1 --menu delete
search --alone --authors --cut-off --evidence --horizon 10 --faults 1 --menu crash --local-lock
search --alone --authors --horizon 4 --faults 1 --menu deploy
search --no-key-file --authors --horizon 10 --faults 1 --menu clear
search --no-key-file --authors --horizon 4 --faults 2 --menu name1,cut1
# The lease for a slow server, and the way back to the usual one.
search --outlive --lengthen --authors --horizon 8 --faults 1 --menu cut
search --outlive --lengthen --authors --horizon 12 --faults 1 --menu loss
search --outlive --lengthen --authors --horizon 12 --faults 1 --menu late
search --outlive --lengthen --authors --horizon 11 --faults 1 --menu crash
# A leader that renews while its work stops. Fourteen ticks go past the limit of these renewals, and the end of their lease.
search --stopping --horizon 14 --faults 0
search --stopping --horizon 14 --faults 0 --outlive --authors
search --stopping --horizon 4 --faults 1 --menu late
search --stopping --horizon 4 --faults 1 --menu late --outlive --authors
# A lease is 8 ticks long, so that each of these goes past the end of one.
search --candidates 3 --horizon 12 --faults 0
search --candidates 3 --horizon 10 --faults 1 --menu loss
search --candidates 3 --horizon 9 --faults 1 --menu late
search --candidates 3 --horizon 10 --faults 1 --menu twice
search --candidates 3 --horizon 9 --faults 1 --menu freeze
search --candidates 3 --horizon 9 --faults 1 --menu crash
search --candidates 3 --horizon 9 --faults 1 --menu resign
# With a candidate that has not read the lock yet, more ticks need too many states.
search --candidates 3 --horizon 4 --faults 1 --menu delete
