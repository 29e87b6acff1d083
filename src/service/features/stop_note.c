/* The leader renews its lease while its work stops. These renewals carry a note (wire/stopping.h), for `status`, `resign`, `transfer` and
 * the skipped starts of a job. Each other write removes it, so it also goes if its writer has died. */
#include "service/group.h"
#include "service/lock.h"
#include "wire/note.h"
#include "wire/stopping.h"

/* A leader with a longer renew interval renews once after this time. Otherwise `resign` could give up before it sees the note. */
constexpr int64_t LATEST_NS = 10 * NS_PER_S;

struct stop_note {
    leasehold_group *group;
    struct timer timer;
    uint64_t term;    /* the last one whose work was asked to stop */
    int64_t since_us; /* when it was first asked */
};

static bool is_stopping(const leasehold_group *g)
{
    return election_state(&g->election) == ELECTION_FINISHING || election_renews_stop(&g->election);
}

static void renew_early(struct timer *timer)
{
    const struct stop_note *own = HEAP_OWNER(timer, struct stop_note, timer);
    group_step(own->group, &(struct election_event){ .kind = ELECTION_RENEW_NOW });
}

static void cancel_timer(leasehold_group *g)
{
    struct stop_note *own = g->states[FEATURE_STOP_NOTE];
    timers_set(&g->service->timers, &own->timer, LEASEHOLD_NEVER);
}

static void follow_stop(leasehold_group *g, const struct election_update *u, int64_t now_ns)
{
    struct stop_note *own = g->states[FEATURE_STOP_NOTE];
    if (u->stopped_leading)
        cancel_timer(g);
    if (!u->stop_work || !is_stopping(g) || own->term == u->term)
        return;

    own->group = g;
    own->term = u->term;
    own->timer.fn = renew_early;
    own->since_us = service_now(g->service).wall_ns / NS_PER_US;
    if (election_settings(&g->election)->renew_interval_ns > LATEST_NS)
        timers_set(&g->service->timers, &own->timer, time_sum(now_ns, LATEST_NS));
}

static int put_note(const leasehold_group *g, json_t *object, const struct election_write *write)
{
    const struct stop_note *own = g->states[FEATURE_STOP_NOTE];
    const struct lock *lock = g->lock;
    if (!is_stopping(g))
        return note_put(lock->dialect, object, g->name, STOPPING_NOTE, NULL);

    /* A ConfigMap reserves no room for the note. If the server rejected the renewals as too large, the work would be killed. */
    if (lock->text_size >= DIALECT_ROOMY_SIZE)
        return 0;
    return stopping_put(lock->dialect, object, g->name, write->record.mark.token, own->since_us);
}

const struct feature stop_note_feature = {
    .size = sizeof(struct stop_note),
    .on_update = follow_stop,
    .before_write = put_note,
    .close = cancel_timer,
};
