/* One process: the clock that it reads, a step of its election, and what the process does after the step. */
#include "model/state.h"

#include <string.h>

#include "base/bug.h"

enum { TICK_MS = 500, SKEW_PERCENT = 20 };
static const int64_t ms_ns = 1000000, begin_ns = INT64_C(1000000000000);
/* The state of the election's random numbers. 0 makes every random delay the shortest, since xorshift never leaves 0. Any other value
 * means the longest delay, since delays are shorter than a tick. */
static const uint64_t longest = 0x9e3779b97f4a7c15;

int64_t model_clock(const struct model_settings *set, const struct model_state *s, int who)
{
    int64_t percent = 100;
    if (set->skew)
        percent = who == 0 ? 100 - SKEW_PERCENT : 100 + SKEW_PERCENT;
    return begin_ns + (int64_t)s->tick * TICK_MS * ms_ns / 100 * percent;
}

bool model_is_plain(const struct model_settings *set, int who)
{
    return set->plain && who == set->candidates - 1;
}

void model_work_end(struct model_work *work)
{
    if (!work->running)
        return;
    work->running = false;
    work->must_report = true;
}

static void tell_work(struct model_process *p, int64_t now, const struct election_update *u)
{
    if (u->stop_work) {
        p->work.stopping = true;
        if (u->kill_at.boot_ns < p->work.kill_ns)
            p->work.kill_ns = u->kill_at.boot_ns;
        if (u->must_kill)
            model_work_end(&p->work);
    }
    if (u->started_leading) {
        if (p->work.running)
            p->old = p->work;
        p->work = (struct model_work){ .term = u->term, .kill_ns = u->kill_at.boot_ns, .locks = p->locks };
        /* The child reads the clock before it executes the work. */
        p->work.running = now < p->work.kill_ns;
        p->work.must_report = !p->work.running;
    }
    if (u->extended && p->work.running && p->work.term == u->term)
        p->work.kill_ns = u->kill_at.boot_ns;
}

/* If the server is slow, the election lets its requests take long. Unless that is searched as well (set->slow), a request is answered
 * within a tick, or lost. */
static int64_t limit(const struct model_settings *set, int64_t limit_ns)
{
    int64_t soon_ns = election_settings_patience_ns(&set->election);
    return set->slow || limit_ns < soon_ns ? limit_ns : soon_ns;
}

bool model_step(const struct model_settings *set, struct model_state *s, int who, const struct election_event *event, bool shortest)
{
    struct model_process *p = &s->process[who];
    struct election_update u;
    int64_t now = model_clock(set, s, who);
    uint64_t random = shortest ? 0 : longest;
    p->e.random = random;
    /* The wall clock stands still. It is only written into records, and stamps must grow even then. */
    election_step(&p->e, (leasehold_time){ now, now, ms_ns }, event, &u);
    p->e.requests.lost_race = false; /* it only adds a random delay, which would multiply the states */
    BUG_UNLESS(!election_check(&p->e, (leasehold_time){ now, now, ms_ns }));
    bool random_used = p->e.random != random;
    p->e.random = longest;
    if (!set->slow &&
        p->e.requests.writing) /* requests are short then, see limit(), and no read has to check whether the write was applied */
        p->e.requests.writing = ELECTION_WRITE_CHECKED;
    tell_work(p, now, &u);
    s->promised = u.promised;
    if (set->evidence)
        withdrawals_add(&s->withdrawn, &s->record, u.withdrawn);
    p->resets = p->resets || (set->slow && u.give_up_write && p->write.stage != MODEL_NONE);
    struct testimony knew = witness_testify(&p->witness, s->tick * MODEL_TICK_NS);
    if (u.read)
        p->read = (struct model_request){ .stage = MODEL_SENT, .knew = knew, .give_up_ns = now + limit(set, u.read_limit_ns) };
    if (u.write.kind != ELECTION_WRITE_NONE) {
        p->witness.wrote_at = knew.decided_at;
        p->write =
            (struct model_request){ .stage = MODEL_SENT, .knew = knew, .give_up_ns = now + limit(set, u.write.limit_ns), .write = u.write };
    }
    return random_used;
}

static bool lock_is_held(const struct model_process *p)
{
    return (p->work.running && p->work.locks) || (p->old.running && p->old.locks);
}

/* Keeps the file of the local lock as src/io/local_lock.c does. */
static void claim(struct model_process *p)
{
    election_inherit(&p->e, p->named, ELECTION_PREDECESSORS_MAX);
    memmove(p->named + 1, p->named, sizeof p->named - sizeof *p->named);
    p->named[0] = p->e.nonce;
    p->locks = true;
}

void model_process_begin(const struct model_settings *set, struct model_state *s, int who)
{
    struct model_process *p = &s->process[who], before = *p;
    char name[2] = { (char)('a' + (set->same_identity && who == 1 ? 0 : who)), '\0' };
    memset(p, 0, sizeof *p);
    p->alive = true;
    p->old = before.work.running ? before.work : before.old;
    memcpy(p->named, before.named, sizeof p->named);
    struct election_settings settings = set->election;
    if (set->mixed && who == set->candidates - 1)
        settings.lease_duration_ns = settings.judged_lease_ns = 2 * settings.lease_duration_ns;
    if (model_is_plain(set, who))
        settings.outlive_ns = 0;
    election_init(&p->e, &settings, ELECTION_ROLE_CANDIDATE, name, ++s->nonces << 16, longest);
    p->e.requests.was_late = set->lengthen;
    p->witness = (struct witness){ .nonce = p->e.nonce,
                                   .lease_ns = settings.lease_duration_ns,
                                   .rate_error_ppm = settings.rate_error_ppm,
                                   .outlives = settings.outlive_ns > 0,
                                   .without_key_file = settings.without_key_file };
    if (set->local_lock && !lock_is_held(&before))
        claim(p);
    model_step(set, s, who, &(struct election_event){ .kind = ELECTION_BEGIN }, false);
}
