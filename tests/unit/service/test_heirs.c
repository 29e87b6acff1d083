/* The messages with which work outlives an outage of the API server (service/features/heirs.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "script.h"
#include "service/group.h"
#include "service/features/heirs.h"
#include "wire/dialect.h"
#include "wire/handover.h"
#include "wire/heir.h"
#include "wire/object.h"

enum { OWN_PLACE = SCRIPT_PLACE, B = 0xb0b0000, C = 0xca70000, D = 0xda70000 };
enum { QUICK_MS = 240 };

static struct script *w;
static leasehold_group *g;
static struct call *watch;
static const leasehold_time once = { 1, 1, 0 }; /* any time of another candidate */
static bool is_able = true;                     /* of the candidates that send us messages */
static uint64_t zone;                           /* the same */

/* The lock, held by b who can be reached at this address, or released; for free(3). */
static char *lock(unsigned version, uint64_t heir)
{
    struct record r = { .kind = RECORD_HELD, .holder = "b", .duration_ms = 60000, .renew_us = version * INT64_C(1000000), .acquire_us = 1 };
    char number[16];
    size_t size;
    r.mark = (struct record_mark){ .present = true, .nonce = B, .duration_ms = 60000, .heir_lease_ms = 15000, .heir = { heir } };
    snprintf(number, sizeof number, "%u", version);
    json_t *o = dialect_new_object(&dialect_lease, "default", "g"), *metadata = json_object_get(o, "metadata");
    json_object_set_new(metadata, "uid", json_string("11111111-2222-3333-4444-555555555555"));
    json_object_set_new(metadata, "resourceVersion", json_string(number));
    if (heir) {
        assert_int_equal(dialect_lease.put(o, "g", &r, "b"), 0);
        assert_int_equal(heir_put_leader(&dialect_lease, o, "g", &(struct heir_leader){ .nonce = B, .address = "10.0.0.2:4041" },
                                         (const char *const[RECORD_HEIRS_MAX]){ "g" }),
                         0);
    } else {
        struct record released;
        record_released(&released, &r, r.renew_us, B, 15000, 0);
        assert_int_equal(dialect_lease.put(o, "g", &released, "b"), 0);
    }
    char *text = object_dump(o, &size);
    json_decref(o);
    return text;
}

static void begin(uint64_t heir)
{
    w = script_open_with((const char *const[]){ "outlive", "30s", "outlive-key-file", "/unused/here", "place", "east", NULL });
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct call *get = script_take(w, "GET", "/leases/g");
    watch = script_take_watch(w, "watch=");
    script_stream_open(w, watch);
    char *text = lock(10, heir ? election_nonce(&g->election) : 0);
    script_answer(w, get, 200, text);
    free(text);
}

/* Acquires the released lock, with a write that names our address. */
static void begin_as_leader(void)
{
    begin(0);
    struct call *put = script_take(w, "PUT", "/leases/g");
    assert_non_null(strstr(put->body, "10.0.0.1:4041"));
    script_answer(w, put, 200, script_stored(put, 11));
    script_event(w, LEASEHOLD_EVENT_STARTED_LEADING);
}

static void end(void)
{
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
}

/* The newest message that was sent. */
static struct heir_message told(void)
{
    struct heir_message m;
    assert_true(heir_parse(w->told, strlen(w->told), &m));
    return m;
}

static void receive(uint64_t from, const char *address, uint64_t place, leasehold_time time, leasehold_time echo)
{
    char text[HEIR_MESSAGE_MAX];
    struct heir_message m = { .to = election_nonce(&g->election),
                              .from = from,
                              .identity = "x",
                              .place = place,
                              .zone = zone,
                              .is_able = is_able,
                              .time = time,
                              .echo = echo };
    heirs_receive(w->s, address, text, heir_write(&m, text));
}

/* The first messages to a leader follow each other quickly, and only the last one can be answered. */
static void begin_as_standby(void)
{
    begin(1);
    for (int i = 0; i < 3; i++)
        script_advance(w, QUICK_MS / 3);
}

static void test_a_standby_promises_and_says_so_in_its_next_message(void **)
{
    const leasehold_time asked = { 77, 78, 0 };
    begin_as_standby();
    struct heir_message first = told();
    assert_string_equal(w->told_to, "10.0.0.2:4041");
    assert_int_equal(first.to, B);
    assert_int_equal(first.echo.boot_ns, 0);
    int64_t wait_ns = election_expires_at(&g->election).boot_ns;
    script_advance(w, 1000 - QUICK_MS);
    receive(C, "10.0.0.3:1", 1, asked, first.time); /* it does not lead */
    assert_int_equal(election_expires_at(&g->election).boot_ns, wait_ns);
    receive(B, "10.0.0.2:4041", 1, asked, first.time);
    assert_int_equal(election_expires_at(&g->election).boot_ns, wait_ns + 1000000000);
    script_advance(w, 1000);
    receive(B, "10.0.0.2:4041", 1, asked, first.time); /* the same again: somebody repeats it */
    assert_int_equal(election_expires_at(&g->election).boot_ns, wait_ns + 1000000000);
    assert_int_equal(told().echo.boot_ns, asked.boot_ns);
    assert_int_equal(told().echo.raw_ns, asked.raw_ns);
    end();
}

static void test_an_heir_withdraws_although_an_edit_makes_it_wait_longer(void **)
{
    begin(1);
    struct election_event backup = { .kind = ELECTION_WATCHED,
                                     .record = *election_record(&g->election),
                                     .version = { .uid = "another", .resource_version = 11, .author = RECORD_BY_LEASEHOLD } };
    group_step(g, &backup);
    assert_true(election_expires_at(&g->election).boot_ns >= w->now.boot_ns + 60 * NS_PER_S);

    script_advance(w, 9000);
    assert_int_equal(election_seat(&g->election), election_nonce(&g->election));
    script_advance(w, 2000);
    assert_int_not_equal(election_seat(&g->election), election_nonce(&g->election));
    end();
}

/* The lock of begin(1), with a Leasehold as its author; for free(3). */
static char *lock_with_author(unsigned version)
{
    static const char managers[] = "[{\"manager\": \"leasehold\", \"operation\": \"Update\", \"fieldsType\": \"FieldsV1\","
                                   " \"fieldsV1\": {\"f:spec\": {\"f:renewTime\": {}}}}]";
    char *text = lock(version, election_nonce(&g->election));
    json_t *o = json_loads(text, 0, NULL);
    json_object_set_new(json_object_get(o, "metadata"), "managedFields", json_loads(managers, 0, NULL));
    free(text);
    text = json_dumps(o, JSON_COMPACT);
    json_decref(o);
    return text;
}

static bool is_writing(void)
{
    const struct call *last = &w->calls[w->count - 1];
    return last->waits && strcmp(last->method, "PUT") == 0;
}

enum watch_activity { WATCH_FALLS_SILENT, WATCH_STAYS_BUSY };

/* The leader is dead, and each read takes `read_ms`. Returns the first write of its heir. */
static struct call *first_write_of_an_heir(int read_ms, enum watch_activity activity)
{
    enum { STEP_MS = 50, LIMIT_MS = 20000 };
    char event[2048], *text = lock_with_author(11);
    snprintf(event, sizeof event, "{\"type\": \"MODIFIED\", \"object\": %s}\n", text);
    script_stream(w, watch, event);

    for (int ms = 0; ms < LIMIT_MS && !is_writing(); ms += STEP_MS) {
        if (activity == WATCH_STAYS_BUSY)
            script_stream(w, watch, "\n");
        script_advance(w, STEP_MS);
        for (struct call *c = w->calls; c < w->calls + w->count; c++) {
            bool is_read = c->waits && strcmp(c->method, "GET") == 0 && !strstr(c->path, "watch=");
            if (is_read && w->now.boot_ns - c->started.boot_ns >= read_ms * NS_PER_MS)
                script_answer(w, c, 200, text);
        }
    }
    free(text);

    assert_int_not_equal(election_seat(&g->election), election_nonce(&g->election));
    assert_string_equal(w->calls[w->count - 1].method, "PUT");
    return &w->calls[w->count - 1];
}

static void test_an_heir_notes_its_withdrawal_if_there_is_time_before_its_turn(void **)
{
    begin(1);
    assert_non_null(strstr(first_write_of_an_heir(100, WATCH_FALLS_SILENT)->body, "leasehold.dev/withdrawn"));
    end();
}

static void test_an_heir_notes_its_withdrawal_although_a_write_was_once_refused(void **)
{
    begin(0);
    script_answer(w, script_take(w, "PUT", "/leases/g"), 429, "");
    assert_non_null(strstr(first_write_of_an_heir(100, WATCH_STAYS_BUSY)->body, "leasehold.dev/withdrawn"));
    end();
}

static void test_on_a_slow_server_an_heir_writes_no_note_before_it_acquires(void **)
{
    begin(1);
    assert_null(strstr(first_write_of_an_heir(2000, WATCH_FALLS_SILENT)->body, "leasehold.dev/withdrawn"));
    assert_true(election_is_writing(&g->election));
    end();
}

static void test_on_a_slow_server_an_heir_that_holds_back_notes_its_withdrawal(void **)
{
    begin(1);
    leasehold_group_resign(g, 60 * NS_PER_S);
    assert_non_null(strstr(first_write_of_an_heir(2000, WATCH_FALLS_SILENT)->body, "leasehold.dev/withdrawn"));
    end();
}

static void test_a_leader_names_heirs_on_other_machines_first(void **)
{
    const leasehold_time time = { 5, 6, 0 };
    begin_as_leader();
    receive(B, "10.0.0.2:1", OWN_PLACE, time, w->now);
    assert_string_equal(w->told_to, "10.0.0.2:1");
    assert_int_equal(told().echo.raw_ns, time.raw_ns);
    assert_int_equal(told().time.boot_ns, w->now.boot_ns);
    receive(C, "10.0.0.3:1", OWN_PLACE + 1, time, w->now);
    receive(D, "10.0.0.4:1", OWN_PLACE + 2, time, w->now);
    script_advance(w, 500); /* the first heirs do not wait for the renew interval */
    struct call *put = script_take(w, "PUT", "/leases/g");
    assert_non_null(strstr(put->body, "000000000ca70000"));
    assert_non_null(strstr(put->body, "000000000da70000"));
    assert_null(strstr(put->body, "000000000b0b0000"));
    assert_non_null(strstr(put->body, "\\\"heirs\\\":[\\\"x\\\",\\\"x\\\"]"));
    script_answer(w, put, 200, script_stored(put, 12));
    /* They are silent: after their death, nobody should have to wait for the long lease. */
    for (unsigned version = 13; version < 17; version++) {
        script_stream(w, watch, "\n"); /* a silent watch would be opened again */
        script_advance(w, 3400);
        put = script_take(w, "PUT", "/leases/g");
        script_answer(w, put, 200, script_stored(put, version));
    }
    assert_non_null(strstr(put->body, "\"leaseDurationSeconds\":15"));
    end();
}

static void test_a_leader_names_heirs_in_other_places_first(void **)
{
    begin_as_leader();
    receive(B, "10.0.0.2:1", 1, once, w->now);
    zone = told().zone;
    receive(C, "10.0.0.3:1", 2, once, w->now);
    zone++;
    receive(D, "10.0.0.4:1", 3, once, w->now);
    zone = 0;
    assert_int_equal(election_wanted_heirs(&g->election)[0], D);

    /* Its answers list the standbys that it has heard last, and fit into a packet with the longest addresses. */
    char address[HEIR_ADDRESS_MAX];
    for (int i = 0; i <= HEIR_STANDBYS_MAX; i++) {
        snprintf(address, sizeof address, "%0*d", HEIR_ADDRESS_MAX - 1, i);
        receive(B, address, 1, once, w->now);
    }
    struct heir_message last = told();
    assert_string_equal(last.standbys.at[0], address);
    assert_int_equal(last.standbys.at[HEIR_STANDBYS_MAX - 1][HEIR_ADDRESS_MAX - 2], '1');
    end();
}

static void test_an_old_promise_makes_no_heir(void **)
{
    begin_as_leader();
    receive(B, "10.0.0.2:1", 1, once, time_after(w->now, -11 * NS_PER_S));
    assert_int_equal(election_wanted_heirs(&g->election)[0], 0);
    receive(B, "10.0.0.2:1", 1, once, time_after(w->now, -9 * NS_PER_S));
    assert_int_equal(election_wanted_heirs(&g->election)[0], B);
    end();
}

/* A leader that is frozen most of the time reads each promise late. */
static void test_a_further_promise_counts_even_if_it_is_old(void **)
{
    begin_as_leader();
    receive(B, "10.0.0.2:1", 1, once, time_after(w->now, -12 * NS_PER_S));
    receive(B, "10.0.0.2:1", 1, once, time_after(w->now, -12 * NS_PER_S));
    assert_int_equal(election_wanted_heirs(&g->election)[0], 0);
    receive(B, "10.0.0.2:1", 1, once, time_after(w->now, -11 * NS_PER_S));
    assert_int_equal(election_wanted_heirs(&g->election)[0], B);
    end();
}

/* Nobody would take over from it, and the others would wait for the long lease. */
static void test_a_candidate_that_would_not_take_over_is_no_heir(void **)
{
    begin_as_leader();
    is_able = false;
    receive(B, "10.0.0.2:1", 1, (leasehold_time){ 5, 6, 0 }, w->now);
    is_able = true;
    for (uint64_t c = 1; c < 20; c++) /* many others do not drive the first heirs out */
        receive(C + c, "10.0.0.3:1", 1, (leasehold_time){ 5, 6, 0 }, w->now);
    script_advance(w, 3400);
    struct call *put = script_take(w, "PUT", "/leases/g");
    assert_non_null(strstr(put->body, "000000000ca70001"));
    assert_non_null(strstr(put->body, "000000000ca70002"));
    end();
}

static void test_a_standby_says_whether_it_is_able_to_take_over(void **)
{
    begin(1);
    script_turn(w);
    assert_true(told().is_able);
    script_advance(w, 1300);
    assert_true(told().time.boot_ns > election_known_at(&g->election).boot_ns); /* soon again: one message can get lost */
    script_advance(w, 15000);                                                   /* the server has shown no renewal */
    assert_false(told().is_able);
    end();
}

/* A leader that cannot reach the server does not see the request. */
static void test_nobody_promises_to_a_leader_that_is_asked_to_hand_over(void **)
{
    begin(1);
    script_turn(w);
    char *text = lock(11, election_nonce(&g->election));
    json_t *event = json_pack("{s:s, s:o}", "type", "MODIFIED", "object", json_loads(text, 0, NULL));
    free(text);
    assert_int_equal(
        handover_put(&dialect_lease, json_object_get(event, "object"), "g", &(struct handover){ .token = 10, .inexact = true }), 0);
    text = json_dumps(event, JSON_COMPACT);
    json_decref(event);
    script_stream(w, watch, text);
    script_stream(w, watch, "\n");
    free(text);
    int64_t wait_ns = election_expires_at(&g->election).boot_ns;
    struct heir_message last = told();
    script_advance(w, 2000);
    assert_int_equal(told().time.boot_ns, last.time.boot_ns);
    receive(B, "10.0.0.2:4041", 1, (leasehold_time){ 77, 78, 0 }, last.time);
    assert_int_equal(election_expires_at(&g->election).boot_ns, wait_ns);
    end();
}

static void test_only_an_exact_answer_gets_a_promise(void **)
{
    begin_as_standby();
    leasehold_time sent = told().time, other = sent;
    other.raw_ns++;
    int64_t wait_ns = election_expires_at(&g->election).boot_ns;
    script_advance(w, 1000 - QUICK_MS);

    heirs_receive(w->s, "10.0.0.2:4041", "{", 1);
    receive(B, "10.0.0.2:4041", 1, once, other);
    assert_int_equal(election_expires_at(&g->election).boot_ns, wait_ns);

    receive(B, "10.0.0.2:4041", 1, once, sent);
    assert_int_equal(election_expires_at(&g->election).boot_ns, wait_ns + NS_PER_S);
    script_advance(w, 100);
    receive(B, "10.0.0.2:4041", 1, once, (leasehold_time){}); /* no message is unanswered */
    assert_int_equal(election_expires_at(&g->election).boot_ns, wait_ns + NS_PER_S);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_standby_promises_and_says_so_in_its_next_message),
        cmocka_unit_test(test_an_heir_withdraws_although_an_edit_makes_it_wait_longer),
        cmocka_unit_test(test_an_heir_notes_its_withdrawal_if_there_is_time_before_its_turn),
        cmocka_unit_test(test_an_heir_notes_its_withdrawal_although_a_write_was_once_refused),
        cmocka_unit_test(test_on_a_slow_server_an_heir_writes_no_note_before_it_acquires),
        cmocka_unit_test(test_on_a_slow_server_an_heir_that_holds_back_notes_its_withdrawal),
        cmocka_unit_test(test_a_leader_names_heirs_on_other_machines_first),
        cmocka_unit_test(test_a_leader_names_heirs_in_other_places_first),
        cmocka_unit_test(test_an_old_promise_makes_no_heir),
        cmocka_unit_test(test_a_further_promise_counts_even_if_it_is_old),
        cmocka_unit_test(test_a_candidate_that_would_not_take_over_is_no_heir),
        cmocka_unit_test(test_a_standby_says_whether_it_is_able_to_take_over),
        cmocka_unit_test(test_nobody_promises_to_a_leader_that_is_asked_to_hand_over),
        cmocka_unit_test(test_only_an_exact_answer_gets_a_promise),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
