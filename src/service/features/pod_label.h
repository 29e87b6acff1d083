/* `--label-pod`: a label and a deletion cost (src/wire/notice.h) on the Pod of this candidate while it leads.
 *
 * Here: when they are sent, also after a failure, and how long a request may take. Not here: labels that an outage has left wrong
 * (label_repair.c). */
#ifndef LEASEHOLD_SERVICE_FEATURES_POD_LABEL_H
#define LEASEHOLD_SERVICE_FEATURES_POD_LABEL_H

#include "service/notice.h"
#include "wire/pod.h"

struct pod_label {
    struct notice notice;    /* for the label or the cost */
    char path[POD_PATH_MAX]; /* of the Pod */
    char key[SETTING_LABEL_MAX + 1], value[SETTING_LABEL_MAX + 1];
    bool wanted; /* the Pod should have the cost, and the label unless it is withheld */
    bool is_withheld;
    bool sends_label;       /* the newest request adds the label */
    bool is_shown;          /* so did the last successful one, of any group that shares the label */
    bool drains_with_label; /* see settings/traits.h */
    bool settled;           /* the newest request asks for the state in `wanted`, and has not failed */
    uint32_t failures;      /* in a row */
    struct timer timer;     /* for the next try */
    int64_t sent_ns;        /* the CLOCK_BOOTTIME of the newest request */
    int64_t took_ns;        /* how long the last request took that was not cancelled; 0: it was never sent */
};

/* Returns NULL if the group has no label, or has finished. */
struct pod_label *pod_label_of(const leasehold_group *g);

/* Sends the label or its removal, also if that was done before. */
void pod_label_want(struct pod_label *l, bool wanted);

/* Call this after a renewal. Warns if the renewal has overtaken a request for the label by NOTICE_LIMIT_NS. */
void pod_label_warn_if_slow(const struct pod_label *l);

/* The groups of --slots and --one-of share the label and the cost. */
bool pod_label_is_shared(const struct pod_label *l, const leasehold_group *with);

/* Returns a group that wants this label, or NULL. A removal that is retried for one group must not remove it for another. */
leasehold_group *pod_label_find_leading(const struct pod_label *l);

#endif
