/* A feature adds something to the election of a group, such as handovers or a label on the leader's Pod. features/list.h lists all of them,
 * and says how they combine. The rest of the service knows a feature only by these hooks. */
#ifndef LEASEHOLD_SERVICE_FEATURE_H
#define LEASEHOLD_SERVICE_FEATURE_H

#include <jansson.h>
#include <leasehold/leasehold.h>

#include "base/message.h"
#include "election/election.h"

struct metrics_row;

/* Each hook may be NULL. It is called with the mutex held, and from `open` on only for the groups that use the feature. */
struct feature {
    /* Of its state in leasehold_group.states. That begins with zeros, and lives as long as the group. */
    size_t size;

    /* Before a candidate is opened. Returns 0, or LEASEHOLD_ERR_OPTION with a message. */
    int (*check)(const leasehold_options *o, const char *identity, char message[MESSAGE_MAX]);
    /* NULL: each group uses it. */
    bool (*is_used)(const leasehold_group *g, const leasehold_options *o);
    /* The group has joined its lock, on any thread. Returns 0 or LEASEHOLD_ERR_MEMORY. */
    int (*open)(leasehold_group *g, const leasehold_options *o);
    /* False delays the election and the later features. The feature must then line the group up when it is ready. */
    bool (*may_begin)(leasehold_group *g);
    void (*on_begin)(leasehold_group *g);

    /* An object was received, and the election gets its `record` next. The hook may step the election first. */
    void (*on_record)(leasehold_group *g, json_t *object, const struct record *record);
    /* The election has got it. `object` is NULL if the lock does not exist. */
    void (*after_record)(leasehold_group *g, const json_t *object);

    /* These two are called within group_step(), so they must not step the election. */
    void (*on_update)(leasehold_group *g, const struct election_update *u, int64_t now_ns);
    /* Adds to `object`, which already has the record of `write`. Returns 0 or LEASEHOLD_ERR_MEMORY. */
    int (*before_write)(const leasehold_group *g, json_t *object, const struct election_write *write);

    /* The program has said when the group may campaign again, on any thread. */
    void (*on_hold_off)(leasehold_group *g);
    /* The leader is about to resign, see group_resign(). */
    void (*before_resign)(leasehold_group *g);
    /* On any thread. */
    void (*fill_metrics)(const leasehold_group *g, struct metrics_row *row);

    /* The group finishes, or cannot be opened. This is the last hook. */
    void (*close)(leasehold_group *g);
};

#endif
