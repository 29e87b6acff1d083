#include "counts.h"

const char *const count_names[COUNTS] = {
    [ROLLOUTS] = "rollouts",
    [ROLLOUTS_WITHIN_ROLLOUTS] = "rollouts within a rollout",
    [ROLLBACKS] = "rollbacks",
    [REINSTALLS] = "reinstalls",
    [RETURNS_OF_BROKEN_VERSIONS] = "rollbacks and reinstalls of a version that no longer works",
    [FAULTS_BEGUN] = "faults",
    [COMPLETED_ROLLOUTS] = "completed rollouts",
    [PASSED_TRIALS] = "passed trials",
    [FAILED_TRIALS] = "failed trials",
    [INTERRUPTIONS] = "interruptions by a broken version",
    [CONTESTED_LOCKS] = "terms that began beside a failed or superseded standby",
    [LABELS_OF_LOST_PODS] = "Pods that were lost or cut off with the label",
    [OUTDATED_CONTAINERS] = "containers whose files another worker has outdated",
    [EXCUSED_NEW_POD] = "excused: a new Pod gets another trial",
    [EXCUSED_LATE_POD] = "excused: so does a Pod that is set up after the trial has begun",
    [EXCUSED_SKEW] = "excused: clocks differ",
    [EXCUSED_SPOILED_TRIAL] = "excused: a fault has spoiled the trial, and the rollout waits for the operator",
    [EXCUSED_SILENT_NODE] = "excused: a Pod on trial becomes available, since its node cannot report",
    [EXCUSED_MISSED_TRIAL] = "excused: a superseded Pod has restarted, or has missed the trial of a rollback",
    [EXCUSED_HEIR] = "excused: with --outlive, a superseded heir follows a lost leader",
    [EXCUSED_LONG_LEASE] = "excused: with --outlive, no Pod goes last after the long lease",
    [AVAILABLE_WITHOUT_HEALTH] = "a Pod is available, but no worker of its version was healthy since its creation",
    [COMPLETE_WITHOUT_HEALTH] = "a rollout is complete, but no worker of it was healthy since it began",
    [INTERRUPTS_AGAIN] = "a broken version interrupts the working one too often",
    [OLD_VERSION_RETURNS] = "a superseded Pod leads, although the newer version has a standby",
    [READY_WITHOUT_WORK] = "a Ready Pod is shown as the leader, but does not work",
    [NO_LEADER] = "no Pod leads, although the server answers most requests",
    [NO_SERVICE] = "a working version could serve, but does not",
    [ROLLOUT_IS_STUCK] = "a good rollout does not complete",
    [WORKS_ON_OLD_FILES] = "a container works again, although another worker has been healthy since",
};

/* Twice the usual number, and a reserve for chance, which matters in few lives. */
long excuse_bound(enum count excuse, unsigned lives)
{
    enum { RESERVE = 10 };
    static const long usual_in_1000_lives[COUNTS] = {
        [EXCUSED_NEW_POD] = 50,     [EXCUSED_LATE_POD] = 40,    [EXCUSED_SKEW] = 65, [EXCUSED_SPOILED_TRIAL] = 70,
        [EXCUSED_SILENT_NODE] = 10, [EXCUSED_MISSED_TRIAL] = 2, [EXCUSED_HEIR] = 2,  [EXCUSED_LONG_LEASE] = 2,
    };
    return 2 * usual_in_1000_lives[excuse] * lives / 1000 + RESERVE;
}
