#include "cli/options/results.h"

#include <stddef.h>

const struct result results_for_cmd[] = {
    { "LEASEHOLD_GROUP", "run", "name of the group that this candidate leads; with --slots, GROUP-0, GROUP-1 and so on" },
    { "LEASEHOLD_IDENTITY", "run", "name of this candidate" },
    { "LEASEHOLD_NAMESPACE", "run", "namespace of the lock" },
    { "LEASEHOLD_FENCING_TOKEN", "run",
      "fencing token: a number that is larger in each new term; send it with each write, so that a store can reject an old leader" },
    { "LEASEHOLD_LOCK_UID", "run", "uid of the Lease or ConfigMap; it changes if the lock is deleted and created again" },
    { "LEASEHOLD_SLOT", "run", "with --slots: a number from 0 to N-1 that no other worker has at the same time" },
    { "LEASEHOLD_TURN_FD", "run",
      "with --warm: descriptor from which CMD reads one line when its term begins; the line has the fencing token, the end of the term "
      "(CLOCK_BOOTTIME in nanoseconds), and the group; CMD must first check that the descriptor is a pipe" },
    { "LEASEHOLD_TURN_VARIABLES_FD", "run", "with --warm: descriptor that `leasehold wait-turn` needs; keep it open" },
    { "LEASEHOLD_PREPARED_FD", "run",
      "with --warm: descriptor to which CMD writes a newline once it has loaded; CMD must first check that the descriptor is a pipe" },
    { "KUBECONFIG", "dev", "temporary kubeconfig for this server" },
    { "LEASEHOLD_DEV_URL", "dev", "URL of this server" },
    {},
};

const struct result results_for_check[] = {
    { "LEASEHOLD_GROUP", "run candidate sidecar", "name of the group" },
    { "LEASEHOLD_SLOT", "run", "with --slots: number of the slot" },
    { "LEASEHOLD_WORKER", "run", "`running`, or `stopped` after failed checks have stopped CMD" },
    { "LEASEHOLD_WORKER", "candidate sidecar", "always `running`" },
    {},
};

const struct result results_statuses[] = {
    { "that of CMD", "run", "CMD has ended by itself, or after Leasehold got TERM or INT" },
    { "that of CMD", "run", "--once-every has skipped CMD, which has failed in another start of this run" },
    { "that of CMD", "dev wait-turn", "CMD has ended" },
    { "0", "run", "a standby was stopped, or --once-every has skipped CMD because another start of this run has not failed" },
    { "0", "candidate sidecar watch", "the command was stopped by TERM or INT" },
    { "0", "dev", "without CMD: the server was stopped by TERM or INT" },
    { "0", "status", "GROUP has a leader; without GROUP: the locks were listed" },
    { "0", "wait", "the condition of --for is met" },
    { "0", "wait-turn", "without CMD: this candidate leads" },
    { "0", "resign transfer", "the leader has handed over; stdout has the next leader" },
    { "0", "release", "the lease was released, or the candidate no longer held it" },
    { "0", "doctor", "no check has failed; there may be warnings" },
    { "0", "inject preflight members install", "success" },
    { "0", "preflight", "with --live: no check has failed; there may be warnings" },
    { "1", "run", "CMD has failed its startup or liveness probe" },
    { "1", "candidate sidecar watch release install", "an error; stderr has the reason" },
    { "1", "members wait resign", "an error, or the time of --timeout is over" },
    { "1", "status", "an error, the time of --timeout is over, or `-o pod` has found no Pod" },
    { "1", "transfer", "an error, the time of --timeout is over, or the named candidate has not taken over" },
    { "1", "doctor", "a check has failed" },
    { "1", "inject preflight", "the input cannot be read, or the workload cannot be converted safely; no manifests are printed" },
    { "1", "inject", "with --live: no step is known to be safe, or the cluster cannot be read; no manifests are printed" },
    { "1", "preflight", "with --live: a check has failed" },
    { "2", NULL, "the command line or a setting is wrong" },
    { "3", "status resign transfer", "the group has no leader" },
    { "4", "status resign transfer release", "the lock does not exist" },
    { "5", "release", "not released: the candidate or its work still runs, or another candidate holds the lock" },
    { "6", "release", "not released: a process of the candidate may still run, or another client has changed the record" },
    { "75", "run",
      "with --once: leadership was lost; with --once-every: the job was interrupted or could not start in time, or another run had not "
      "ended" },
    { "125", "run dev", "Leasehold itself has failed; stderr has the reason" },
    { "126", "run dev wait-turn", "CMD is not executable" },
    { "127", "run dev wait-turn", "CMD was not found" },
    { "128+N", "run dev", "signal N has ended CMD" },
    { "128+N", "candidate sidecar", "a second signal, N, has ended the command before it released the lock" },
    { "128+N", "status members wait resign transfer", "signal N has ended the command" },
    {},
};
