/* Answers that are not what was asked for: the sentence, the pause, and what is tried next. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "script.h"

static struct script *w;
static leasehold_group *g;
static struct call *get, *watch;

static void begin(void)
{
    w = script_open(NULL, NULL);
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    get = script_take(w, "GET", "/g");
    watch = script_take_watch(w, "watch=");
    script_stream_open(w, watch);
}

static void end(void)
{
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
}

static void warns(const char *part)
{
    const char *text = leasehold_event_text(script_event(w, LEASEHOLD_EVENT_WARNING));
    if (!strstr(text, part))
        fail_msg("\"%s\" does not say \"%s\"", text, part);
}

/* The next GET comes after this long, not before. */
static void reads_again_after(int ms)
{
    script_advance(w, ms - 1);
    script_nothing(w);
    script_advance(w, 500);
    script_take(w, "GET", "/g");
}

static void forbidden_says_which_rule_to_add(void **)
{
    begin();
    script_answer(w, get, 403, script_status(403, "Forbidden", "leases.coordination.k8s.io \"g\" is forbidden: User \"u\" cannot get"));
    warns("forbids to get leases in namespace default: add a rule to the Role: apiGroups: [\"coordination.k8s.io\"], resources: "
          "[\"leases\"], "
          "verbs: [\"get\"]");
    reads_again_after(2000);
    end();
}

#define FORBIDS(why) "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"message\":\"leases \\\"g\\\" is forbidden: " why "\"}"

static void refusals_of_a_create(void **)
{
    const struct {
        int status;
        const char *body, *part;
    } rows[] = {
        { 403, "", "forbids to create leases in namespace default" },
        { 403, FORBIDS("exceeded quota: q, requested: count/leases=1"),
          "refuses to create leases in namespace default: leases \"g\" is forbidden: exceeded quota: q" },
        { 403, FORBIDS("User \\\"u\\\" cannot create resource"), "forbids to create leases in namespace default: add a rule" },
        { 422, FORBIDS("ValidatingAdmissionPolicy 'p' with binding 'b' denied request: no"),
          "refuses to create leases in namespace default" },
        { 403, "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"message\":\"admission webhook \\\"w\\\" denied the request: no\"}",
          "refuses to create leases in namespace default" },
        { 401, "", "rejects the credentials (401)" },
        { 422, "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"message\":\"spec is odd\",\"code\":422}", "invalid: spec is odd" },
        { 404,
          "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"reason\":\"NotFound\",\"message\":\"namespaces \\\"default\\\" not "
          "found\",\"code\":404,"
          "\"details\":{\"name\":\"default\",\"kind\":\"namespaces\"}}",
          "namespaces \"default\" not found" },
        { 429, "", "answers 429 and asks to retry later: no reason given" },
        { 429, "The apiserver is shutting down, please try again later.\n", "answers 429 and asks to retry later: it is shutting down" },
        { 429, "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"message\":\"Too many requests\"}", "later: Too many requests" },
        { 400, "<html>no</html>", "as no Kubernetes API server does" },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        begin();
        script_answer(w, get, 404, script_absent);
        script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
        struct call *post = script_take(w, "POST", "/leases");
        script_answer(w, post, rows[i].status, rows[i].body);
        warns(rows[i].part);
        script_advance(w, 1999);
        script_nothing(w);
        script_advance(w, 500);
        post = script_take(w, "POST", "/leases");
        script_answer(w, post, 201, script_stored(post, 10));
        script_event(w, LEASEHOLD_EVENT_STARTED_LEADING);
        end();
    }
}

static void reads_that_make_no_sense(void **)
{
    const struct {
        int status;
        const char *body, *part;
    } rows[] = {
        { 200, "<html>hello</html>", "something that is not a Lease" },
        { 200, "", "something that is not a Lease" },
        { 200, "{}", "something that is not a Lease" },
        { 200, "{\"kind\":\"Lease\",\"apiVersion\":\"coordination.k8s.io/v1\",\"metadata\":{\"name\":\"g\",\"namespace\":\"default\"}}",
          "not a Lease" },
        { 404, "<html>404</html>", "as no Kubernetes API server does" },
        { 404, "{\"kind\":\"Status\",\"code\":404,\"message\":\"page not found\"}", "answers 404" },
        { 500, "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"message\":\"etcdserver: leader changed\",\"code\":500}",
          "etcdserver: leader changed" },
        { 503, "", "answers 503" },
        { 302, "", "answers 302" },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        begin();
        script_answer(w, get, rows[i].status, rows[i].body);
        warns(rows[i].part);
        script_nothing(w);
        script_advance(w, 3000);
        script_answer(w, script_take(w, "GET", "/g"), 404, script_absent);
        script_take(w, "POST", "/leases");
        script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
        end();
    }
}

static void another_object_is_none(void **)
{
    begin();
    char other[16384];
    strcpy(other, script_lease("b", 5, 15));
    memcpy(strstr(other, "\"name\":\"g\""), "\"name\":\"h\"", 10);
    script_answer(w, get, 200, other);
    warns("something that is not a Lease");
    end();
}

static void the_same_warning_comes_once_a_minute(void **)
{
    begin();
    int warnings = 0;
    script_answer(w, get, 503, "");
    for (int i = 0; i < 90; i++) {
        script_advance(w, 1000);
        for (; w->taken < w->count; w->taken++)
            if (w->calls[w->taken].waits && !w->calls[w->taken].request.stream)
                script_answer(w, &w->calls[w->taken], 503, "");
    }
    const leasehold_event *e;
    while (leasehold_service_next_event(w->s, &e) > 0)
        warnings += leasehold_event_kind(e) == LEASEHOLD_EVENT_WARNING;
    assert_int_equal(warnings, 2);
    end();
}

static void unknown_writes_are_settled_by_a_read(void **)
{
    const struct {
        enum transport_outcome outcome;
        int status;
        const char *body;
    } rows[] = {
        { TRANSPORT_TIMED_OUT, 0, "" },        { TRANSPORT_BROKEN, 0, "" },     { TRANSPORT_ANSWERED, 500, "" },
        { TRANSPORT_ANSWERED, 200, "<html>" }, { TRANSPORT_ANSWERED, 204, "" },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        begin();
        script_answer(w, get, 404, script_absent);
        struct call *post = script_take(w, "POST", "/leases");
        char stored[16384];
        strcpy(stored, script_stored(post, 10));
        if (rows[i].outcome == TRANSPORT_ANSWERED)
            script_answer(w, post, rows[i].status, rows[i].body);
        else
            script_fail(w, post, rows[i].outcome, "no answer");
        script_advance(w, 300);
        script_answer(w, script_take(w, "GET", "/g"), 200, stored); /* it was applied */
        const leasehold_event *e = NULL;
        bool started = false;
        while (leasehold_service_next_event(w->s, &e) > 0)
            started = started || leasehold_event_kind(e) == LEASEHOLD_EVENT_STARTED_LEADING;
        assert_true(started);
        end();
    }
}

static void what_never_left_is_tried_again_soon(void **)
{
    begin();
    script_answer(w, get, 404, script_absent);
    script_fail(w, script_take(w, "POST", "/leases"), TRANSPORT_NOT_SENT, "cannot connect to https://x: refused");
    script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
    warns("cannot connect to https://x: refused");
    script_advance(w, 200);
    script_take(w, "POST", "/leases");
    end();
}

static void retry_after_is_heard(void **)
{
    begin();
    script_answer(w, get, 429,
                  "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"message\":\"busy\",\"code\":429,\"details\":{\"retryAfterSeconds\":3}}");
    warns("busy");
    reads_again_after(3000);
    end();
}

static void a_lock_gone_under_a_put_is_read_again(void **)
{
    begin();
    script_answer(w, get, 200, script_lease(NULL, 5, 1));
    script_answer(w, script_take(w, "PUT", "/g"), 404, script_absent);
    script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
    script_no_event(w);
    script_answer(w, script_take(w, "GET", "/g"), 404, script_absent);
    script_nothing(w); /* somebody knew a record: its time is waited out */
    end();
}

/* ---- a server that starts ---- */

enum { UNREACHABLE = 0, STEP_MS = 10 };

struct period {
    int requests, watches;
    bool blames_role;
};

/* For `ms`, the server answers every request with `status`. The work stops as soon as it is asked to. */
static struct period server_answers(int status, int ms)
{
    struct period seen = {};
    for (int passed = 0; passed < ms; passed += STEP_MS) {
        script_advance(w, STEP_MS);
        while (w->taken < w->count) {
            struct call *c = &w->calls[w->taken++];
            seen.watches += c->request.stream;
            seen.requests += !c->request.stream;
            if (status == UNREACHABLE)
                script_fail(w, c, TRANSPORT_NOT_SENT, "refused");
            else
                script_answer(w, c, status, script_status(status, "Failure", "no"));
        }

        const leasehold_event *e = NULL;
        while (leasehold_service_next_event(w->s, &e) == 1) {
            seen.blames_role |= leasehold_event_kind(e) == LEASEHOLD_EVENT_WARNING && strstr(leasehold_event_text(e), "Role");
            if (leasehold_event_kind(e) == LEASEHOLD_EVENT_STOP_WORK)
                assert_int_equal(leasehold_group_work_stopped(g, leasehold_event_term(e)), 0);
        }
    }
    return seen;
}

static void begin_to_lead(void)
{
    w = script_open(NULL, NULL);
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    watch = script_lead(w);
}

static void the_last_leader_retries_soon_until_the_server_has_had_time_to_start(void **)
{
    const int outages[] = { UNREACHABLE, 503 };
    for (size_t i = 0; i < sizeof outages / sizeof *outages; i++) {
        begin_to_lead();
        server_answers(outages[i], 16000);
        assert_false(server_answers(403, 2000).blames_role);

        struct period starting = server_answers(403, 2500);
        assert_false(starting.blames_role);
        assert_true(starting.requests >= 10);

        assert_true(server_answers(403, 3000).blames_role);
        assert_true(server_answers(403, 10000).requests <= 10);
        end();
    }
}

static void the_last_leader_looks_for_the_server_four_times_a_second(void **)
{
    begin_to_lead();
    server_answers(UNREACHABLE, 16000);
    assert_in_range(server_answers(UNREACHABLE, 5000).requests, 20, 25);
    end();
}

static void a_standby_and_its_watch_wait_for_a_starting_server(void **)
{
    begin();
    script_answer(w, get, 200, script_lease("other", 10, 60));
    script_fail(w, watch, TRANSPORT_BROKEN, "reset");
    server_answers(UNREACHABLE, 10000);

    struct period starting = server_answers(403, 4900);
    assert_false(starting.blames_role);
    assert_true(starting.watches >= 2);
    assert_in_range(starting.requests, 4, 6);
    end();
}

static void a_missing_role_is_named_at_once_without_an_outage(void **)
{
    begin_to_lead();
    assert_true(server_answers(403, 4000).blames_role);
    end();

    /* At a first start the network may not be ready yet. */
    begin();
    script_fail(w, get, TRANSPORT_NOT_SENT, "refused");
    assert_true(server_answers(403, 200).blames_role);
    end();
}

static void a_server_that_fails_now_and_then_does_not_hide_a_missing_role(void **)
{
    bool blames_role = false;
    begin_to_lead();
    for (int i = 0; i < 3; i++) {
        server_answers(503, 3100);
        blames_role |= server_answers(403, 3100).blames_role;
    }
    assert_true(blames_role);
    end();
}

/* The lock of the same name in another namespace has another leader. */
static void an_object_of_another_namespace_or_kind_is_none(void **)
{
    static const char *const words[] = { "\"default\"", "\"Lease\"" };
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        char other[16384];
        begin();
        strcpy(other, script_lease("b", 5, 15));
        strstr(other, words[i])[1] = 'x';
        script_answer(w, get, 200, other);
        warns("something that is not a Lease");
        script_no_event(w);
        end();
    }
}

/* A proxy may have passed it on. So it begins no term, and a read decides. */
static void a_write_with_a_strange_status_may_have_been_applied(void **)
{
    static const int statuses[] = { 100, 307 };
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        char stored[16384];
        begin();
        script_answer(w, get, 404, script_absent);
        struct call *post = script_take(w, "POST", "/leases");
        strcpy(stored, script_stored(post, 10));
        script_answer(w, post, statuses[i], stored);
        assert_false(leasehold_group_is_leading(g));

        script_advance(w, 1000);
        script_answer(w, script_take(w, "GET", "/g"), 200, stored);
        assert_true(leasehold_group_is_leading(g));
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forbidden_says_which_rule_to_add),
        cmocka_unit_test(refusals_of_a_create),
        cmocka_unit_test(reads_that_make_no_sense),
        cmocka_unit_test(another_object_is_none),
        cmocka_unit_test(the_same_warning_comes_once_a_minute),
        cmocka_unit_test(unknown_writes_are_settled_by_a_read),
        cmocka_unit_test(what_never_left_is_tried_again_soon),
        cmocka_unit_test(retry_after_is_heard),
        cmocka_unit_test(a_lock_gone_under_a_put_is_read_again),
        cmocka_unit_test(the_last_leader_retries_soon_until_the_server_has_had_time_to_start),
        cmocka_unit_test(the_last_leader_looks_for_the_server_four_times_a_second),
        cmocka_unit_test(a_standby_and_its_watch_wait_for_a_starting_server),
        cmocka_unit_test(a_missing_role_is_named_at_once_without_an_outage),
        cmocka_unit_test(a_server_that_fails_now_and_then_does_not_hide_a_missing_role),
        cmocka_unit_test(an_object_of_another_namespace_or_kind_is_none),
        cmocka_unit_test(a_write_with_a_strange_status_may_have_been_applied),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
