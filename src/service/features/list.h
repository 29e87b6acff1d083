/* The features of a group, in the order in which their hooks are called.
 *
 * How they combine:
 *  - other_locks delays the start of the election. While it refuses the group, no on_record is called for a read.
 *  - handover comes before preemption and heirs: if it makes the leader resign, they must see the new state.
 *  - preemption asks for a handover, but never for a job of once_every, nor with a balancer.
 *  - rollout asks for handovers, too. It comes after handover, whose wait it may replace, and before preemption, which it may forbid.
 *  - relief asks for handovers, too. It comes after pod_label, whose state it reads, and may forbid preemption. rollout may forbid it.
 *    Its delay at a free lock adds to that of --warm, in group_set_delay().
 *  - heirs promise nothing to a leader that is asked to hand over.
 *  - withdrawals comes before heirs, which must not choose a withdrawn seat. A group has both of them, or none.
 *  - restored clears a request to hand over that is older than the restore.
 *  - once_every has the last on_record, since it may close the election. A job has no relief.
 *  - label_repair comes after pod_label, whose state it reads. A group has both of them, or none.
 *  - Each before_write changes only its own keys. long_wait, pod_label and the features between it and relief only report, or end the
 * process.
 *
 * Options that need or exclude each other are in cli/options/flags_rules.c. */
#ifndef LEASEHOLD_SERVICE_FEATURES_LIST_H
#define LEASEHOLD_SERVICE_FEATURES_LIST_H

#include "service/feature.h"

enum {
    FEATURE_OTHER_LOCKS,       /* the lock of an earlier release, and Camel's */
    FEATURE_RESTORED,          /* fencing tokens that go backwards */
    FEATURE_HANDOVER,          /* resign, transfer */
    FEATURE_STOP_NOTE,         /* a leader says that its work is stopping */
    FEATURE_ROLLOUT,           /* --revision */
    FEATURE_PREEMPTION,        /* --priority */
    FEATURE_WITHDRAWALS,       /* --outlive */
    FEATURE_HEIRS,             /* --outlive */
    FEATURE_RECORD_AGE,        /* --outlive without a key file */
    FEATURE_LONG_WAIT,         /* a wait for the long lease of --outlive */
    FEATURE_ONCE_EVERY,        /* --once-every */
    FEATURE_POD_LABEL,         /* --label-pod */
    FEATURE_KUBERNETES_EVENTS, /* --kubernetes-events */
    FEATURE_LABEL_REPAIR,      /* --label-pod */
    FEATURE_REMINDER,          /* work that does not report its end */
    FEATURE_LATE_WORK,         /* exit-if-late */
    FEATURE_RELIEF,            /* a leader whose node is unready */
    FEATURES
};

extern const struct feature other_locks_feature, restored_feature, handover_feature, rollout_feature, preemption_feature,
    withdrawals_feature, heirs_feature, record_age_feature, long_wait_feature, once_every_feature, pod_label_feature,
    kubernetes_events_feature, label_repair_feature, reminder_feature, late_work_feature, relief_feature, stop_note_feature;

/* Features depend on groups, so the code of a group reads this list from leasehold_group.features. */
extern const struct feature *const feature_list[FEATURES];

#endif
