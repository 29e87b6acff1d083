/* `run --once-every`: who may acquire the lock for a tick (service/features/once_every.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/time_text.h"
#include "script.h"
#include "service/group.h"
#include "service/features/heirs.h"
#include "service/features/run.h"
#include "wire/heir.h"

#define HOUR_US INT64_C(3600000000)
#define START_US (1000 * HOUR_US) /* of our process */

static struct once_every tick;
static struct script *w;
static leasehold_group *g;

/* The lock as it was released, or held by b, after the last run began at `start_us`; valid until the next call. */
static const char *lock(unsigned version, int64_t start_us, bool held)
{
    static const char mark[] = ",\"leasehold.dev/term\":\"{\\\"holder\\\":\\\"b\\\",\\\"transitions\\\":0,"
                               "\\\"leaseDurationMs\\\":15000,\\\"released\\\":false,\\\"nonce\\\":\\\"000000000000005f\\\"}\"";
    static char text[1024];
    char start[TIME_TEXT_MICRO_SIZE];
    time_text_format(start_us, start);
    snprintf(text, sizeof text,
             "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"metadata\":{\"name\":\"g\",\"namespace\":\"default\",\"uid\":"
             "\"11111111-2222-3333-4444-555555555555\",\"resourceVersion\":\"%u\",\"annotations\":{\"leasehold.dev/tick\":\"{\\\"start\\\":"
             "\\\"%s\\\",\\\"nonce\\\":\\\"000000000000005f\\\"}\"%s}},\"spec\":{\"holderIdentity\":\"%s\",\"leaseDurationSeconds\":%d,"
             "\"renewTime\":"
             "\"2026-12-24T03:00:%02u.000000Z\"}}",
             version, start, held ? mark : "", held ? "b" : "", held ? 15 : 1, version);
    return text;
}

/* Returns the request for the lock. The watch follows it. */
static struct call *begin(bool reruns, const char *confirm_stop)
{
    w = script_open("confirm-stop", confirm_stop);
    tick = (struct once_every){ .own = { .start_us = START_US, .result = ONCE_EVERY_RUNNING }, .interval_us = HOUR_US, .reruns = reruns };
    w->now.wall_ns = START_US * 1000;
    service_attach_run(w->s, &tick, NULL);
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    return script_take(w, "GET", "/leases/g");
}

/* The same, and the server answers it. */
static void begin_with(bool reruns, const char *object)
{
    struct call *get = begin(reruns, "no");
    script_stream_open(w, script_take_watch(w, "watch="));
    script_answer(w, get, 200, object);
}

static void end(void)
{
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
}

static void test_starts_of_one_tick_are_less_than_half_the_interval_apart(void **)
{
    static const struct {
        int64_t last_us; /* relative to our start */
        enum once_every_end end;
    } cases[] = {
        { -24 * HOUR_US, ONCE_EVERY_OPEN },
        { -HOUR_US / 2, ONCE_EVERY_OPEN },
        { -HOUR_US / 2 + 1, ONCE_EVERY_OUT_OF_STEP },
        { -ONCE_EVERY_STEP_MAX_US - 1, ONCE_EVERY_OUT_OF_STEP },
        { -ONCE_EVERY_STEP_MAX_US, ONCE_EVERY_TAKEN },
        { 0, ONCE_EVERY_TAKEN },
        { HOUR_US / 2 - 1, ONCE_EVERY_OUT_OF_STEP },
        { HOUR_US / 2, ONCE_EVERY_IN_FUTURE },
        { 24 * HOUR_US, ONCE_EVERY_IN_FUTURE },
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        begin_with(false, lock(10, START_US + cases[i].last_us, false));
        assert_int_equal(tick.end, cases[i].end);
        if (cases[i].end == ONCE_EVERY_OPEN) {
            const struct call *put = script_take(w, "PUT", "/leases/g");
            assert_non_null(strstr(put->body, "{\\\"start\\\":\\\"1970-02-11T16:00:00.000000Z\\\","));
        }
        script_nothing(w);
        end();
    }
}

/* Another candidate was faster. The conflict shows its record, and our write never gets a second chance. */
static void test_a_lost_race_ends_the_tick(void **)
{
    begin_with(false, lock(10, START_US - HOUR_US, false));
    struct call *put = script_take(w, "PUT", "/leases/g");
    script_answer(w, put, 409, script_status(409, "Conflict", "the object has been modified"));
    script_answer(w, script_take(w, "GET", "/leases/g"), 200, lock(11, START_US + 5, false));
    assert_int_equal(tick.end, ONCE_EVERY_TAKEN);
    script_advance(w, 60000);
    script_nothing(w);
    end();
}

/* Our write was applied, but its answer was lost: the note in the lock is our own. */
static void test_our_own_note_is_no_other_run(void **)
{
    begin_with(false, lock(10, START_US - HOUR_US, false));
    struct call *put = script_take(w, "PUT", "/leases/g");
    const char *stored = script_stored(put, 11);
    script_fail(w, put, TRANSPORT_BROKEN, "reset");
    script_advance(w, 1000);
    script_answer(w, script_take(w, "GET", "/leases/g"), 200, stored);
    script_event(w, LEASEHOLD_EVENT_WARNING);
    script_event(w, LEASEHOLD_EVENT_STARTED_LEADING);
    assert_int_equal(tick.end, ONCE_EVERY_OPEN);
    end();
}

/* Another candidate has led and run the job while our work was stopping. Then nothing new arrives, and the lock is free. */
static void test_a_run_while_we_were_stopping_counts(void **)
{
    struct call *get = begin(false, "yes");
    struct call *watch = script_take_watch(w, "watch=");
    script_stream_open(w, watch);
    script_answer(w, get, 200, lock(10, START_US - HOUR_US, false));
    struct call *put = script_take(w, "PUT", "/leases/g");
    script_answer(w, put, 200, script_stored(put, 11));
    uint64_t term = leasehold_event_term(script_event(w, LEASEHOLD_EVENT_STARTED_LEADING));
    for (unsigned version = 12; version <= 13; version++) {
        char line[2048];
        snprintf(line, sizeof line, "{\"type\":\"MODIFIED\",\"object\":%s}", lock(version, START_US + 5, version == 12));
        script_stream(w, watch, line);
    }
    script_event(w, LEASEHOLD_EVENT_STOP_WORK);
    assert_int_equal(leasehold_group_work_stopped(g, term), 0);
    script_advance(w, 3000);
    for (size_t i = 0; i < w->count; i++) {
        struct call *c = &w->calls[i];
        assert_true(c == put || strcmp(c->method, "GET") == 0);
        if (c->waits && !strstr(c->path, "watch="))
            script_answer(w, c, 200, lock(13, START_US + 5, false));
    }
    assert_int_equal(tick.end, ONCE_EVERY_TAKEN);
    end();
}

/* The holder of this tick may be dead. Only with --rerun the candidate would replace it. */
static void test_the_holder_may_be_dead(void **)
{
    for (int reruns = 0; reruns < 2; reruns++) {
        begin_with(reruns, lock(10, START_US, true));
        assert_int_equal(tick.end, ONCE_EVERY_OPEN);
        assert_int_equal(election_is_held_back(&g->election), !reruns);
        script_nothing(w);
        end();
    }
}

/* Returns the write that waits for an answer, or NULL. */
static struct call *waiting_write(void)
{
    for (size_t i = 0; i < w->count; i++)
        if (w->calls[i].waits && strcmp(w->calls[i].method, "PUT") == 0)
            return &w->calls[i];
    return NULL;
}

/* The server is away for longer than the lease. Other candidates give the holder only a short head start when it is back. */
static void test_a_success_is_recorded_right_after_an_outage(void **)
{
    begin_with(true, lock(10, START_US - HOUR_US, false));
    struct call *put = script_take(w, "PUT", "/leases/g");
    script_answer(w, put, 200, script_stored(put, 11));
    once_every_job_ended(g, &tick, ONCE_EVERY_SUCCEEDED, 0, false);
    leasehold_group_close(g);
    for (int ms = 0; ms <= 20000; ms += 250) {
        script_advance(w, 250);
        put = waiting_write();
        assert_non_null(put);
        if (ms < 20000)
            script_fail(w, put, TRANSPORT_NOT_SENT, "connection refused");
    }
    assert_non_null(strstr(put->body, "succeeded"));
    assert_false(tick.recorded);
    script_answer(w, put, 200, script_stored(put, 12));
    assert_true(tick.recorded);
    end();
}

static void test_which_writes_have_our_note(void **)
{
    const struct record none = {};
    const struct once_every_note deleted = {},
                                 other = { .scheduled = { .start_us = START_US - 5, .nonce = 1, .result = ONCE_EVERY_INTERRUPTED } };
    struct once_every t = { .own = { .start_us = START_US, .nonce = 2, .result = ONCE_EVERY_RUNNING },
                            .interval_us = HOUR_US,
                            .reruns = true };
    const struct once_every_note ours = *once_every_write(&t, ELECTION_ACQUIRE, &other, &none);
    assert_int_equal(ours.scheduled.start_us, other.scheduled.start_us);
    assert_null(once_every_write(&t, ELECTION_RELEASE, &other, &none));
    assert_int_equal(once_every_write(&t, ELECTION_RENEW, &deleted, &none)->scheduled.nonce, 2);
    assert_int_equal(once_every_write(&t, ELECTION_RELEASE, &ours, &none)->scheduled.result, ONCE_EVERY_INTERRUPTED);
}

/* A stored note can lack the result. Then only the release shows that the job has ended. */
static void test_a_run_without_a_result_is_repeated_only_if_it_was_not_released(void **)
{
    const struct once_every_note stored = { .scheduled = { .start_us = START_US - 5, .nonce = 1, .result = ONCE_EVERY_UNKNOWN } };
    const struct record held = { .kind = RECORD_HELD, .renew_us = 1, .mark.nonce = 1 }, released = { .kind = RECORD_EMPTIED };
    struct once_every t = { .own = { .start_us = START_US, .nonce = 2, .result = ONCE_EVERY_RUNNING },
                            .interval_us = HOUR_US,
                            .reruns = true };

    once_every_see(&t, &stored, &held, false, START_US);
    assert_int_equal(t.end, ONCE_EVERY_OPEN);
    once_every_see(&t, &stored, &released, false, START_US);
    assert_int_equal(t.end, ONCE_EVERY_TAKEN);
}

/* ---- with --rerun and --outlive 1h ---- */

enum { UNLIMITED_S = 3692 }; /* the long lease of --outlive 1h */

static void begin_outliving(int interval_s, int64_t start_us, const char *object)
{
    w = script_open_with((const char *const[]){ "outlive", "1h", "outlive-key-file", "/unused/here", "confirm-stop", "no", NULL });
    tick = (struct once_every){ .own = { .start_us = start_us, .result = ONCE_EVERY_RUNNING },
                                .interval_us = interval_s * US_PER_S,
                                .reruns = true };
    w->now.wall_ns = start_us * 1000;
    service_attach_run(w->s, &tick, NULL);
    w->s->options->traits.long_lease_max_ns = once_every_long_lease_max_ns(&tick);
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct call *get = script_take(w, "GET", "/leases/g");
    script_stream_open(w, script_take_watch(w, "watch="));
    script_answer(w, get, 200, object);
}

static void hear_promise(void)
{
    char text[HEIR_MESSAGE_MAX];
    struct heir_message m = {
        .to = election_nonce(&g->election), .from = 0xb0b0000, .identity = "b", .is_able = true, .time = w->now, .echo = w->now
    };
    heirs_receive(w->s, "10.0.0.2:1", text, heir_write(&m, text));
    script_turn(w);
}

/* Leads beside a start that promises. Returns the lock after the first renewal. */
static const char *lead(int interval_s)
{
    static const char released[] =
        "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"metadata\":{\"name\":\"g\",\"namespace\":\"default\",\"uid\":"
        "\"11111111-2222-3333-4444-555555555555\",\"resourceVersion\":\"10\",\"annotations\":{\"leasehold.dev/term\":\"{\\\"holder\\\":"
        "\\\"b\\\",\\\"transitions\\\":0,\\\"leaseDurationMs\\\":15000,\\\"released\\\":true,\\\"nonce\\\":\\\"000000000000005f\\\"}\"}},"
        "\"spec\":{\"leaseDurationSeconds\":1}}";
    static char renewed[2048];
    begin_outliving(interval_s, START_US, released);
    struct call *put = script_take(w, "PUT", "/leases/g");
    script_answer(w, put, 200, script_stored(put, 11));
    hear_promise();
    script_advance(w, 3400);
    put = script_take(w, "PUT", "/leases/g");
    snprintf(renewed, sizeof renewed, "%s", script_stored(put, 12));
    script_answer(w, put, 200, renewed);
    assert_true(election_record_is_ours(&g->election));
    return renewed;
}

static int seconds_to_wait(void)
{
    return (int)((election_expires_at(&g->election).boot_ns - w->now.boot_ns) / NS_PER_S);
}

static void test_the_next_start_waits_for_at_most_half_the_interval(void **)
{
    static const struct {
        int interval_s, lease_s;
    } cases[] = { { 2, 15 }, { 69, 15 }, { 70, 35 }, { 301, 150 }, { 2 * UNLIMITED_S - 1, UNLIMITED_S - 1 }, { 86400, UNLIMITED_S } };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *left = lead(cases[i].interval_s);
        const struct record *r = election_record(&g->election);
        assert_int_equal(r->duration_ms, cases[i].lease_s * 1000);
        assert_int_equal(r->mark.duration_ms, r->duration_ms);
        assert_int_equal(r->mark.heir[0] != 0, cases[i].lease_s > 15);
        end();

        begin_outliving(cases[i].interval_s, START_US + cases[i].interval_s * US_PER_S, left);
        assert_int_equal(tick.end, ONCE_EVERY_OPEN);
        assert_int_equal(seconds_to_wait(), cases[i].lease_s);
        end();
    }
}

static void test_the_job_is_dead_before_its_shorter_lease_expires(void **)
{
    lead(120);
    const struct election *e = &g->election;
    int64_t expires_ns = election_renewed_at(e).boot_ns + 60 * NS_PER_S;
    while (w->now.boot_ns < expires_ns && election_is_leading(e, w->now)) { /* no request is answered */
        hear_promise();
        script_advance(w, 1000);
    }

    int64_t stop_ns = election_stop_at(e).boot_ns;
    assert_in_range(expires_ns - stop_ns, election_settings(e)->stop_timeout_ns + NS_PER_S, 10 * NS_PER_S);
    end();
}

/* Its leader has another interval. */
static void test_a_longer_lease_is_waited_for(void **)
{
    const char *left = lead(86400);
    end();
    for (int interval_s = 10; interval_s <= 1000; interval_s *= 10) {
        begin_outliving(interval_s, START_US + HOUR_US, left);
        assert_int_equal(seconds_to_wait(), UNLIMITED_S);
        end();
    }
}

/* The edit can hide the term of such a leader. */
static void test_the_limit_shortens_no_wait_after_an_edit(void **)
{
    const char *left = lead(300);
    end();
    for (int interval_s = 10; interval_s <= 1000; interval_s *= 10) {
        begin_outliving(interval_s, START_US + HOUR_US, left);
        struct election_event edit = { .kind = ELECTION_WATCHED,
                                       .record = { .kind = RECORD_EMPTIED },
                                       .version = *election_version(&g->election) };
        edit.version.resource_version += 5;
        group_step(g, &edit);
        assert_int_equal(seconds_to_wait(), UNLIMITED_S);
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_starts_of_one_tick_are_less_than_half_the_interval_apart),
        cmocka_unit_test(test_a_lost_race_ends_the_tick),
        cmocka_unit_test(test_our_own_note_is_no_other_run),
        cmocka_unit_test(test_a_run_while_we_were_stopping_counts),
        cmocka_unit_test(test_the_holder_may_be_dead),
        cmocka_unit_test(test_a_success_is_recorded_right_after_an_outage),
        cmocka_unit_test(test_which_writes_have_our_note),
        cmocka_unit_test(test_a_run_without_a_result_is_repeated_only_if_it_was_not_released),
        cmocka_unit_test(test_the_next_start_waits_for_at_most_half_the_interval),
        cmocka_unit_test(test_the_job_is_dead_before_its_shorter_lease_expires),
        cmocka_unit_test(test_a_longer_lease_is_waited_for),
        cmocka_unit_test(test_the_limit_shortens_no_wait_after_an_edit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
