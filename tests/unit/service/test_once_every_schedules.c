/* Random schedules and faults for `run --once-every`, in steps of one second. The decisions (service/features/once_every_rule.h) and the
 * note (wire/once_every.h) are the real ones. The election is reduced to its guarantee: a candidate acquires the lock when it is released,
 * or has not changed for a lease. A failure prints its seed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "service/features/once_every_rule.h"

enum {
    SEEDS = 1000,
    MACHINES = 3,
    TICKS_MAX = 128,
    STARTS_MAX = TICKS_MAX * (MACHINES + 1),
    STORMY_TICKS = 10,
    CALM_TICKS = 4,
    FORCED = -1
};
enum { LEASE = 15, DEADLINE = 10, RENEW = 3, USUAL_RELEASE = 4, OUTAGE_MAX = 40, EPOCH = 1000000 }; /* seconds */
#define US INT64_C(1000000)
#define NS INT64_C(1000000000)

enum state { WAITING, WORKING, RELEASING, GONE };

struct start {
    enum state state;
    int machine, at;
    int tick, runs_tick; /* for which it was started, and whose run it does; or FORCED */
    struct once_every t;
    int seen_version, free_at, renewed_at, until;
};

struct scheduled {
    int at, begun, completed, crashed;
    bool reported;
    bool merged;     /* out of step, it has repeated the run of the tick before */
    bool may_repeat; /* its job has ended, but the lease has expired before this could be recorded */
};

static struct world {
    unsigned seed;
    uint64_t random;
    int now, interval, machines, storm_until, calm_from;
    bool reruns, is_uneven;
    int clock[MACHINES], cut_until[MACHINES];
    int version;
    struct record record;
    struct once_every_note note;
    int once_every_count, start_count;
    struct scheduled ticks[TICKS_MAX];
    struct start starts[STARTS_MAX];
} w;

static unsigned ends[ONCE_EVERY_ENDS], repetitions;

static void must(bool holds, int tick, const char *otherwise)
{
    if (!holds)
        fail_msg("seed %u, second %d, tick %d: %s", w.seed, w.now, tick, otherwise);
}

static int below(int limit)
{
    w.random = w.random * UINT64_C(6364136223846793005) + 1;
    return (int)((w.random >> 33) % (unsigned)limit);
}

static bool strikes(int one_in)
{
    return w.now < w.storm_until && below(one_in) == 0;
}

static const struct start *start_of(const struct once_every_run *run)
{
    return &w.starts[run->nonce - 1];
}

static void report(int tick)
{
    if (tick != FORCED)
        w.ticks[tick].reported = true;
}

/* ---- the schedule ---- */

static void add_start(int tick, int machine, int at)
{
    struct start *s = &w.starts[w.start_count++];
    *s = (struct start){ .machine = machine, .at = at, .tick = tick, .runs_tick = tick, .seen_version = -1 };
    s->t = (struct once_every){ .own = { .start_us = (EPOCH + at + w.clock[machine]) * US + w.start_count,
                                         .nonce = (uint64_t)w.start_count,
                                         .result = ONCE_EVERY_RUNNING },
                                .interval_us = w.interval * US,
                                .reruns = w.reruns,
                                .forces = tick == FORCED,
                                .wake_ns = (at + w.interval / 2) * NS };
}

static void plan(unsigned seed)
{
    static const int intervals[] = { 6, 12, 20, 30, 60, 120 };
    w = (struct world){ .seed = seed, .random = seed * UINT64_C(0x9e3779b97f4a7c15) };
    w.interval = intervals[below(sizeof intervals / sizeof *intervals)];
    w.machines = 1 + below(MACHINES);
    w.reruns = below(2);
    w.is_uneven = below(4) == 0;
    w.storm_until = STORMY_TICKS * w.interval;
    w.calm_from = w.storm_until + OUTAGE_MAX + 2 * LEASE + 3 * w.interval;
    int spread = w.interval / 16 + 1;
    for (int m = 0; m < w.machines; m++)
        w.clock[m] = below(spread);

    for (int at = 0; at < w.calm_from + CALM_TICKS * w.interval;) {
        int tick = w.once_every_count++;
        w.ticks[tick].at = at;
        for (int m = 0; m < w.machines; m++)
            add_start(tick, m, at + below(spread));
        if (below(4) == 0)
            add_start(FORCED, 0, at + below(w.interval));
        bool is_short = w.is_uneven && at < w.storm_until && below(3) == 0;
        at += is_short ? w.interval * 2 / 5 : w.interval; /* as from minute 50 to minute 0, with a step of 25 */
    }
}

/* ---- one start ---- */

static void write_lock(struct start *s, enum election_purpose purpose)
{
    const struct once_every_note *note = once_every_write(&s->t, purpose, &w.note, &w.record);
    if (purpose != ELECTION_RENEW) {
        const struct dialect *d = dialect_find(w.seed % 2 ? "lease" : "configmap");
        json_t *object = json_object();
        assert_int_equal(once_every_note_put(d, object, "g", note), 0);
        once_every_note_read(d, object, "g", &w.note);
        json_decref(object);
    }
    w.record = (struct record){ .kind = purpose == ELECTION_RELEASE ? RECORD_EMPTIED : RECORD_HELD,
                                .renew_us = ++w.version,
                                .mark.nonce = s->t.own.nonce };
    s->renewed_at = w.now;
}

static void skip_job(struct start *s)
{
    const struct once_every *t = &s->t;
    s->state = GONE;
    ends[t->end]++;
    if (t->end != ONCE_EVERY_TAKEN)
        report(s->tick);
    else
        must(start_of(&t->reason)->tick == s->tick || start_of(&t->reason)->runs_tick == s->tick, s->tick,
             "a silent skip for another tick's run");
    if (t->end == ONCE_EVERY_TAKEN && w.record.kind != RECORD_HELD)
        must(start_of(&t->reason)->t.own.result == ONCE_EVERY_SUCCEEDED, s->tick, "a silent skip after a run without success");
    if (t->end == ONCE_EVERY_TAKEN && w.record.kind == RECORD_HELD && t->reason.result == ONCE_EVERY_RUNNING)
        must(start_of(&t->reason)->renewed_at >= s->at, s->tick, "a silent skip beside a run that had died before");
    if (t->end == ONCE_EVERY_UNSUCCESSFUL && w.reruns && !t->is_late)
        must(start_of(&t->reason)->t.own.result == ONCE_EVERY_FAILED, s->tick, "--rerun does not repeat a run that was cut off");
    must(t->end != ONCE_EVERY_IN_FUTURE, s->tick, "a good clock is blamed");
}

static void begin_job(struct start *s)
{
    struct once_every_run before = w.note.scheduled;
    write_lock(s, ELECTION_ACQUIRE);
    s->state = WORKING;
    s->until = w.now + 1 + (strikes(4) ? below(2 * w.interval) : below(w.interval / 6));
    if (s->t.replaced.result == ONCE_EVERY_RUNNING || s->t.replaced.result == ONCE_EVERY_LOST)
        report(start_of(&s->t.replaced)->runs_tick);
    if (s->tick == FORCED)
        return;

    if (w.reruns && llabs(before.start_us - s->t.own.start_us) < s->t.interval_us / 2)
        s->runs_tick = start_of(&before)->runs_tick;
    w.ticks[s->tick].merged |= s->runs_tick != s->tick;
    struct scheduled *k = &w.ticks[s->runs_tick];
    must(!before.start_us || start_of(&before)->runs_tick <= s->runs_tick, s->tick, "the job runs after that of a later tick");
    must(!k->begun || w.reruns, s->tick, "the job runs twice");
    must(!k->completed || k->may_repeat, s->tick, "--rerun repeats a complete job");
    repetitions += k->begun++ > 0;
}

static void wait_for_lock(struct start *s, bool is_connected)
{
    if (is_connected && s->seen_version != w.version) {
        s->seen_version = w.version;
        s->free_at = w.now + (w.record.kind == RECORD_HELD ? LEASE : 0);
        once_every_see(&s->t, &w.note, &w.record, false, (EPOCH + w.now + w.clock[s->machine]) * US);
    }
    bool is_free = is_connected && w.now >= s->free_at;
    if (is_free && s->t.watches && s->t.end == ONCE_EVERY_OPEN)
        once_every_expire(&s->t);
    if (w.now * NS >= s->t.wake_ns)
        once_every_wake(&s->t, s->seen_version < 0 ? 0 : (s->free_at + DEADLINE) * NS);

    if (s->t.end != ONCE_EVERY_OPEN)
        skip_job(s);
    else if (is_free)
        begin_job(s);
}

static void end_job(struct start *s, enum once_every_result result)
{
    bool keeps_trying = once_every_is_complete(result);
    s->t.own.result = result;
    s->state = RELEASING;
    s->until = w.now + (keeps_trying ? (int)(once_every_record_limit_ns(&s->t, LEASE * NS) / NS) : USUAL_RELEASE);
    if (result != ONCE_EVERY_SUCCEEDED)
        report(s->runs_tick);
    if (result != ONCE_EVERY_INTERRUPTED && s->tick != FORCED)
        w.ticks[s->runs_tick].completed++;
}

static void work(struct start *s, bool is_connected)
{
    if (w.now >= s->until)
        end_job(s, strikes(6) ? ONCE_EVERY_FAILED : ONCE_EVERY_SUCCEEDED);
    else if (w.now >= s->renewed_at + DEADLINE || strikes(2 * w.interval))
        end_job(s, ONCE_EVERY_INTERRUPTED);
    else if (is_connected && w.now >= s->renewed_at + RENEW)
        write_lock(s, ELECTION_RENEW);
}

static void release(struct start *s, bool is_connected)
{
    bool outlasts_lease = w.cut_until[s->machine] >= s->renewed_at + LEASE;
    if (!is_connected && s->tick != FORCED && outlasts_lease)
        w.ticks[s->runs_tick].may_repeat = true;
    if (is_connected && w.record.mark.nonce == s->t.own.nonce)
        write_lock(s, ELECTION_RELEASE);
    if (is_connected || w.now >= s->until)
        s->state = GONE;
}

static void crash(struct start *s)
{
    if (s->tick != FORCED) {
        w.ticks[s->tick].crashed += s->state == WAITING;
        w.ticks[s->runs_tick].may_repeat |= s->state == RELEASING;
    }
    s->state = GONE;
}

static void step(struct start *s)
{
    bool is_connected = w.now >= w.cut_until[s->machine];
    if (strikes(2 * w.interval))
        crash(s);
    else if (s->state == WAITING)
        wait_for_lock(s, is_connected);
    else if (s->state == WORKING)
        work(s, is_connected);
    if (s->state == RELEASING)
        release(s, is_connected);
}

/* ---- the world ---- */

static void cut_connections(void)
{
    int until = w.now + 1 + below(OUTAGE_MAX), one = below(2 * w.machines);
    for (int m = 0; m < w.machines; m++)
        if (m == one || one >= w.machines)
            w.cut_until[m] = until;
}

static void play(void)
{
    for (int first = 0; first < w.start_count; w.now++) {
        if (strikes(3 * w.interval))
            cut_connections();
        for (int i = first; i < w.start_count && w.starts[i].at <= w.now + w.interval; i++)
            if (w.starts[i].at <= w.now && w.starts[i].state != GONE)
                step(&w.starts[i]);
        while (first < w.start_count && w.starts[first].state == GONE)
            first++;
        must(w.now < 2 * w.calm_from, first, "a start never ends");
    }
}

static void judge(void)
{
    for (int tick = 0; tick < w.once_every_count; tick++) {
        const struct scheduled *k = &w.ticks[tick];
        bool has_run = k->completed || k->merged, can_report = k->crashed < w.machines;
        must(has_run || k->reported || !can_report, tick, "the job has not run, and no machine reports why");
        if (k->at >= w.calm_from)
            must(k->begun == 1 && k->completed == 1 && !k->reported, tick,
                 "long after the last fault, the job does not run once in silence");
    }
}

static void test_each_run_happens_once_or_is_reported(void **)
{
    int ticks = 0;
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        plan(seed);
        play();
        judge();
        ticks += w.once_every_count;
    }

    printf("%d schedules, %d ticks, %u repetitions\n", SEEDS, ticks, repetitions);
    assert_true(repetitions > 0);
    for (enum once_every_end end = ONCE_EVERY_TAKEN; end < ONCE_EVERY_ENDS; end++)
        assert_true(ends[end] > 0 || end == ONCE_EVERY_IN_FUTURE);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_each_run_happens_once_or_is_reported) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
