/* How long the API server may be away: never longer than election_settings_outage_ns() says for sure. Traces show it, and a search over
 * many outages, in which requests fail in every way, finds no shorter one that ends a term. */
#include "fixture.h"

#define NEVER 1e9
#define LATENCY 0.002

/* ---- traces ---- */

/* Without jitter a pause is two seconds, or a quarter of the rest of the term. The longest harmless outage is 10 - 10/3 s, less half of
 * the patience. */
static void without_jitter(struct stage *s)
{
    s->e.settings.jitter_percent = 100;
    assert_seconds((double)election_settings_outage_ns(&s->e.settings) / 1e9, 5.556);
}

/* A line of a trace is a sentence. */
// clang-format off

/* The server rejects all requests from 3.334 to 9.9. */
static void a_rejected_leader_retries_until_its_deadline(void **state)
{
    LEADER("a");
    without_jitter(S);
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (6) { write_refused(); wakes_at(7); }
    AT (7) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (9) { write_refused(); wakes_at(9.25); }
    AT (9.25) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (9.9) { write_refused(); wakes_at(9.95); } /* no pause is shorter */
    AT (9.95) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (9.952) { acknowledged(11); still_leads(); leads_until(19.95); }
}

/* It is away from 3.334 to 8.9, and the last try before its return gets no answer. */
static void an_outage_a_little_longer_can_end_it(void **state)
{
    LEADER("a");
    without_jitter(S);
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (8.532) { write_refused(); wakes_at(8.899); }
    AT (8.899) { clock_ticks(); asks_write(ELECTION_RENEW, 10); assert_seconds((double)S->write.limit_ns / 1e9, 1.111); }
    AT (10.000) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); }
}

/* The load on a server that rejects requests stays low while there is time. */
static void a_leader_with_time_pauses_for_the_retry_period(void **state)
{
    LEADER("a");
    S->e.settings.jitter_percent = 100;
    S->e.settings.retry_period_ns = SECOND;
    AT (3.334) { clock_ticks(); write_refused(); wakes_at(4.334); }
    AT (4.334) { clock_ticks(); write_refused(); wakes_at(5.334); }
}

// clang-format on

/* ---- a search ---- */

enum way { NO_CONNECTION, RESET, NO_ANSWER, ERROR_5XX, ERROR_4XX, WAYS };

struct call {
    double ends_s; /* NEVER: none is under way */
    struct election_event event;
};

struct server {
    struct stage stage;
    struct record record;
    uint64_t version; /* 0: there is no lock */
    struct call read, write;
    double away_s, back_s;
    double rejects; /* while it is away, this share of the requests gets 429 or 503, and the others are served; 0: all fail, in every way */
    double slow_s;  /* if not 0: while it is away, it serves each request, but answers after this time */
    uint64_t random;
};

/* From 0 to 1. */
static double chance(struct server *v)
{
    v->random = v->random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (double)(v->random >> 11) / 9007199254740992.0;
}

/* The request fails during the outage, or at its end. Only one without an answer hangs for longer: the client has to give it up. */
static void fails(struct server *v, struct call *call, int64_t limit_ns)
{
    static const enum election_failure failures[WAYS] = {
        [NO_CONNECTION] = ELECTION_FAILURE_UNREACHABLE, [RESET] = ELECTION_FAILURE_UNREACHABLE, [NO_ANSWER] = ELECTION_FAILURE_TIMEOUT,
        [ERROR_5XX] = ELECTION_FAILURE_SERVER,          [ERROR_4XX] = ELECTION_FAILURE_REFUSED,
    };
    enum way way = (enum way)(chance(v) * (double)WAYS);
    double now_s = v->stage.now_s, limit_s = (double)limit_ns / 1e9;
    bool is_write = call == &v->write, is_surely_lost = way == NO_CONNECTION || way == ERROR_4XX;
    call->event = (struct election_event){ .kind = !is_write        ? ELECTION_READ_FAILED
                                                   : is_surely_lost ? ELECTION_WRITE_REFUSED
                                                                    : ELECTION_WRITE_UNKNOWN };
    call->event.failure = failures[way];
    if (way >= ERROR_5XX && chance(v) < 0.5)
        call->event.retry_after_ns = (int64_t)(chance(v) * 5e9);
    call->ends_s = now_s + (way == NO_ANSWER ? limit_s : way == NO_CONNECTION ? 0.0001 : chance(v) * limit_s);
    if (way != NO_ANSWER && call->ends_s > v->back_s)
        call->ends_s = v->back_s;
}

/* The server has too much to do, and says so at once. */
static void is_rejected(struct server *v, struct call *call)
{
    bool is_503 = chance(v) < 0.5;
    call->ends_s = v->stage.now_s + LATENCY;
    call->event = (struct election_event){ .kind = call == &v->read ? ELECTION_READ_FAILED
                                                   : is_503         ? ELECTION_WRITE_UNKNOWN
                                                                    : ELECTION_WRITE_REFUSED };
    call->event.failure = is_503 ? ELECTION_FAILURE_SERVER : ELECTION_FAILURE_REFUSED;
    call->event.retry_after_ns = SECOND;
}

/* Returns true when the request is not served. */
static bool goes_wrong(struct server *v, struct call *call, bool away, int64_t limit_ns)
{
    if (!away || (v->rejects > 0 && chance(v) >= v->rejects))
        return false;
    if (v->rejects > 0)
        is_rejected(v, call);
    else
        fails(v, call, limit_ns);
    return true;
}

static void serve_read(struct server *v, bool away)
{
    if (goes_wrong(v, &v->read, away, v->stage.u.read_limit_ns))
        return;
    v->read = (struct call){ .ends_s = v->stage.now_s + LATENCY, .event = { .kind = ELECTION_READ, .version = stage_version(v->version) } };
    v->read.event.record = v->record;
}

static void serve_write(struct server *v, bool away)
{
    const struct election_write *w = &v->stage.u.write;
    if (goes_wrong(v, &v->write, away, w->limit_ns))
        return;
    v->write = (struct call){ .ends_s = v->stage.now_s + LATENCY, .event = { .kind = ELECTION_WRITE_CONFLICT } };
    if (w->kind == ELECTION_WRITE_CREATE ? v->version != 0 : w->base.resource_version != v->version)
        return;
    v->record = w->record;
    v->version = v->version ? v->version + 1 : 10;
    v->write.event = (struct election_event){ .kind = ELECTION_WRITTEN, .version = stage_version(v->version) };
    v->write.event.record = v->record;
}

/* The answer comes late, or after the client has given the request up. */
static void delay(struct server *v, struct call *call, int64_t limit_ns)
{
    double limit_s = (double)limit_ns / 1e9;
    call->ends_s = v->stage.now_s + (v->slow_s < limit_s ? v->slow_s : limit_s);
    if (v->slow_s >= limit_s)
        call->event = (struct election_event){ .kind = call == &v->read ? ELECTION_READ_FAILED : ELECTION_WRITE_UNKNOWN,
                                               .failure = ELECTION_FAILURE_TIMEOUT };
}

static void serve(struct server *v)
{
    double now_s = v->stage.now_s;
    const struct election_update u = v->stage.u;
    bool away = now_s + LATENCY > v->away_s && now_s < v->back_s;
    if (u.give_up_write)
        v->write = (struct call){ now_s, { .kind = ELECTION_WRITE_UNKNOWN, .failure = ELECTION_FAILURE_TIMEOUT } };

    bool is_slow = away && v->slow_s > 0, writes = u.write.kind != ELECTION_WRITE_NONE;
    if (u.read)
        serve_read(v, away && !is_slow);
    if (writes)
        serve_write(v, away && !is_slow);
    if (is_slow && u.read)
        delay(v, &v->read, u.read_limit_ns);
    if (is_slow && writes)
        delay(v, &v->write, u.write.limit_ns);
}

/* Steps the election at the next deadline or answer. */
static void next_step(struct server *v)
{
    struct stage *s = &v->stage;
    struct call *call = v->read.ends_s < v->write.ends_s ? &v->read : &v->write;
    double deadline_s = (double)((election_deadline(&s->e) - SECOND + 999) / 1000) / 1e6;
    struct election_event event = { .kind = ELECTION_CLOCK };
    s->now_s = deadline_s;
    if (call->ends_s <= deadline_s) {
        s->now_s = call->ends_s;
        event = call->event;
        call->ends_s = NEVER;
    }
    stage_step(s, &event);
    serve(v);
}

static bool leads_throughout(const struct election_settings *settings, struct server v)
{
    v.read.ends_s = v.write.ends_s = NEVER;
    v.stage.raw_rate = 1;
    election_init(&v.stage.e, settings, ELECTION_ROLE_CANDIDATE, "a", 0xa11ce, v.random);
    stage_event(&v.stage, ELECTION_BEGIN);
    serve(&v);
    double term_s = (double)election_settings_term_ns(settings) / 1e9;
    while (v.stage.now_s < v.back_s + term_s && (v.stage.e.term.number == 0 || v.stage.e.state == ELECTION_LEADER))
        next_step(&v);
    return v.stage.e.state == ELECTION_LEADER;
}

static bool keeps_its_term(const struct election_settings *settings, double away_s, double back_s, double rejects, uint64_t seed)
{
    return leads_throughout(settings, (struct server){ .away_s = away_s, .back_s = back_s, .rejects = rejects, .random = seed });
}

/* Settings in seconds; 0: left open. */
struct row {
    double lease, deadline, interval, retry;
};

static const struct row rows[] = {
    { 15, 10, 0, 2 }, { 15, 10, 2, 2 }, { 5, 3.333, 0, 0.666 }, { 60, 40, 0, 2 }, { 15, 10, 5, 2 }, { 15, 10, 1, 0.5 }, { 30, 20, 0, 6 },
};

static struct election_settings settings_of(const struct row *row)
{
    struct election_settings s = election_settings_default();
    s.lease_duration_ns = (int64_t)(row->lease * 1e9);
    s.renew_deadline_ns = (int64_t)(row->deadline * 1e9);
    s.renew_interval_ns = (int64_t)(row->interval * 1e9);
    s.retry_period_ns = (int64_t)(row->retry * 1e9);
    election_settings_complete(&s);
    assert_int_equal(election_settings_check(&s, NULL), 0);
    return s;
}

static void search(const struct row *row)
{
    enum { OUTAGES = 20000 };
    struct election_settings s = settings_of(row);
    double harmless_s = (double)election_settings_outage_ns(&s) / 1e9, fatal_s = (double)election_settings_term_ns(&s) / 1e9;
    double interval_s = (double)s.renew_interval_ns / 1e9, shortest_s = NEVER;
    struct server dice = { .random = 1 };
    for (uint64_t i = 1; i <= OUTAGES; i++) {
        /* Half of them begin when a renewal is due, which is the worst moment. */
        double away_s = 5 * interval_s + (i % 2 ? interval_s * chance(&dice) : LATENCY);
        double lasts_s = harmless_s * 0.9 + (fatal_s - harmless_s * 0.9) * chance(&dice) * chance(&dice);
        if (lasts_s < shortest_s && !keeps_its_term(&s, away_s, away_s + lasts_s, 0, i))
            shortest_s = lasts_s;
        if (i % 20 == 0)
            assert_false(keeps_its_term(&s, away_s, away_s + fatal_s, 0, i));
    }
    /* After the outage, a read and a write need their time. */
    if (shortest_s < harmless_s - 2 * LATENCY || shortest_s > harmless_s + interval_s / 5)
        fail_msg("lease %g s: an outage of %.3f s ended a term, and the settings say %.3f s", row->lease, shortest_s, harmless_s);
}

static void no_shorter_outage_ends_a_term(void **)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        search(&rows[i]);
}

static void no_quicker_answers_end_a_term(void **)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct election_settings s = settings_of(&rows[i]);
        double slowest_s = (double)election_settings_slowest_answer_ns(&s) / 1e9;
        struct server v = { .away_s = 30, .back_s = 300, .random = 1, .slow_s = slowest_s - LATENCY };
        if (!leads_throughout(&s, v))
            fail_msg("row %zu: answers of %.3f s ended a term", i, v.slow_s);
        v.slow_s = (double)election_settings_term_ns(&s) / 2e9 + LATENCY;
        assert_false(leads_throughout(&s, v));
    }
}

static void some_settings_survive_no_outage(void **)
{
    struct election_settings s = election_settings_default();
    s.renew_interval_ns = 9960 * SECOND / 1000;
    election_settings_complete(&s);
    assert_int_equal(election_settings_check(&s, NULL), 0);
    assert_int_equal(election_settings_outage_ns(&s), 0);
}

/* Seven of ten requests are rejected for half a minute. */
static void an_overloaded_server_seldom_ends_a_term(void **)
{
    enum { LEADERS = 10000 };
    struct election_settings s = election_settings_default();
    int lost = 0;
    election_settings_complete(&s);
    for (uint64_t seed = 1; seed <= LEADERS; seed++)
        lost += !keeps_its_term(&s, 10, 40, 0.7, seed);
    print_message("%d of %d leaders lost their term\n", lost, LEADERS);
    assert_in_range(lost, 0, LEADERS * 3 / 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rejected_leader_retries_until_its_deadline),
        cmocka_unit_test(an_outage_a_little_longer_can_end_it),
        cmocka_unit_test(a_leader_with_time_pauses_for_the_retry_period),
        cmocka_unit_test(no_shorter_outage_ends_a_term),
        cmocka_unit_test(no_quicker_answers_end_a_term),
        cmocka_unit_test(some_settings_survive_no_outage),
        cmocka_unit_test(an_overloaded_server_seldom_ends_a_term),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
