/* What the lives of a cluster count (test_lives.c). */
#ifndef LEASEHOLD_TESTS_UNIT_RUN_COUNTS_H
#define LEASEHOLD_TESTS_UNIT_RUN_COUNTS_H

enum count {
    /* What the lives contain. */
    ROLLOUTS = 0,
    ROLLOUTS_WITHIN_ROLLOUTS,
    ROLLBACKS,
    REINSTALLS,
    RETURNS_OF_BROKEN_VERSIONS,
    FAULTS_BEGUN,
    COMPLETED_ROLLOUTS,
    PASSED_TRIALS,
    FAILED_TRIALS,
    INTERRUPTIONS,
    CONTESTED_LOCKS,
    LABELS_OF_LOST_PODS,
    OUTDATED_CONTAINERS,

    /* Excuses. */
    EXCUSED_NEW_POD,
    EXCUSED_LATE_POD,
    EXCUSED_SKEW,
    EXCUSED_SPOILED_TRIAL,
    EXCUSED_SILENT_NODE,
    EXCUSED_MISSED_TRIAL,
    EXCUSED_HEIR,
    EXCUSED_LONG_LEASE,

    /* Broken promises. */
    AVAILABLE_WITHOUT_HEALTH,
    COMPLETE_WITHOUT_HEALTH,
    INTERRUPTS_AGAIN,
    OLD_VERSION_RETURNS,
    READY_WITHOUT_WORK,
    NO_LEADER,
    NO_SERVICE,
    ROLLOUT_IS_STUCK,
    WORKS_ON_OLD_FILES,
    COUNTS
};

extern const char *const count_names[COUNTS];

/* Returns how often so many lives may need an excuse. */
long excuse_bound(enum count excuse, unsigned lives);

#endif
