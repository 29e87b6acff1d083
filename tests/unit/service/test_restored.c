/* Locks that a tool has created, restored or moved: fencing tokens that go backwards, and Leases without an author. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "script.h"
#include "service/group.h"

#define RELEASED(token)                                                                                                                    \
    "\"leasehold.dev/term\":\"{\\\"holder\\\":\\\"b\\\",\\\"nonce\\\":\\\"00000000000b0000\\\",\\\"transitions\\\":0,"                     \
    "\\\"leaseDurationMs\\\":15000,\\\"released\\\":true,\\\"token\\\":\\\"" #token "\\\"}\""
#define KEPT(token) "\"leasehold.dev/highest-token\":\"" #token "\""

enum { RENEW_MS = 3334 };

static struct script *w;
static leasehold_group *g;
static struct call *watch;
static int about_tokens, about_authors; /* lines of the log */

static void count(void *, int level, const char *line)
{
    about_tokens += level == LEASEHOLD_LOG_WARNING && strstr(line, "fencing tokens go backwards");
    about_authors += level == LEASEHOLD_LOG_ERROR && strstr(line, "does not say who wrote Lease g");
}

static const char *free_lease(unsigned version, const char *annotations)
{
    static char text[1024];
    snprintf(text, sizeof text,
             "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"metadata\":{\"name\":\"g\",\"namespace\":\"default\","
             "\"uid\":\"11111111-2222-3333-4444-555555555555\",\"resourceVersion\":\"%u\",\"annotations\":{%s}},\"spec\":{}}",
             version, annotations);
    return text;
}

static void begins(int role, const char *lease)
{
    about_tokens = about_authors = 0;
    w = script_open(NULL, NULL);
    leasehold_options_set_log(w->s->options, count, NULL);
    g = script_group(w, "g", role);
    struct call *get = script_take(w, "GET", "/g");
    watch = script_take_watch(w, "watch=");
    script_stream_open(w, watch);
    script_answer(w, get, 200, lease);
}

static int ends(void **)
{
    leasehold_group_unref(g);
    script_close(w);
    return 0;
}

static void watch_shows(const char *lease)
{
    char line[2048];
    snprintf(line, sizeof line, "{\"type\":\"MODIFIED\",\"object\":%s}\n", lease);
    script_stream(w, watch, line);
}

/* The server stores the next write as this version. */
static struct call *writes(unsigned version)
{
    struct call *put = script_take(w, "PUT", "/g");
    script_answer(w, put, 200, script_stored(put, version));
    return put;
}

static struct call *renews(unsigned version)
{
    script_advance(w, RENEW_MS);
    return writes(version);
}

static void a_higher_token_is_reported_once_and_kept_in_the_lock(void **)
{
    begins(LEASEHOLD_CANDIDATE, free_lease(7, RELEASED(900)));
    script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
    const char *text = leasehold_event_text(script_event(w, LEASEHOLD_EVENT_WARNING));
    assert_non_null(strstr(text, "a term had the token 900, but the lock's version is 7"));
    assert_non_null(strstr(writes(8)->body, KEPT(900)));
    assert_non_null(strstr(renews(9)->body, KEPT(900)));
    assert_int_equal(about_tokens, 1);
}

static void a_later_process_warns_too(void **)
{
    begins(LEASEHOLD_CANDIDATE, free_lease(9, RELEASED(8) "," KEPT(900)));
    assert_int_equal(about_tokens, 1);
}

static void a_cluster_that_has_caught_up_needs_no_warning(void **)
{
    begins(LEASEHOLD_CANDIDATE, free_lease(900, RELEASED(8) "," KEPT(900)));
    writes(901);
    assert_int_equal(about_tokens, 0);
}

static void an_annotation_that_was_removed_stays_away(void **)
{
    begins(LEASEHOLD_CANDIDATE, free_lease(7, RELEASED(900)));
    struct call *put = writes(8);
    *strstr(put->body, "highest-token") = 'x';
    watch_shows(script_stored(put, 9));
    assert_null(strstr(renews(10)->body, "highest-token"));
}

static void an_old_event_of_the_watch_is_no_restore(void **)
{
    begins(LEASEHOLD_CANDIDATE, free_lease(7, RELEASED(5)));
    writes(8);
    watch_shows(free_lease(4, RELEASED(3) "," KEPT(900)));
    assert_null(strstr(renews(9)->body, "highest-token"));
    assert_int_equal(about_tokens, 0);
}

/* We lead with the token 900, and then read the Lease of an earlier time. */
static void etcd_is_restored(void)
{
    begins(LEASEHOLD_CANDIDATE, free_lease(899, RELEASED(5)));
    writes(900);
    script_advance(w, RENEW_MS);
    script_answer(w, script_take(w, "PUT", "/g"), 409, script_status(409, "Conflict", "modified"));
    script_answer(w, script_take(w, "GET", "/g"), 200, free_lease(7, RELEASED(5)));
}

/* The mark goes back together with the version, so only a process that has seen the later token can know. */
static void a_restored_etcd_is_noticed_from_memory(void **)
{
    etcd_is_restored();
    watch_shows(free_lease(8, RELEASED(8)));
    watch_shows(free_lease(9, RELEASED(9)));
    assert_int_equal(about_tokens, 1);
}

static void a_restore_that_raises_the_revision_needs_no_warning(void **)
{
    etcd_is_restored();
    watch_shows(free_lease(1000000008, RELEASED(1000000008)));
    assert_int_equal(about_tokens, 0);
}

static void an_observer_only_logs(void **)
{
    begins(LEASEHOLD_OBSERVER, free_lease(7, RELEASED(900)));
    script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
    script_no_event(w);
    assert_int_equal(about_tokens, 1);
}

static void a_handover_request_of_the_old_cluster_ends_no_term(void **)
{
    begins(LEASEHOLD_CANDIDATE,
           free_lease(7, RELEASED(900) ",\"leasehold.dev/handover\":\"{\\\"token\\\":\\\"900\\\",\\\"exact\\\":false}\""));
    writes(8);
    renews(9);
    assert_true(leasehold_group_is_leading(g));
}

static void a_lease_that_gets_no_author_is_logged_once(void **)
{
    begins(LEASEHOLD_CANDIDATE, free_lease(7, ""));
    assert_int_equal(about_authors, 0);
    assert_non_null(strstr(writes(8)->body, "\"managedFields\":[{\"manager\":\"leasehold\""));
    renews(9);
    assert_int_equal(about_authors, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_higher_token_is_reported_once_and_kept_in_the_lock, ends),
        cmocka_unit_test_teardown(a_later_process_warns_too, ends),
        cmocka_unit_test_teardown(a_cluster_that_has_caught_up_needs_no_warning, ends),
        cmocka_unit_test_teardown(an_annotation_that_was_removed_stays_away, ends),
        cmocka_unit_test_teardown(an_old_event_of_the_watch_is_no_restore, ends),
        cmocka_unit_test_teardown(a_restored_etcd_is_noticed_from_memory, ends),
        cmocka_unit_test_teardown(a_restore_that_raises_the_revision_needs_no_warning, ends),
        cmocka_unit_test_teardown(an_observer_only_logs, ends),
        cmocka_unit_test_teardown(a_handover_request_of_the_old_cluster_ends_no_term, ends),
        cmocka_unit_test_teardown(a_lease_that_gets_no_author_is_logged_once, ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
