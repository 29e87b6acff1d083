/* When a candidate reports a wait for the long lease (service/features/long_wait.h), and which waits its other warnings name.
 * tests/e2e/cli_long_wait.py runs the command. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "election/declared.h"
#include "script.h"
#include "service/features/heirs.h"
#include "service/group.h"
#include "service/metrics.h"
#include "wire/dialect.h"
#include "wire/heir.h"

enum { LEADER = 0xa0000, HEIR = 0xb0000, PLAIN_LEADER = 0xc0000, SHORT_MS = 15000, LONG_MS = 3600000 };

static struct script *w;
static leasehold_group *g;
static struct call *watch;
static int lines;
static char logged[8192];

static void count(void *, int, const char *line)
{
    lines += strstr(line, "waiting for the long lease") != NULL;
    size_t used = strlen(logged);
    snprintf(logged + used, sizeof logged - used, "%s\n", line);
}

static void expect_logged(const char *part)
{
    if (!strstr(logged, part))
        fail_msg("no `%s` in: %s", part, logged);
}

static void begin(const char *outlive)
{
    w = script_open_with((const char *const[]){ "outlive", outlive, "outlive-key-file", "/unused/here", NULL });
    leasehold_options_set_log(w->s->options, count, NULL);
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    lines = 0;
    logged[0] = '\0';
}

static int end(void **)
{
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
    return 0;
}

/* The candidate receives a renewal, and then nothing for some seconds. Without an heir, it is of a leader without --outlive. */
static void show(unsigned version, uint64_t heir, int seconds)
{
    struct record r = { .kind = RECORD_HELD, .holder = "a", .duration_ms = heir ? LONG_MS : SHORT_MS, .renew_us = version };
    r.mark = (struct record_mark){ .present = true, .names_holder = true, .duration_ms = r.duration_ms, .heir = { heir } };
    r.mark.nonce = heir ? LEADER : PLAIN_LEADER;
    r.mark.heir_lease_ms = heir ? SHORT_MS : 0;
    struct record_version v = { .uid = "u", .resource_version = version, .author = RECORD_BY_LEASEHOLD };
    group_step(g, &(struct election_event){ .kind = ELECTION_WATCHED, .record = r, .version = v });
    script_advance(w, seconds * 1000);
}

static int64_t seconds_left(void)
{
    struct metrics_row row = {};
    group_fill_metrics(g, &row);
    return row.long_wait_end_s ? row.long_wait_end_s - w->now.wall_ns / NS_PER_S : 0;
}

static void a_silence_is_reported_once_after_the_time_of_the_heirs(void **)
{
    begin("1h");
    show(1, HEIR, 3);
    show(2, HEIR, 19);
    assert_int_equal(lines + seconds_left(), 0);
    script_advance(w, 81000);
    assert_int_equal(lines, 1);
    assert_int_equal(seconds_left(), 3500);
    show(3, HEIR, 1);
    assert_int_equal(seconds_left(), 0);
}

static void a_new_candidate_reports_a_silence_after_three_renew_intervals(void **)
{
    begin("1h");
    show(1, HEIR, 9);
    assert_int_equal(lines + seconds_left(), 0);
    script_advance(w, 1000);
    assert_int_equal(lines, 1);
    assert_int_equal(seconds_left(), 0); /* the heirs may still take over */
    expect_logged("(59m50s), since the last leader may work without the API server; if it is dead, run `leasehold release g");
}

static void a_withdrawal_ends_the_report(void **)
{
    begin("1h");
    show(1, HEIR, 30);
    group_step(g, &(struct election_event){ .kind = ELECTION_WITHDRAWN, .withdrawals = { .ids = { HEIR } } });
    assert_int_equal(seconds_left(), 0);
}

static void an_edit_of_the_holder_is_reported_again(void **)
{
    begin("1h");
    show(1, HEIR, 30);
    struct election_event edit = { .kind = ELECTION_WATCHED,
                                   .record = *election_record(&g->election),
                                   .version = *election_version(&g->election) };
    edit.record.mark.names_holder = false;
    edit.version.resource_version++;
    group_step(g, &edit);
    script_advance(w, 30000);
    assert_int_equal(lines, 2);
}

static void an_heir_reports_nothing(void **)
{
    begin("1h");
    show(1, election_nonce(&g->election), 30);
    assert_int_equal(lines + seconds_left(), 0);
}

/* After a deletion, the renewals of another leader do not end the long wait for the first one. But they show that the group has a worker.
 */
static void a_leader_that_renews_without_heirs_is_not_reported(void **)
{
    begin("0s");
    show(1, HEIR, 3);
    script_answer(w, script_take(w, "GET", "/leases/g"), 404, script_absent);
    for (unsigned version = 2; version < 20; version++)
        show(version, 0, 3);
    assert_true(election_expires_at(&g->election).boot_ns > w->now.boot_ns + LONG_MS / 2 * NS_PER_MS);
    assert_int_equal(lines + seconds_left(), 0);
}

static void an_outage_is_not_reported(void **)
{
    begin("1h");
    show(1, HEIR, 1);
    script_answer(w, script_take(w, "GET", "/leases/g"), 500, "");
    script_advance(w, 30000);
    assert_int_equal(lines + seconds_left(), 0);
}

static void answer_read(struct call *get, const struct record *r, unsigned version)
{
    json_t *object = json_loads(script_lease("a", version, 15), 0, NULL);
    assert_int_equal(dialect_lease.put(object, "g", r, "a"), 0);
    char *text = json_dumps(object, 0);
    script_answer(w, get, 200, text);
    free(text);
    json_decref(object);
}

/* Finds a released lock. Returns the write that acquires it. */
static struct call *campaign(void)
{
    begin("1h");
    struct call *get = script_take(w, "GET", "/leases/g");
    watch = script_take_watch(w, "watch=");
    script_stream_open(w, watch);

    struct record held = { .kind = RECORD_HELD, .holder = "a" }, released;
    record_released(&released, &held, 1, LEADER, SHORT_MS, 0);
    answer_read(get, &released, 10);
    return script_take(w, "PUT", "/leases/g");
}

static void a_silence_is_reported_although_a_write_was_once_refused(void **)
{
    struct call *put = campaign();
    script_answer(w, put, 429, "");
    show(11, HEIR, 0);
    struct record held = *election_record(&g->election);

    for (int seconds = 0; seconds < 30; seconds++) {
        script_stream(w, watch, "\n"); /* a silent watch would cause a read */
        script_advance(w, 1000);
        if (w->taken < w->count)
            answer_read(script_take(w, "GET", "/leases/g"), &held, 11);
    }
    assert_int_equal(lines, 1);
    assert_true(seconds_left() > 0);
}

static void lead(void)
{
    struct call *put = campaign();
    script_answer(w, put, 200, script_stored(put, 11));
    script_event(w, LEASEHOLD_EVENT_STARTED_LEADING);
}

/* Returns the renewal that names it. */
static struct call *find_heir(void)
{
    char text[HEIR_MESSAGE_MAX];
    struct heir_message m = {
        .to = election_nonce(&g->election), .from = HEIR, .identity = "b", .is_able = true, .time = { 1, 1, 0 }, .echo = w->now
    };
    heirs_receive(w->s, "10.0.0.2:1", text, heir_write(&m, text));
    script_advance(w, 3400);
    return script_take(w, "PUT", "/leases/g");
}

/* The server answers nothing any more. */
static void leave(void)
{
    leasehold_group_close(g);
    script_turn(w);
    leasehold_group_work_stopped(g, 1);
    script_turn(w);
    script_advance(w, 30000);
}

static void a_failed_release_names_the_short_lease_without_heirs(void **)
{
    lead();
    leave();
    expect_logged("wait until its lease of 15s expires\n");
}

static void a_failed_release_names_the_long_lease(void **)
{
    lead();
    struct call *put = find_heir();
    script_answer(w, put, 200, script_stored(put, 12));
    leave();
    expect_logged("wait until its lease of 61m32s expires, unless they are heirs");
}

static void a_failed_release_counts_an_unanswered_renewal(void **)
{
    lead();
    find_heir();
    leave();
    expect_logged("wait until its lease of 61m32s expires");
}

static void a_failed_withdrawal_names_the_long_lease(void **)
{
    begin("1h");
    show(1, election_nonce(&g->election), 1);
    leave();
    expect_logged("new candidates wait for 60m\n");
}

static void a_damaged_record_names_the_long_lease(void **)
{
    struct election_event edit = { .kind = ELECTION_WATCHED,
                                   .record = { .kind = RECORD_UNREADABLE },
                                   .version = { .uid = "u", .resource_version = 2 } };
    begin("0s");
    show(1, HEIR, 0);
    group_step(g, &edit);
    expect_logged("replacing it 60m after");

    edit.record = (struct record){ .kind = RECORD_HELD, .holder = "other" };
    edit.version.resource_version++;
    group_step(g, &edit);
    expect_logged("no lease duration: waiting for 60m after");
}

/* It may come from a backup. */
static void a_declaration_outwaits_heirs_that_the_record_does_not_name(void **)
{
    struct record r = { .kind = RECORD_HELD, .holder = "a", .mark = { .present = true, .names_holder = true } };
    assert_false(declared_may_have_heirs(&r, "a"));
    assert_true(declared_may_have_heirs(&r, declared_name(&r)));
    r.mark.heir_lease_ms = SHORT_MS;
    assert_true(declared_may_have_heirs(&r, "a"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_silence_is_reported_once_after_the_time_of_the_heirs, end),
        cmocka_unit_test_teardown(a_new_candidate_reports_a_silence_after_three_renew_intervals, end),
        cmocka_unit_test_teardown(a_withdrawal_ends_the_report, end),
        cmocka_unit_test_teardown(an_edit_of_the_holder_is_reported_again, end),
        cmocka_unit_test_teardown(an_heir_reports_nothing, end),
        cmocka_unit_test_teardown(a_leader_that_renews_without_heirs_is_not_reported, end),
        cmocka_unit_test_teardown(an_outage_is_not_reported, end),
        cmocka_unit_test_teardown(a_silence_is_reported_although_a_write_was_once_refused, end),
        cmocka_unit_test_teardown(a_failed_release_names_the_short_lease_without_heirs, end),
        cmocka_unit_test_teardown(a_failed_release_names_the_long_lease, end),
        cmocka_unit_test_teardown(a_failed_release_counts_an_unanswered_renewal, end),
        cmocka_unit_test_teardown(a_failed_withdrawal_names_the_long_lease, end),
        cmocka_unit_test_teardown(a_damaged_record_names_the_long_lease, end),
        cmocka_unit_test(a_declaration_outwaits_heirs_that_the_record_does_not_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
