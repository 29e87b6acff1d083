/* The lock objects that settings name for a group. docs/reference/camel.md explains why there can be several.
 *
 * Here: their names, and what their contents mean for the group. Not here: requests (service/features/other_locks.c). */
#ifndef LEASEHOLD_SETTINGS_LOCKS_H
#define LEASEHOLD_SETTINGS_LOCKS_H

#include "settings/options.h"
#include "wire/dialect.h"

enum lock_role {
    LOCK_NAMED = 0,      /* the lock that the settings name */
    LOCK_FORMER,         /* the lock that earlier releases take with the same settings */
    LOCK_CAMELS,         /* the Lease that a released Camel takes with the same file */
    LOCK_CAMELS_AT_HOME, /* the same in the client's own namespace: Camel 4.18 ignores the namespace in the file */
    LOCK_ROLES
};

struct lock_address {
    const struct dialect *dialect;
    char namespace_[SETTING_NAME_MAX + 1];
    char name[2 * (SETTING_NAME_MAX + 1)]; /* PREFIX-GROUP can be too long for a name */
};

/* Fills *ret. `namespace_` counts if the settings have none. Returns false if there is no such lock to look at: the former one is the named
 * one, or the settings are not those of a Camel. */
bool locks_find(const leasehold_options *o, enum lock_role role, const char *namespace_, const char *group, struct lock_address *ret);

/* Returns false and writes a message if the lock that the settings name cannot have this group. */
bool locks_group_is_good(const leasehold_options *o, const char *group, char message[MESSAGE_MAX]);

/* Replaces characters as Camel does in the name of a Lease (NativeLeaseResourceManager). */
void locks_normalize(char *name);

/* True if the settings put all groups on one Lease. */
bool locks_name_one_lease(const leasehold_options *o);

/* Notes in `found` that earlier releases have read `former` from the same file. `before` has the values that the file overrides. */
void locks_set_former(leasehold_options *found, const leasehold_options *former, const leasehold_options *before);

enum lock_use { LOCK_USE_UNKNOWN = 0, LOCK_FORBIDDEN, LOCK_UNUSED, LOCK_USED };

/* Judges the answer to a GET: whether this group has used the former lock, or Camel its Lease. `status` 0: no answer. */
enum lock_use locks_judge(enum lock_role role, const struct lock_address *a, const char *group, int status, const char *body, size_t size);

/* The named lock of one profile can be the former lock of another one. So the note "named" says that only candidates whose settings name
 * this lock have used it. It has the nonce of the last one, and no longer counts once an earlier release has written the lock.
 *
 * Call this when a record with `nonce` replaces `before`. Returns 0 or LEASEHOLD_ERR_MEMORY. */
int locks_put_named(const struct dialect *dialect, json_t *object, const char *group, const struct record *before, uint64_t nonce);

/* Messages for the log and for `doctor`. */
void locks_explain_use(enum lock_role role, const struct lock_address *a, const char *group, char ret[MESSAGE_MAX]);
void locks_explain_forbidden(const struct lock_address *camels, char ret[MESSAGE_MAX]);

#endif
