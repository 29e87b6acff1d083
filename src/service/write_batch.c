#include "service/write_batch.h"

#include <stdio.h>
#include <string.h>

#include "base/time.h"
#include "service/answer.h"
#include "service/group.h"
#include "service/lock.h"
#include "wire/status.h"

/* A renewal that is due within a quarter of the renew interval is sent together with another one. From then on they stay together. */
enum { SLACK_DIVISOR = 4 };

/* After the server has refused a write because of its contents: how long each rank is written separately, and how long a rank pauses if
 * even a single record of it was refused. Each try sends the whole object. The pause of leaders is short, since their terms would end. */
constexpr int64_t APART_NS = 60 * NS_PER_S;
static const int64_t refused_pause_ns[RANKS] = {
    [RANK_HOLDER] = 100 * INT64_C(1000000),
    [RANK_RETURNING] = INT64_C(1000000000),
    [RANK_NEWCOMER] = 5 * NS_PER_S,
};

/* ---- refusals ---- */

/* True if the server refused the contents of the new object: it is too large, or a policy forbids it. etcd reports its own size limit with
 * status 500. */
static bool is_about_contents(const struct transport_answer *answer)
{
    struct status status;
    if (answer->outcome != TRANSPORT_ANSWERED)
        return false;
    return answer->status == 413 || answer->status == 422 ||
           (answer->status == 500 && status_parse(answer->body, answer->body_size, &status) == 0 &&
            strstr(status.message, "request is too large"));
}

static void say_full(const struct lock *lock, const struct transport_answer *answer, char message[MESSAGE_MAX])
{
    struct status status;
    bool too_large =
        answer->status != 422 || (status_parse(answer->body, answer->body_size, &status) == 0 && strstr(status.message, "Too long"));
    if (too_large)
        snprintf(
            message, MESSAGE_MAX,
            "%s %.80s/%.80s is full: new groups get no leader, the others keep theirs; move groups to other objects (option lock-name)",
            lock->dialect->kind, lock->namespace_, lock->name);
}

/* Finds out which records the server accepts: after a refusal it allows only one rank in a write, then half of that rank, and so on. Unless
 * a single record was refused, the groups try again at once: nothing was applied, and another group's record may be the reason. */
static void narrow(struct lock *lock, const struct transport_answer *answer, struct verdict *v)
{
    struct write_batch *x = &lock->write_batch;
    int64_t now_ns = service_now(lock->service).boot_ns;
    unsigned write_batch = 0, rank = 0;
    for (unsigned i = 0; i < RANKS; i++) {
        if (x->sent[i] > 0) {
            write_batch++;
            rank = i;
        }
    }
    x->apart_until_ns = now_ns + APART_NS;
    if (write_batch == 1 && x->sent[rank] == 1) {
        x->limits[rank].not_before_ns = now_ns + refused_pause_ns[rank];
        if (rank != RANK_HOLDER)
            say_full(lock, answer, v->message);
        return;
    }
    if (write_batch == 1)
        x->limits[rank].most = x->sent[rank] / 2;
    if (v->kind == ELECTION_WRITE_REFUSED)
        v->failure = ELECTION_FAILURE_TIMEOUT; /* the kind of failure after which there is no pause */
    v->retry_after_ns = 0;
    v->message[0] = '\0';
}

static void widen(struct write_batch *x)
{
    for (int i = 0; i < RANKS; i++) {
        struct rank_limit *limit = &x->limits[i];
        if (x->sent[i] > 0 && limit->most > 0)
            limit->most = limit->most < SERVICE_GROUPS_MAX ? limit->most * 2 : 0;
    }
}

void write_batch_learn(struct lock *lock, const struct transport_answer *answer, struct verdict *v)
{
    if (is_about_contents(answer))
        narrow(lock, answer, v);
    else if (v->kind == ELECTION_WRITTEN)
        widen(&lock->write_batch);
}

/* ---- turns ---- */

static void step_turn(leasehold_group *g)
{
    int64_t slack_ns = election_settings(&g->election)->renew_interval_ns / SLACK_DIVISOR;
    group_step(g, &(struct election_event){ .kind = ELECTION_WRITE_ALLOWED, .slack_ns = slack_ns });
}

static unsigned count_waiting(const struct lock *lock, enum rank rank)
{
    unsigned count = 0;
    for (const leasehold_group *g = lock->groups; g; g = g->next_in_lock)
        count += election_awaits_turn(&g->election) && demand_rank(g) == rank;
    return count;
}

/* Gives the turn to as many waiting groups of this rank as its limit allows. It starts at a random one, so that no group always waits
 * behind a group that is refused. */
static void step_some(struct lock *lock, enum rank rank)
{
    unsigned most = lock->write_batch.limits[rank].most, waiting = count_waiting(lock, rank);
    unsigned skipped = waiting > most ? (unsigned)(service_random(lock->service) % waiting) : 0;
    for (int round = 0; round < 2; round++) {
        for (leasehold_group *g = lock->groups; g && lock->demand.write.records[rank] < most; g = g->next_in_lock) {
            if (!election_awaits_turn(&g->election) || demand_rank(g) != rank)
                continue;
            if (round == 0 && skipped > 0)
                skipped--;
            else
                step_turn(g);
        }
    }
}

static void on_timer(struct timer *timer)
{
    struct lock *lock = HEAP_OWNER(timer, struct lock, write_batch.timer);
    lock->demand.turn = true;
    lock_ask(lock);
}

/* Gives the turn to one rank only: the first one that has something to write and is not in a pause. */
static void step_apart(struct lock *lock, int64_t now_ns)
{
    struct write_batch *x = &lock->write_batch;
    int64_t again_ns = LEASEHOLD_NEVER;
    for (unsigned i = 0; i < RANKS; i++) {
        enum rank rank = (enum rank)i;
        const struct rank_limit *limit = &x->limits[rank];
        if (count_waiting(lock, rank) == 0)
            continue;
        if (limit->not_before_ns > now_ns) {
            again_ns = limit->not_before_ns < again_ns ? limit->not_before_ns : again_ns;
            if (rank == RANK_HOLDER)
                break; /* no other write may delay the next try of the leaders */
            continue;
        }
        bool first = !lock_has_pending(lock, PENDING_WRITE);
        if (first && limit->most > 0)
            step_some(lock, rank);
        for (leasehold_group *g = lock->groups; g && first && limit->most == 0; g = g->next_in_lock)
            if (demand_rank(g) == rank)
                step_turn(g);
        lock->demand.turn = lock->demand.turn || count_waiting(lock, rank) > 0;
    }
    x->timer.fn = on_timer;
    timers_set(&lock->service->timers, &x->timer, again_ns);
}

void write_batch_give_turn(struct lock *lock)
{
    struct write_batch *x = &lock->write_batch;
    int64_t now_ns = x->apart_until_ns ? service_now(lock->service).boot_ns : 0;
    if (now_ns < x->apart_until_ns) {
        step_apart(lock, now_ns);
        return;
    }
    x->apart_until_ns = 0;
    memset(x->limits, 0, sizeof x->limits);
    for (leasehold_group *g = lock->groups; g; g = g->next_in_lock)
        step_turn(g);
}
