/* The watch: opened, resumed, given up, and what it tells. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "script.h"
#include "service/group.h"

static struct script *w;
static leasehold_group *g;
static struct call *watch;

/* A standby that knows the holder b at version 5. */
static void begin(void)
{
    w = script_open(NULL, NULL);
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct call *get = script_take(w, "GET", "/g");
    watch = script_take_watch(w, "watch=");
    script_stream_open(w, watch);
    script_answer(w, get, 200, script_lease("b", 5, 15));
    assert_string_equal(leasehold_event_holder(script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED)), "b");
    script_nothing(w);
}

static void end(void)
{
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
}

static const char *event(const char *type, const char *object)
{
    static char line[20000];
    snprintf(line, sizeof line, "{\"type\":\"%s\",\"object\":%s}\n", type, object);
    return line;
}

static const char bookmark[] =
    "{\"type\":\"BOOKMARK\",\"object\":{\"kind\":\"Lease\",\"apiVersion\":\"coordination.k8s.io/v1\",\"metadata\":"
    "{\"resourceVersion\":\"77\"}}}\n";

static void a_release_is_answered_by_a_write_at_once(void **)
{
    begin();
    script_stream(w, watch, event("MODIFIED", script_lease(NULL, 6, 1)));
    struct call *put = script_take(w, "PUT", "/g");
    assert_non_null(strstr(put->body, "\"resourceVersion\":\"6\""));
    assert_non_null(strstr(put->body, "\"holderIdentity\":\"a\""));
    end();
}

static struct call *next_renewal(void)
{
    for (int ms = 0; ms < 4000 && w->taken == w->count; ms += 10)
        script_advance(w, 10);
    return script_take(w, "PUT", "/g");
}

/* The events of its own renewals would delay the answers to them. */
static void the_watch_of_a_leader_rests_while_its_line_is_slow(void **)
{
    w = script_open(NULL, NULL);
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    watch = script_lead(w);
    script_stream(w, watch, bookmark);
    struct call *put = next_renewal();
    script_advance(w, 2700);
    struct call *check = script_take(w, "GET", "/g");
    script_progress(w, put);
    assert_true(check->cancelled);
    script_progress(w, put);
    assert_false(watch->cancelled);
    script_answer(w, put, 200, script_stored(put, 78));
    assert_true(watch->cancelled);
    put = next_renewal();
    assert_int_equal(put->request.limit_ns, 15 * INT64_C(1000000000)); /* another try would take as long */
    script_progress(w, put);                                           /* the answer has two parts, as when a server is late */
    script_answer(w, put, 200, script_stored(put, 79));
    script_stream_open(w, script_take_watch(w, "resourceVersion=77"));
    script_nothing(w);
    end();
}

static void the_watch_of_a_standby_does_not_rest(void **)
{
    w = script_open(NULL, NULL);
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    watch = script_lead(w);
    struct call *put = next_renewal();
    script_progress(w, put);
    script_progress(w, put);
    script_answer(w, put, 200, script_stored(put, 11));
    assert_true(watch->cancelled);
    put = next_renewal();
    script_progress(w, put);
    script_progress(w, put);
    script_answer(w, put, 409, script_status(409, "Conflict", "another has written"));
    script_answer(w, script_take(w, "GET", "/g"), 200, script_lease("b", 20, 15));
    assert_int_equal(leasehold_group_work_stopped(g, 1), 0);
    script_turn(w);
    script_answer(w, script_take(w, "GET", "/g"), 200, script_lease("b", 20, 15));
    script_take_watch(w, "watch=");
    end();
}

static void renewals_restart_the_wait(void **)
{
    begin();
    for (unsigned version = 6; version < 16; version++) {
        script_advance(w, 5000);
        script_stream(w, watch, event("MODIFIED", script_lease("b", version, 15)));
    }
    script_nothing(w);
    script_no_event(w);
    end();
}

static void deletion_is_a_hint(void **)
{
    begin();
    script_stream(w, watch, event("DELETED", script_lease("b", 6, 15)));
    script_answer(w, script_take(w, "GET", "/g"), 200, script_lease("b", 7, 15));
    script_no_event(w);
    end();
}

static void resumes_at_once_after_a_clean_end(void **)
{
    begin();
    script_stream(w, watch, bookmark);
    script_advance(w, 2000);
    script_answer(w, watch, 200, "");
    watch = script_take_watch(w, "resourceVersion=77");
    script_stream_open(w, watch);
    end();
}

static void does_not_spin_when_watches_end_at_once(void **)
{
    begin();
    script_answer(w, watch, 200, "");
    size_t before = w->count;
    for (int i = 0; i < 600; i++) {
        script_advance(w, 100);
        for (; w->taken < w->count; w->taken++) {
            struct call *c = &w->calls[w->taken];
            if (c->request.stream) {
                script_stream_open(w, c);
                script_answer(w, c, 200, "");
            } else if (strcmp(c->method, "GET") == 0) {
                script_answer(w, c, 200, script_lease("b", 5, 15));
            }
        }
    }
    assert_true(w->count - before < 120);
    end();
}

static void starts_anew_when_its_version_is_gone(void **)
{
    const char *gone =
        "{\"type\":\"ERROR\",\"object\":{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"status\":\"Failure\",\"reason\":\"Expired\","
        "\"message\":\"too old resource version\",\"code\":410}}\n";
    begin();
    script_stream(w, watch, bookmark);
    script_stream(w, watch, gone);
    assert_true(watch->cancelled);
    watch = script_take_watch(w, "watch=");
    assert_null(strstr(watch->path, "resourceVersion="));
    script_stream_open(w, watch);
    script_take(w, "GET", "/g"); /* what was deleted meanwhile is not told */
    /* As a status before any stream, too. */
    script_stream(w, watch, bookmark);
    script_fail(w, watch, TRANSPORT_BROKEN, "reset");
    script_advance(w, 200);
    watch = script_take_watch(w, "resourceVersion=77");
    script_answer(w, watch, 410, script_status(410, "Expired", "too old"));
    watch = script_take_watch(w, "watch=");
    assert_null(strstr(watch->path, "resourceVersion="));
    end();
}

/* The server accepts a watch from a version that it has not reached, and sends nothing. */
static void starts_anew_when_the_revision_went_back(void **)
{
    for (int i = 0; i < 4; i++) {
        unsigned restored = i % 2 ? 3 : 20; /* below and above the last version of the lock */
        bool opens_first = i / 2;
        begin();
        script_stream(w, watch, event("ADDED", script_lease("b", 5, 15)));
        script_stream(w, watch, bookmark);
        script_advance(w, 3000);
        script_fail(w, watch, TRANSPORT_BROKEN, "reset");
        watch = script_take_watch(w, "resourceVersion=77");
        struct call *get = script_take(w, "GET", "/g");
        if (opens_first)
            script_stream_open(w, watch);
        script_answer(w, get, 200, script_lease("b", restored, 15));
        assert_true(watch->cancelled);

        watch = script_take_watch(w, "watch=");
        assert_null(strstr(watch->path, "resourceVersion="));
        script_stream_open(w, watch);
        script_answer(w, script_take(w, "GET", "/g"), 200, script_lease("b", restored, 15));
        script_stream(w, watch, event("MODIFIED", script_lease(NULL, restored + 1, 1)));
        script_take(w, "PUT", "/g");
        end();
    }
}

static void a_quiet_watch_is_resumed(void **)
{
    w = script_open(NULL, NULL);
    g = script_group(w, "g", LEASEHOLD_OBSERVER);
    struct call *get = script_take(w, "GET", "/g");
    script_stream_open(w, watch = script_take_watch(w, "watch="));
    script_stream(w, watch, event("ADDED", script_lease(NULL, 5, 1)));
    script_stream(w, watch, bookmark);
    for (int i = 0; i < 20; i++) {
        script_answer(w, get, 200, script_lease(NULL, 5, 1));
        script_nothing(w);
        script_advance(w, 10001);
        script_stream_open(w, watch = script_take_watch(w, "resourceVersion=77"));
        get = script_take(w, "GET", "/g");
    }
    end();
}

/* As kube-apiserver 1.34 does with an etcd before 3.5.13. */
static const char no_progress[] =
    "{\"type\":\"ERROR\",\"object\":{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"metadata\":{},\"status\":\"Failure\",\"message\":\"a "
    "watch "
    "stream was requested by the client but the required storage feature RequestWatchProgress is disabled\",\"reason\":"
    "\"InternalError\",\"code\":500}}\n";

static void watches_any_version_when_the_newest_is_refused(void **)
{
    begin();
    script_stream(w, watch, no_progress);
    assert_true(watch->cancelled);
    watch = script_take_watch(w, "resourceVersion=0");
    assert_null(strstr(watch->path, "allowWatchBookmarks"));
    script_stream_open(w, watch);
    script_answer(w, script_take(w, "GET", "/g"), 200, script_lease("b", 5, 15)); /* what the first watch has missed */
    script_stream(w, watch, event("ADDED", script_lease("b", 5, 15)));
    script_advance(w, 5000);
    script_stream(w, watch, event("MODIFIED", script_lease("b", 6, 15)));
    /* It is resumed like any other, and the lock is not polled. */
    script_answer(w, watch, 200, "");
    watch = script_take_watch(w, "resourceVersion=6");
    assert_non_null(strstr(watch->path, "allowWatchBookmarks=true"));
    script_stream_open(w, watch);
    script_answer(w, script_take(w, "GET", "/g"), 200, script_lease("b", 6, 15)); /* the one between two watches */
    script_advance(w, 5000);
    script_nothing(w);
    /* An error that lasts is not tried again and again without a pause. */
    script_stream(w, watch, no_progress);
    watch = script_take_watch(w, "resourceVersion=0");
    script_stream_open(w, watch);
    script_stream(w, watch, no_progress);
    while (w->taken < w->count)
        assert_false(w->calls[w->taken++].request.stream);
    end();
}

static void does_not_spin_when_the_present_state_is_too_old(void **)
{
    const char *gone =
        "{\"type\":\"ERROR\",\"object\":{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"status\":\"Failure\",\"reason\":\"Expired\","
        "\"message\":\"too old resource version\",\"code\":410}}\n";
    begin();
    script_stream(w, watch, bookmark);
    script_stream(w, watch, gone);
    int watches = 0;
    for (int i = 0; i < 100; i++) {
        script_advance(w, 100);
        for (; w->taken < w->count; w->taken++) {
            struct call *c = &w->calls[w->taken];
            if (!c->request.stream) {
                script_answer(w, c, 200, script_lease("b", 5, 15));
                continue;
            }
            assert_true(++watches < 30);
            script_stream_open(w, c);
            script_stream(w, c, bookmark);
            script_stream(w, c, gone);
        }
    }
    assert_true(watches > 3);
    end();
}

static void pauses_grow_while_it_cannot_be_opened(void **)
{
    begin();
    script_fail(w, watch, TRANSPORT_BROKEN, "reset");
    int watches = 0;
    for (int i = 0; i < 200; i++) {
        script_advance(w, 100);
        for (; w->taken < w->count; w->taken++) {
            struct call *c = &w->calls[w->taken];
            watches += c->request.stream;
            if (c->request.stream)
                script_fail(w, c, TRANSPORT_NOT_SENT, "refused");
            else if (strcmp(c->method, "GET") == 0)
                script_answer(w, c, 200, script_lease("b", 5, 15));
        }
    }
    assert_true(watches >= 10 && watches <= 25); /* 20 s of pauses up to the retry period of 2 s */
    end();
}

static void a_forbidden_watch_leaves_polling(void **)
{
    w = script_open(NULL, NULL);
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct call *get = script_take(w, "GET", "/g");
    watch = script_take_watch(w, "watch=");
    script_answer(w, watch, 403, script_status(403, "Forbidden", "no"));
    script_answer(w, get, 200, script_lease("b", 5, 15));
    assert_non_null(strstr(leasehold_event_text(script_event(w, LEASEHOLD_EVENT_WARNING)), "verbs: [\"watch\"]"));
    int reads = 0, watches = 0;
    unsigned version = 6;
    for (int i = 0; i < 60; i++) {
        script_advance(w, 1000);
        for (; w->taken < w->count; w->taken++) {
            struct call *c = &w->calls[w->taken];
            if (c->request.stream) {
                watches++;
                script_answer(w, c, 403, "");
            } else {
                assert_string_equal(c->method, "GET");
                reads++;
                script_answer(w, c, 200, script_lease("b", version++, 15));
            }
        }
    }
    assert_true(reads >= 20 && reads <= 31);
    assert_true(watches <= 8);
    end();
}

static void silence_is_noticed_before_the_lease_is_over(void **)
{
    begin();
    script_advance(w, 9999);
    script_nothing(w);
    script_advance(w, 2);
    assert_true(watch->cancelled);
    watch = script_take_watch(w, "watch=");
    script_answer(w, script_take(w, "GET", "/g"), 200, script_lease("b", 9, 15));
    end();
}

static void a_grown_lease_lengthens_neither_the_silence_nor_a_pause(void **)
{
    w = script_open("stop-timeout", "60s");
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    int lease_s = (int)(election_settings(&g->election)->lease_duration_ns / NS_PER_S);
    struct call *get = script_take(w, "GET", "/g");
    watch = script_take_watch(w, "watch=");
    script_stream_open(w, watch);
    script_answer(w, get, 200, script_lease("b", 5, lease_s));
    script_advance(w, 10001);
    assert_true(lease_s > 60 && watch->cancelled);

    script_stream_open(w, script_take_watch(w, "watch="));
    script_answer(w, script_take(w, "GET", "/g"), 429,
                  "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"code\":429,\"details\":{\"retryAfterSeconds\":3600}}");
    script_advance(w, 15000 / 4 + 1);
    script_take(w, "GET", "/g");
    end();
}

/* Returns a Lease in version 5, valid until the next call. */
static const char *lease_with(const char *annotations, const char *spec)
{
    static char text[2048];
    snprintf(text, sizeof text,
             "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"metadata\":{\"name\":\"g\",\"namespace\":\"default\","
             "\"uid\":\"11111111-2222-3333-4444-555555555555\",\"resourceVersion\":\"5\",\"annotations\":{%s}},\"spec\":{%s}}",
             annotations, spec);
    return text;
}

/* Answers all requests as a server does that has this lock, or none, and rejects writes. Returns when the watch was given up, in seconds.
 */
static int seconds_until_reopened(const char *lease)
{
    int seconds = 0;
    for (; !watch->cancelled; seconds++) {
        while (w->taken < w->count) {
            struct call *c = &w->calls[w->taken++];
            if (c->request.stream)
                script_stream_open(w, watch = c);
            else if (strcmp(c->method, "GET") != 0)
                script_answer(w, c, 403, script_status(403, "Forbidden", "no"));
            else
                script_answer(w, c, lease ? 200 : 404, lease ? lease : script_absent);
        }
        script_advance(w, 1000);
    }
    return seconds;
}

static void open_group(bool outlives, int role)
{
    w = script_open_with((const char *const[]){ "outlive", outlives ? "1h" : "0s", "outlive-key-file", "/unused/here", NULL });
    g = script_group(w, "g", role);
    struct call *get = script_take(w, "GET", "/g");
    watch = script_take_watch(w, "watch=");
    script_stream_open(w, watch);
    script_fail(w, get, TRANSPORT_BROKEN, "reset");
}

#define HELD_FOR(seconds) "\"holderIdentity\":\"x\",\"renewTime\":\"2026-11-23T03:00:00.000000Z\",\"leaseDurationSeconds\":" #seconds
#define MARK_OF_B(rest)                                                                                                                    \
    "\"leasehold.dev/term\":\"{\\\"holder\\\":\\\"b\\\",\\\"nonce\\\":\\\"000000000b0b0000\\\",\\\"transitions\\\":0," rest "}\""
#define RELEASED "\\\"leaseDurationMs\\\":15000,\\\"released\\\":true"
#define WITH_HEIRS                                                                                                                         \
    "\\\"leaseDurationMs\\\":3690000,\\\"released\\\":false,\\\"heirLeaseMs\\\":15000,\\\"heirs\\\":[\\\"000000000ca70000\\\"]"

static void silence_is_noticed_whatever_the_lock_is_like(void **)
{
    static const struct {
        const char *name, *annotations, *spec;
        bool outlives;
        int seconds;
    } locks[] = {
        { "missing", NULL, NULL, true, 10 },
        { "missing, and cannot be created", NULL, NULL, false, 10 },
        { "empty", "", "", true, 10 },
        { "released", MARK_OF_B(RELEASED), "\"leaseDurationSeconds\":1", false, 10 },
        { "blocked", "", "\"strategy\":\"OldestEmulationVersion\"", false, 10 },
        { "unreadable", "", "\"holderIdentity\":7", false, 10 },
        { "without a duration", "", "\"holderIdentity\":\"x\"", false, 40 },
        { "the long lease without its mark", "", HELD_FOR(3690), true, 10 },
        { "the long lease with another holder", MARK_OF_B(WITH_HEIRS), HELD_FOR(3690), false, 10 },
        { "another elector that renews seldom", "", HELD_FOR(60), false, 40 },
    };
    enum { STANDBY, HELD_BACK, OBSERVER, KINDS };
    for (size_t i = 0; i < KINDS * sizeof locks / sizeof *locks; i++) {
        size_t lock = i / KINDS, kind = i % KINDS;
        open_group(locks[lock].outlives, kind == OBSERVER ? LEASEHOLD_OBSERVER : LEASEHOLD_CANDIDATE);
        if (kind == HELD_BACK)
            group_step(g, &(struct election_event){ .kind = ELECTION_RESIGN, .hold_off_ns = LEASEHOLD_NEVER });

        int seconds = seconds_until_reopened(locks[lock].spec ? lease_with(locks[lock].annotations, locks[lock].spec) : NULL);
        if (seconds != locks[lock].seconds)
            fail_msg("%s, kind %zu: the silence is noticed after %d s", locks[lock].name, kind, seconds);
        end();
    }
}

/* The watch has missed the deletion of a lock with a longer lease. */
static void silence_is_noticed_sooner_once_a_read_finds_no_lock(void **)
{
    open_group(false, LEASEHOLD_OBSERVER);
    script_stream(w, watch, event("ADDED", script_lease("b", 5, 600)));
    script_advance(w, 200);
    script_answer(w, script_take(w, "GET", "/g"), 200, script_lease("b", 5, 600));
    script_advance(w, 20000);

    group_step(g, &(struct election_event){ .kind = ELECTION_WATCHED_GONE });
    script_turn(w);
    assert_int_equal(seconds_until_reopened(NULL), 10);
    end();
}

/* Rejects all requests for so long. */
static void refuse_for(int status, int ms)
{
    for (; ms > 0; ms -= 100) {
        while (w->taken < w->count) {
            struct call *c = &w->calls[w->taken++];
            if (c->waits)
                script_answer(w, c, status, script_status(status, "Refused", "no"));
        }
        script_advance(w, 100);
    }
}

/* A leader whose work is slow to stop. Its watch has been silent for more than two thirds of the lease. */
static void begin_as_refused_leader(int status)
{
    w = script_open(NULL, NULL);
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    watch = script_lead(w);
    refuse_for(status, 11500);
    assert_true(election_has_work(&g->election));
    assert_false(watch->cancelled);
}

static void a_refused_leader_keeps_its_watch_and_sees_the_next_one(void **)
{
    static const int statuses[] = { 401, 403, 429, 503 };
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        begin_as_refused_leader(statuses[i]);
        script_stream(w, watch, event("ADDED", script_lease("b", 50, 15)));
        assert_string_equal(election_leader(&g->election), "b");
        end();
    }
}

static void silence_is_noticed_within_a_second_once_the_refused_work_has_ended(void **)
{
    begin_as_refused_leader(503);
    assert_int_equal(leasehold_group_work_stopped(g, 1), 0);
    refuse_for(503, 1000);
    assert_true(watch->cancelled);
    end();
}

static void neighbours_and_garbage_are_not_believed(void **)
{
    begin();
    char other[16384];
    strcpy(other, script_lease(NULL, 6, 1));
    memcpy(strstr(other, "\"name\":\"g\""), "\"name\":\"h\"", 10);
    script_stream(w, watch, event("MODIFIED", other));
    script_stream(w, watch, event("MODIFIED", "{\"kind\":\"Lease\"}"));
    script_stream(w, watch,
                  event("MODIFIED",
                        "{\"kind\":\"Pod\",\"apiVersion\":\"v1\",\"metadata\":{\"name\":\"g\",\"uid\":\"1\",\"resourceVersion\":\"8\"}}"));
    script_nothing(w);
    script_no_event(w);
    script_stream(w, watch, "<html>this is no watch</html>\n");
    assert_true(watch->cancelled);
    assert_int_equal(leasehold_event_kind(script_event(w, LEASEHOLD_EVENT_WARNING)), LEASEHOLD_EVENT_WARNING);
    end();
}

static void many_events_in_one_piece_and_one_in_many(void **)
{
    begin();
    char all[40000] = "";
    for (unsigned version = 6; version < 20; version++)
        strcat(all, event("MODIFIED", script_lease("b", version, 15)));
    strcat(all, event("MODIFIED", script_lease(NULL, 20, 1)));
    for (size_t i = 0; i < strlen(all); i += 7) {
        char piece[8] = "";
        strncat(piece, all + i, 7);
        script_stream(w, watch, piece);
    }
    assert_non_null(strstr(script_take(w, "PUT", "/g")->body, "\"resourceVersion\":\"20\""));
    end();
}

/* The server's account of a write: a full list of what the elector owns. */
static const char *stored_by_a_server(const struct call *put, unsigned version)
{
    static char text[16384];
    static const char managers[] = "[{\"manager\":\"leasehold\"}]";
    const char *all = script_stored(put, version), *found = strstr(all, managers);
    assert_non_null(found);
    snprintf(text, sizeof text,
             "%.*s[{\"manager\":\"leasehold\",\"operation\":\"Update\",\"time\":\"2026-12-20T02:01:07Z\",\"fieldsV1\":{\"f:spec\":{"
             "\"f:holderIdentity\":{},\"f:renewTime\":{}}}}]%s",
             (int)(found - all), all, found + strlen(managers));
    return text;
}

/* The watch may show a write before its answer arrives. Both orders give the same evidence of who has renewed, and the same next write. */
static void managers_are_read_once_whichever_comes_first(void **)
{
    for (int watch_first = 0; watch_first < 2; watch_first++) {
        w = script_open(NULL, NULL);
        g = script_group(w, "g", LEASEHOLD_CANDIDATE);
        watch = script_lead(w);
        script_advance(w, 3400);
        struct call *put = script_take(w, "PUT", "/g");
        const char *stored = stored_by_a_server(put, 11);
        if (watch_first)
            script_stream(w, watch, event("MODIFIED", stored));
        script_answer(w, put, 200, stored);
        if (!watch_first)
            script_stream(w, watch, event("MODIFIED", stored));
        assert_int_equal(election_version(&g->election)->author, RECORD_BY_LEASEHOLD);
        script_advance(w, 3400);
        put = script_take(w, "PUT", "/g");
        assert_non_null(strstr(put->body, "\"fieldsV1\":{\"f:spec\":{\"f:renewTime\":{}}}"));
        script_answer(w, put, 200, script_stored(put, 12));
        end();
    }
}

/* A Lease of a later Kubernetes, whose spec has a field 99. */
#define LATER_LEASE "k8s\0\n\37\n\26coordination.k8s.io/v1\22\5Lease\22\6\22\4\232\6\1x"

static void an_answer_that_protobuf_cannot_show_is_asked_for_in_json(void **)
{
    w = script_open(NULL, NULL);
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct call *get = script_take(w, "GET", "/g");
    watch = script_take_watch(w, "watch=");
    assert_true(get->request.protobuf && watch->request.protobuf);
    script_answer_bytes(w, get, 200, LATER_LEASE, sizeof LATER_LEASE - 1);
    script_no_event(w);
    script_advance(w, 2000);
    get = script_take(w, "GET", "/g");
    assert_false(get->request.protobuf);
    script_answer(w, get, 200, script_lease(NULL, 7, 1));
    struct call *put = script_take(w, "PUT", "/g");
    assert_false(put->request.protobuf);
    assert_non_null(strstr(put->body, "\"newerField\":\"kept\""));
    end();
}

static void an_event_that_protobuf_cannot_show_is_asked_for_in_json(void **)
{
    static const char event_bytes[] = "\0\0\0\73\n\10MODIFIED\22\57\n\55" LATER_LEASE;
    begin();
    script_stream(w, watch, bookmark);
    script_stream_bytes(w, watch, event_bytes, sizeof event_bytes - 1);
    assert_true(watch->cancelled);
    watch = script_take_watch(w, "resourceVersion=77"); /* nothing is missed */
    assert_false(watch->request.protobuf);
    script_stream_open(w, watch);
    script_no_event(w);
    /* A server that sends such bytes even now is asked again after a pause. */
    script_stream_bytes(w, watch, event_bytes, sizeof event_bytes - 1);
    assert_true(watch->cancelled);
    script_event(w, LEASEHOLD_EVENT_WARNING);
    script_nothing(w);
    end();
}

/* A server that answers in protobuf also takes it. When it refuses such a body after all, the next one is JSON. */
static void a_write_is_protobuf_once_the_server_has_used_it(void **)
{
    static const char absent[] = "k8s\000\012\014\012\002v1\022\006Status\0228\022\007Failure\"\010NotFound* "
                                 "\012\001g\022\023coordination.k8s.io\032\006leases0\224\003";
    w = script_open(NULL, NULL);
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct call *get = script_take(w, "GET", "/g");
    watch = script_take_watch(w, "watch=");
    script_answer_bytes(w, get, 404, absent, sizeof absent - 1);
    struct call *post = script_take(w, "POST", "/leases");
    assert_string_equal(post->request.content_type, "application/vnd.kubernetes.protobuf");
    assert_memory_equal(post->body, "k8s", 4);
    script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
    script_answer(w, post, 415, script_status(415, "UnsupportedMediaType", "only JSON"));
    for (int i = 0; i < 100 && (w->taken == w->count || strcmp(w->calls[w->taken].method, "POST") != 0); i++) {
        if (w->taken < w->count)
            script_answer(w, script_take(w, "GET", "/g"), 404, script_absent);
        else
            script_advance(w, 100);
    }
    post = script_take(w, "POST", "/leases");
    assert_string_equal(post->request.content_type, "application/json");
    script_answer(w, post, 201, script_stored(post, 10));
    script_event(w, LEASEHOLD_EVENT_STARTED_LEADING);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(managers_are_read_once_whichever_comes_first),
        cmocka_unit_test(an_answer_that_protobuf_cannot_show_is_asked_for_in_json),
        cmocka_unit_test(an_event_that_protobuf_cannot_show_is_asked_for_in_json),
        cmocka_unit_test(a_write_is_protobuf_once_the_server_has_used_it),
        cmocka_unit_test(a_release_is_answered_by_a_write_at_once),
        cmocka_unit_test(the_watch_of_a_leader_rests_while_its_line_is_slow),
        cmocka_unit_test(the_watch_of_a_standby_does_not_rest),
        cmocka_unit_test(renewals_restart_the_wait),
        cmocka_unit_test(deletion_is_a_hint),
        cmocka_unit_test(resumes_at_once_after_a_clean_end),
        cmocka_unit_test(does_not_spin_when_watches_end_at_once),
        cmocka_unit_test(starts_anew_when_its_version_is_gone),
        cmocka_unit_test(starts_anew_when_the_revision_went_back),
        cmocka_unit_test(a_quiet_watch_is_resumed),
        cmocka_unit_test(watches_any_version_when_the_newest_is_refused),
        cmocka_unit_test(does_not_spin_when_the_present_state_is_too_old),
        cmocka_unit_test(pauses_grow_while_it_cannot_be_opened),
        cmocka_unit_test(a_forbidden_watch_leaves_polling),
        cmocka_unit_test(silence_is_noticed_before_the_lease_is_over),
        cmocka_unit_test(a_grown_lease_lengthens_neither_the_silence_nor_a_pause),
        cmocka_unit_test(silence_is_noticed_whatever_the_lock_is_like),
        cmocka_unit_test(silence_is_noticed_sooner_once_a_read_finds_no_lock),
        cmocka_unit_test(a_refused_leader_keeps_its_watch_and_sees_the_next_one),
        cmocka_unit_test(silence_is_noticed_within_a_second_once_the_refused_work_has_ended),
        cmocka_unit_test(neighbours_and_garbage_are_not_believed),
        cmocka_unit_test(many_events_in_one_piece_and_one_in_many),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
