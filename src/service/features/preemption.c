/* A standby with a higher priority takes over from the leader by a planned handover.
 *
 * Here: when it asks for that. Not here: the request and how the leader follows it (handover.h), and how long candidates with a lower
 * priority hold back when the lock is free (timing_delay()). */
#include "service/features/preemption.h"

#include <string.h>

#include "service/group.h"
#include "service/features/handover.h"
#include "service/features/relief.h"
#include "service/features/rollout.h"
#include "service/lock.h"
#include "wire/tries.h"

enum {
    /* A candidate must have been ready for this many usual leases, by default for 30 s. */
    READY_LEASES = 2,
    /* If a candidate takes over and its term ends within this many times that duration, its worker may be unable to run there. So the next
     * takeover waits as much longer: 4 minutes, and then 32. */
    LONGER = 8,
    TRIES_MAX = 2,
};

struct preemption {
    uint64_t token;               /* the leader's term that this candidate outranks; 0: none */
    int64_t since_ns;             /* since when this candidate has been ready, and the leader has renewed in time */
    int64_t renewed_ns, renew_us; /* when the leader's last renewal was received, and its timestamp */
    int tries; /* this candidate has asked the leader to hand over: what tries_put() writes when it acquires the lock; 0: it has not */
    /* This candidate has resigned. It leaves the next leader in peace until that one's term ends. */
    bool yields;
    uint64_t yields_to; /* the token of that term; 0: not known yet */
};

/* Returns how long a candidate must have been ready, after so many takeovers that ended soon. */
static int64_t ready_ns(const leasehold_group *g, int tries)
{
    int64_t ns = READY_LEASES * election_settings_usual_lease_ns(election_settings(&g->election));
    for (int i = 0; i < tries && i < TRIES_MAX; i++)
        ns *= LONGER;
    return ns;
}

/* Returns how many takeovers have ended soon. `record` is that of the leader which followed the last one. */
static int count_tries(const leasehold_group *g, const json_t *object, const struct record *record)
{
    struct tries tries;
    tries_read(g->lock->dialect, object, g->name, &tries);
    return (record->acquire_us - tries.acquire_us) * 1000 < ready_ns(g, tries.count) ? tries.count : 0;
}

static void log_tries(leasehold_group *g, int tries)
{
    char wait[SETTING_DURATION_MAX];
    setting_duration_text(ready_ns(g, tries), wait);
    service_log(g->service, LEASEHOLD_LOG_WARNING,
                "%s: the last takeover by priority did not last, so this candidate takes over again only after %s", g->name, wait);
}

/* Returns the token of the leader's term if this candidate should lead instead, else 0. */
static uint64_t outranked(leasehold_group *g, const struct record *r)
{
    struct preemption *o = g->states[FEATURE_PREEMPTION];
    bool leads = record_has_marked_holder(r);
    if (!leads || !r->mark.token || strcmp(r->holder, g->identity) == 0)
        return 0;
    if (o->yields && !o->yields_to)
        o->yields_to = r->mark.token;
    if (o->yields && o->yields_to == r->mark.token)
        return 0;
    o->yields = false;
    /* With a balancer, each member has its share of the groups, whatever its priority is. */
    bool is_lower = r->mark.priority < election_settings(&g->election)->priority;
    return is_lower && !g->service->balancer && handover_would_lead(g) ? r->mark.token : 0;
}

/* Returns true if the leader has missed a renewal since the last call. Its work may be frozen until the server answers again, and it needs
 * the lock for that. */
static bool has_missed_renewal(leasehold_group *g, const struct record *record, int64_t now_ns)
{
    struct preemption *o = g->states[FEATURE_PREEMPTION];
    const struct election_settings *s = election_settings(&g->election);
    bool missed = now_ns - o->renewed_ns > (s->renew_interval_ns + s->renew_deadline_ns) / 2;
    if (missed || record->renew_us != o->renew_us)
        o->renewed_ns = now_ns;
    o->renew_us = record->renew_us;
    return missed;
}

static void preemption_look(leasehold_group *g, json_t *object, const struct record *record)
{
    struct preemption *o = g->states[FEATURE_PREEMPTION];
    if (g->service->tick) /* a job cannot continue on another machine */
        return;
    if (election_state(&g->election) == ELECTION_LEADER)
        *o = (struct preemption){}; /* it leads again, so it owes no other leader peace */
    bool may_take_over = election_state(&g->election) == ELECTION_CANDIDATE && !g->awaits_program && rollout_allows_preemption(g);
    uint64_t token = may_take_over ? outranked(g, record) : 0;
    if (!relief_allows_preemption(g)) /* only now, since outranked() must see each term */
        token = 0;
    int64_t now_ns = service_now(g->service).boot_ns;
    if (has_missed_renewal(g, record, now_ns) || token != o->token)
        o->since_ns = now_ns;
    if (record->kind == RECORD_HELD)
        o->tries = 0;
    int tries = token ? count_tries(g, object, record) : 0;
    if (tries > 0 && token != o->token)
        log_tries(g, tries);
    o->token = token;
    if (token && now_ns - o->since_ns >= ready_ns(g, tries)) {
        o->tries = tries < TRIES_MAX ? tries + 1 : TRIES_MAX;
        handover_request(g, object, token, "this candidate has a higher priority than the leader");
    }
}

/* Notes in the object that this candidate has taken over. */
static int preemption_put(const leasehold_group *g, json_t *object, const struct election_write *write)
{
    const struct preemption *o = g->states[FEATURE_PREEMPTION];
    struct tries tries = { .count = o->tries, .acquire_us = write->record.acquire_us };
    return write->purpose == ELECTION_ACQUIRE && tries.count ? tries_put(g->lock->dialect, object, g->name, &tries) : 0;
}

/* An operator or a candidate with a higher priority has requested it, or the program, for example because --check keeps failing. */
static void yield(leasehold_group *g)
{
    struct preemption *o = g->states[FEATURE_PREEMPTION];
    *o = (struct preemption){ .yields = true };
}

void preemption_remember(const leasehold_group *g, struct run_memory *memory)
{
    const struct preemption *o = g->states[FEATURE_PREEMPTION];
    memory->yields = o->yields;
    memory->yields_to = o->yields_to;
}

void preemption_recall(leasehold_group *g, const struct run_memory *memory)
{
    struct preemption *o = g->states[FEATURE_PREEMPTION];
    *o = (struct preemption){ .yields = memory->yields, .yields_to = memory->yields_to };
}

const struct feature preemption_feature = {
    .size = sizeof(struct preemption),
    .on_record = preemption_look,
    .before_write = preemption_put,
    .before_resign = yield,
};
