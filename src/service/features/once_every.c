/* Connects the decisions of `leasehold run --once-every` (once_every_rule.h) to the election of a group. */
#include <string.h>

#include "base/time.h"
#include "service/features/run.h"
#include "service/group.h"
#include "service/lock.h"
#include "wire/stopping.h"

/* For a start that watches the run of its tick. */
struct watched_run {
    leasehold_group *group;
    struct timer expiry;
};

/* The tick is older than the election, so it learns only here who this candidate is. */
static struct once_every *once_every_of(const leasehold_group *g)
{
    struct once_every *t = g->service->tick;
    t->own.nonce = election_nonce(&g->election);
    memcpy(t->own.by, election_identity(&g->election), sizeof t->own.by);
    return t;
}

/* Leaves the election if this candidate need not run the job. */
static void once_every_look(leasehold_group *g, json_t *object, const struct record *record)
{
    struct once_every *t = once_every_of(g);
    bool job_runs = election_has_work(&g->election) && t->own.result == ONCE_EVERY_RUNNING;
    if (job_runs) /* after its work has ended, an election reads the lock again */
        return;

    struct once_every_note note;
    once_every_note_read(g->lock->dialect, object, g->name, &note);
    bool is_stopping = stopping_read(g->lock->dialect, object, g->name, record) != 0;
    once_every_see(t, &note, record, is_stopping, service_now(g->service).wall_ns / NS_PER_US);

    if (t->end != ONCE_EVERY_OPEN) {
        group_step(g, &(struct election_event){ .kind = ELECTION_CLOSE });
    } else if (t->watches && !g->never_leads) {
        g->never_leads = true;
        group_step(g, &(struct election_event){ .kind = ELECTION_RESIGN, .hold_off_ns = LEASEHOLD_NEVER });
    }
}

/* A silent watch proves nothing: this machine may be the one that is cut off. */
static void read_again(struct timer *timer)
{
    const struct watched_run *own = HEAP_OWNER(timer, struct watched_run, expiry);
    group_step(own->group, &(struct election_event){ .kind = ELECTION_WATCHED_GONE });
}

/* The watched run may survive an outage for most of its lease, so no shorter silence counts as its end. */
static void await_expiry(leasehold_group *g, const json_t *)
{
    struct once_every *t = g->service->tick;
    struct watched_run *own = g->states[FEATURE_ONCE_EVERY];
    int64_t expires_ns = election_expires_at(&g->election).boot_ns;
    if (!t->watches || t->end != ONCE_EVERY_OPEN)
        return;

    if (service_now(g->service).boot_ns >= expires_ns) {
        once_every_expire(t);
        group_step(g, &(struct election_event){ .kind = ELECTION_CLOSE });
        return;
    }
    own->group = g;
    own->expiry.fn = read_again;
    timers_set(&g->service->timers, &own->expiry, expires_ns);
}

static void cancel_timer(leasehold_group *g)
{
    struct watched_run *own = g->states[FEATURE_ONCE_EVERY];
    timers_set(&g->service->timers, &own->expiry, LEASEHOLD_NEVER);
}

static int once_every_put(const leasehold_group *g, json_t *object, const struct election_write *write)
{
    struct once_every *t = once_every_of(g);
    struct once_every_note note;
    once_every_note_read(g->lock->dialect, object, g->name, &note);
    const struct once_every_note *next = once_every_write(t, write->purpose, &note, election_record(&g->election));
    return next ? once_every_note_put(g->lock->dialect, object, g->name, next) : 0;
}

int64_t once_every_acquired_by_ns(const leasehold_group *g)
{
    const struct election *e = &g->election;
    int64_t free_ns = time_max(election_expires_at(e).boot_ns, election_acquire_at(e).boot_ns);
    return election_knows_lock(e) ? time_sum(free_ns, election_settings(e)->renew_deadline_ns) : 0;
}

void once_every_job_ended(leasehold_group *g, struct once_every *t, enum once_every_result result, int status, bool has_leftovers)
{
    t->own.result = result;
    t->own.status = status;
    if (once_every_is_complete(result)) {
        struct election_settings settings = *election_settings(&g->election);
        settings.release_limit_ns = once_every_record_limit_ns(t, settings.lease_duration_ns - settings.added_lease_ns);
        election_set_settings(&g->election, &settings);
    }
    if (has_leftovers)
        group_step(g, &(struct election_event){ .kind = ELECTION_RENEW_NOW });
}

static bool is_used(const leasehold_group *g, const leasehold_options *)
{
    return g->service->tick != NULL;
}

const struct feature once_every_feature = {
    .size = sizeof(struct watched_run),
    .is_used = is_used,
    .on_record = once_every_look,
    .after_record = await_expiry,
    .before_write = once_every_put,
    .close = cancel_timer,
};
