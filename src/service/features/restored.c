/* Notices that fencing tokens go backwards. A token is a version of the lock, so no token is above the present version, unless the lock
 * comes from another cluster or etcd was restored.
 *
 * Here: the warning, and keeping its evidence in the lock, since the next term replaces the mark. Not here: the token of a term
 * (src/election). */
#include <stdio.h>

#include "service/group.h"
#include "service/lock.h"
#include "wire/handover.h"
#include "wire/highest_token.h"

struct restored {
    uint64_t token;   /* the highest that this group has seen; 0 once the lock keeps it, so that an operator can remove it there */
    uint64_t version; /* of the lock at the last look */
    bool warned;
};

static uint64_t higher(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t highest_seen(const leasehold_group *g)
{
    const struct election *e = &g->election;
    const struct restored *r = g->states[FEATURE_RESTORED];
    uint64_t own = election_has_work(e) ? election_token(e) : 0; /* the mark has it only from the first renewal on */
    return higher(r->token, higher(election_record(e)->mark.token, own));
}

static bool is_above_version(const leasehold_group *g, uint64_t token)
{
    uint64_t version = election_version(&g->election)->resource_version;
    return version > 0 && token > version;
}

static void warn(leasehold_group *g, uint64_t token)
{
    char text[MESSAGE_MAX];
    snprintf(text, sizeof text, HIGHEST_TOKEN_FINDING "; " HIGHEST_TOKEN_ADVICE, token, election_version(&g->election)->resource_version,
             g->lock_kind, g->lock_name, g->namespace_);
    /* For `status` and `resign`, a warning event means that the lock cannot be read. */
    if (election_role(&g->election) == ELECTION_ROLE_OBSERVER)
        service_log(g->service, LEASEHOLD_LOG_WARNING, "%s: %s", g->name, text);
    else
        lock_warn_group(g->lock, g, text);
}

/* Warns once for each time that tokens go backwards. A restored lock keeps its old version until it is written, even if the restore has
 * raised etcd's revision. So a version that has gone back proves nothing, but the next one does. */
static void restored_look(leasehold_group *g, const json_t *object)
{
    struct restored *r = g->states[FEATURE_RESTORED];
    if (!object)
        return;
    if (!record_version_equal(election_version(&g->election), &g->lock->received_version))
        return; /* the election has ignored this object */

    uint64_t seen = highest_seen(g), kept = highest_token_read(object);
    uint64_t token = higher(seen, kept), version = election_version(&g->election)->resource_version;
    bool goes_backwards = is_above_version(g, token) && (r->warned || version > r->version);
    if (goes_backwards && !r->warned)
        warn(g, token);
    *r = (struct restored){ .token = seen > kept ? seen : 0, .version = version, .warned = goes_backwards };
}

/* A request to hand over names its term by a token. One from before the restore would end terms that it was not meant for. */
static int clear_old_request(const leasehold_group *g, json_t *object)
{
    struct handover h;
    bool has_request = handover_read(g->lock->dialect, object, g->name, &h);
    if (!has_request || !is_above_version(g, h.token))
        return 0;
    return handover_put(g->lock->dialect, object, g->name, NULL);
}

/* Keeps the highest token in the object, if it is above the object's version. */
static int restored_put(const leasehold_group *g, json_t *object, const struct election_write *)
{
    uint64_t token = highest_seen(g);
    int error = is_above_version(g, token) ? highest_token_raise(object, token) : 0;
    return error < 0 ? error : clear_old_request(g, object);
}

const struct feature restored_feature = {
    .size = sizeof(struct restored),
    .after_record = restored_look,
    .before_write = restored_put,
};
