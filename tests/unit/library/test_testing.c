/* The test double as its users see it: linked with libleasehold-testing and nothing else of the house. */
#include <leasehold/testing.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define SECOND UINT64_C(1000000000)

static leasehold_service *open_service(leasehold_options *o)
{
    leasehold_service *s = NULL;
    if (leasehold_service_open(&s, o) < 0)
        fail_msg("%s", leasehold_options_error(o));
    return s;
}

static leasehold_group *stand(leasehold_service *s, const char *name, int role)
{
    leasehold_group *g = NULL;
    assert_int_equal(leasehold_group_open(&g, s, name, role, NULL), 0);
    return g;
}

/* The next event of this kind; others are passed over. NULL: none waits. */
static const leasehold_event *next(leasehold_service *s, int kind)
{
    const leasehold_event *e;
    while (leasehold_service_next_event(s, &e) > 0)
        if (leasehold_event_kind(e) == kind)
            return e;
    return NULL;
}

static void leads_and_loses(void **)
{
    leasehold_service *s = open_service(NULL);
    leasehold_group *g = stand(s, "reports", LEASEHOLD_CANDIDATE);
    assert_false(leasehold_group_is_leading(g));
    assert_int_equal(leasehold_testing_make_leader(g), 0);
    assert_true(leasehold_group_is_leading(g));
    const leasehold_event *e = next(s, LEASEHOLD_EVENT_STARTED_LEADING);
    assert_non_null(e);
    assert_int_equal(leasehold_event_boot_ns(e), leasehold_testing_now_ns(s));
    char lock[4096];
    assert_true(leasehold_testing_lock(g, lock, sizeof lock) > 0);
    assert_non_null(strstr(lock, leasehold_group_identity(g)));

    assert_int_equal(leasehold_testing_advance(s, 3600 * SECOND), 0);
    assert_true(leasehold_group_is_leading(g));
    assert_null(next(s, LEASEHOLD_EVENT_STOP_WORK));

    assert_int_equal(leasehold_testing_lose(g), 0);
    assert_false(leasehold_group_is_leading(g));
    e = next(s, LEASEHOLD_EVENT_STOP_WORK);
    assert_non_null(e);
    assert_true(leasehold_event_must_kill(e));
    assert_int_equal(leasehold_testing_make_leader(g), LEASEHOLD_ERR_STATE);
    assert_int_equal(leasehold_group_work_stopped(g, leasehold_event_term(e)), 0);
    assert_int_equal(leasehold_testing_advance(s, 60 * SECOND), 0);
    char leader[256];
    assert_int_equal(leasehold_group_leader(g, leader, sizeof leader), 13);
    assert_string_equal(leader, "somebody-else");
    assert_false(leasehold_group_is_leading(g));

    assert_int_equal(leasehold_testing_make_leader(g), 0);
    e = next(s, LEASEHOLD_EVENT_STARTED_LEADING);
    assert_int_equal(leasehold_event_term(e), 2);
    leasehold_group_unref(g);
    leasehold_service_unref(s);
}

static void a_configmap_has_the_locks_of_several_groups(void **)
{
    char lock[4096], leader[256];
    leasehold_options *o = leasehold_options_new();
    assert_int_equal(leasehold_options_set(o, "lock", "configmap"), 0);
    assert_int_equal(leasehold_options_set(o, "lock-name", "locks"), 0);
    leasehold_service *s = open_service(o);
    leasehold_group *a = stand(s, "a", LEASEHOLD_CANDIDATE), *b = stand(s, "b", LEASEHOLD_CANDIDATE);
    assert_int_equal(leasehold_testing_let_lead(a, "another"), 0);
    assert_int_equal(leasehold_testing_make_leader(b), 0);
    assert_int_equal(leasehold_testing_advance(s, 60 * SECOND), 0);
    assert_int_equal(leasehold_group_leader(a, leader, sizeof leader), 7);
    assert_string_equal(leader, "another");
    assert_true(leasehold_group_is_leading(b));
    assert_true(leasehold_testing_lock(a, lock, sizeof lock) > 0);
    assert_non_null(strstr(lock, "\"leader.pod.a\":\"another\""));

    assert_int_equal(leasehold_testing_let_go(a, true), 0);
    assert_int_equal(leasehold_testing_advance(s, 5 * SECOND), 0);
    assert_true(leasehold_group_is_leading(a));
    assert_int_equal(leasehold_testing_lose(a), 0);
    assert_false(leasehold_group_is_leading(a));
    assert_true(leasehold_group_is_leading(b));
    leasehold_group_unref(a);
    leasehold_group_unref(b);
    leasehold_service_unref(s);
    leasehold_options_unref(o);
}

static void the_lock_can_be_read_after_the_end(void **)
{
    leasehold_service *s = open_service(NULL), *other = open_service(NULL);
    leasehold_group *g = stand(s, "reports", LEASEHOLD_CANDIDATE);
    char lock[4096];
    assert_int_equal(leasehold_testing_make_leader(g), 0);
    leasehold_group_work_stopped(g, 1);
    leasehold_service_stop(s);
    assert_int_equal(leasehold_service_run(s, NULL, NULL), 0);
    assert_true(leasehold_testing_lock(g, lock, sizeof lock) > 0);
    assert_non_null(strstr(lock, "\"released\\\":true"));
    leasehold_service_unref(s);
    assert_int_equal(leasehold_testing_lock(g, lock, sizeof lock), LEASEHOLD_ERR_STATE);
    leasehold_group_unref(g);
    leasehold_service_unref(other);
}

static void a_hanging_server_ends_the_term_in_time(void **)
{
    leasehold_service *s = open_service(NULL);
    leasehold_group *g = stand(s, "g", LEASEHOLD_CANDIDATE);
    assert_int_equal(leasehold_testing_make_leader(g), 0);
    leasehold_testing_hang(s, true);
    struct leasehold_term term = { .size = sizeof term };
    assert_int_equal(leasehold_group_term(g, &term), 1);
    assert_true(term.leading_until_ns == leasehold_testing_now_ns(s) + 10 * SECOND);
    leasehold_testing_advance(s, 10 * SECOND - 1);
    assert_true(leasehold_group_is_leading(g));
    leasehold_testing_advance(s, 1);
    assert_false(leasehold_group_is_leading(g));
    const leasehold_event *e = next(s, LEASEHOLD_EVENT_STOP_WORK);
    assert_int_equal(leasehold_event_reason(e), LEASEHOLD_REASON_RENEW_DEADLINE);
    leasehold_testing_hang(s, false);
    assert_int_equal(leasehold_group_work_stopped(g, 1), 0);
    leasehold_testing_advance(s, 5 * SECOND); /* the record is still ours: lead again at once */
    assert_true(leasehold_group_is_leading(g));
    leasehold_group_unref(g);
    leasehold_service_unref(s);
}

static void a_short_outage_is_survived_and_a_freeze_is_not(void **)
{
    leasehold_service *s = open_service(NULL);
    leasehold_group *g = stand(s, "g", LEASEHOLD_CANDIDATE);
    assert_int_equal(leasehold_testing_make_leader(g), 0);
    leasehold_testing_cut(s, true);
    leasehold_testing_advance(s, 6 * SECOND);
    leasehold_testing_cut(s, false);
    leasehold_testing_advance(s, 20 * SECOND);
    assert_null(next(s, LEASEHOLD_EVENT_STOP_WORK));
    leasehold_testing_refuse(s, 403);
    leasehold_testing_advance(s, 4 * SECOND);
    const leasehold_event *e = next(s, LEASEHOLD_EVENT_WARNING);
    assert_non_null(strstr(leasehold_event_text(e), "forbids to update leases"));
    leasehold_testing_refuse(s, 0);
    leasehold_testing_advance(s, 4 * SECOND);
    assert_true(leasehold_group_is_leading(g));
    leasehold_testing_freeze(s, 30 * SECOND);
    assert_false(leasehold_group_is_leading(g));
    assert_non_null(next(s, LEASEHOLD_EVENT_STOP_WORK));
    leasehold_group_unref(g);
    leasehold_service_unref(s);
}

/* The server returns a second after the end of the term, and the work never stops. */
static void expect_stop_renewed_for(const char *stop_timeout, uint64_t limit_ns)
{
    leasehold_options *o = leasehold_options_new();
    assert_int_equal(leasehold_options_set(o, "extended-events", "yes"), 0);
    assert_int_equal(leasehold_options_set(o, "stop-timeout", stop_timeout), 0);
    leasehold_service *s = open_service(o);
    leasehold_group *g = stand(s, "reports", LEASEHOLD_CANDIDATE);
    assert_int_equal(leasehold_testing_make_leader(g), 0);
    assert_int_equal(leasehold_testing_cut(s, true), 0);
    assert_int_equal(leasehold_testing_advance(s, 11 * SECOND), 0);
    const leasehold_event *e = next(s, LEASEHOLD_EVENT_STOP_WORK);
    assert_non_null(e);
    uint64_t asked_ns = leasehold_event_boot_ns(e), first_stop_by_ns = leasehold_event_stop_by_ns(e);

    assert_int_equal(leasehold_testing_cut(s, false), 0);
    assert_int_equal(leasehold_testing_advance(s, 10 * limit_ns), 0);
    e = next(s, LEASEHOLD_EVENT_EXTENDED);
    assert_non_null(e);
    assert_in_range(leasehold_event_boot_ns(e) - asked_ns, limit_ns - 4 * SECOND, limit_ns);
    assert_true(leasehold_event_stop_by_ns(e) > first_stop_by_ns + limit_ns);
    assert_int_equal(leasehold_event_leading_until_ns(e), asked_ns);
    leasehold_group_unref(g);
    leasehold_service_unref(s);
    leasehold_options_unref(o);
}

static void a_stop_is_renewed_for_a_limited_time(void **)
{
    expect_stop_renewed_for("4s", 25 * SECOND);
    expect_stop_renewed_for("60s", 60 * SECOND);
}

static void candidates_share_a_world(void **)
{
    leasehold_options *o = leasehold_options_new();
    leasehold_service *a = open_service(o);
    assert_int_equal(leasehold_testing_share(o, a), 0);
    leasehold_options_set(o, "identity", "b");
    leasehold_service *b = open_service(o);
    leasehold_options_unref(o);
    leasehold_group *ga = stand(a, "g", LEASEHOLD_CANDIDATE), *gb = stand(b, "g", LEASEHOLD_CANDIDATE);
    assert_int_equal(leasehold_testing_make_leader(ga), 0);
    assert_int_equal(leasehold_testing_make_leader(gb), 0);
    assert_true(leasehold_group_is_leading(gb));
    assert_false(leasehold_group_is_leading(ga));
    assert_non_null(next(a, LEASEHOLD_EVENT_STOP_WORK));
    leasehold_group_unref(ga);
    leasehold_service_unref(a);
    assert_int_equal(leasehold_testing_make_leader(gb), 0);
    leasehold_group_unref(gb);
    leasehold_service_unref(b);
}

static void others_give_back_or_die(void **)
{
    leasehold_service *s = open_service(NULL);
    leasehold_group *g = stand(s, "g", LEASEHOLD_CANDIDATE);
    assert_int_equal(leasehold_testing_let_lead(g, "b"), 0);
    leasehold_testing_advance(s, 300 * SECOND);
    assert_false(leasehold_group_is_leading(g));
    assert_string_equal(leasehold_event_holder(next(s, LEASEHOLD_EVENT_LEADER_CHANGED)), "b");
    assert_int_equal(leasehold_testing_let_go(g, true), 0);
    assert_true(leasehold_group_is_leading(g));
    leasehold_service_unref(s);
    leasehold_group_unref(g);

    s = open_service(NULL);
    g = stand(s, "g", LEASEHOLD_CANDIDATE);
    leasehold_testing_let_lead(g, "b");
    leasehold_testing_let_go(g, false);
    leasehold_testing_advance(s, 14 * SECOND);
    assert_false(leasehold_group_is_leading(g));
    leasehold_testing_advance(s, 2 * SECOND);
    assert_true(leasehold_group_is_leading(g));
    leasehold_service_unref(s);
    leasehold_group_unref(g);
}

static int stop_at_start(void *, const leasehold_event *e)
{
    return leasehold_event_kind(e) == LEASEHOLD_EVENT_STARTED_LEADING ? 5 : 0;
}

static void loops_and_threads_work_as_with_the_real_one(void **)
{
    leasehold_service *s = open_service(NULL);
    assert_int_equal(leasehold_group_open(NULL, s, "g", LEASEHOLD_CANDIDATE, NULL), 0);
    assert_int_equal(leasehold_service_run(s, stop_at_start, NULL), 5);
    struct pollfd fd = { .fd = leasehold_service_fd(s), .events = POLLIN };
    while (next(s, 0))
        ;
    assert_int_equal(leasehold_service_dispatch(s), 0);
    assert_int_equal(poll(&fd, 1, 0), 0);
    leasehold_service_unref(s);

    s = open_service(NULL);
    assert_int_equal(leasehold_service_start_thread(s), 0);
    leasehold_group *g = stand(s, "g", LEASEHOLD_CANDIDATE);
    assert_int_equal(leasehold_service_run(s, stop_at_start, NULL), 5);
    assert_true(leasehold_group_is_leading(g));
    assert_int_equal(leasehold_service_stop(s), 0);
    assert_int_equal(leasehold_group_work_stopped(g, 1), 0);
    assert_int_equal(leasehold_service_run(s, NULL, NULL), 0);
    leasehold_group_unref(g);
    leasehold_service_unref(s);
}

/* The names of the members as known, with a question mark where not ready. */
static const char *names(leasehold_roster *r)
{
    static char text[512];
    leasehold_members *m = NULL;
    text[0] = '\0';
    if (leasehold_roster_members(r, &m) != 1)
        return NULL;
    for (size_t i = 0; i < leasehold_members_count(m); i++) {
        strcat(text, leasehold_members_name(m, i));
        strcat(text, leasehold_members_ready(m, i) ? " " : "? ");
    }
    leasehold_members_unref(m);
    return text;
}

static void members_come_and_go(void **)
{
    leasehold_options *o = leasehold_options_new();
    leasehold_options_set(o, "selector", "app=x");
    leasehold_service *s = open_service(o);
    leasehold_roster *r = NULL;
    assert_int_equal(leasehold_testing_put_pod(s, "a", "app=x", true), 0);
    assert_int_equal(leasehold_testing_put_pod(s, "z", "app=y", true), 0);
    assert_int_equal(leasehold_roster_open(&r, s, NULL), 0);
    assert_null(names(r));
    leasehold_service_dispatch(s);
    assert_string_equal(names(r), "a ");
    assert_non_null(next(s, LEASEHOLD_EVENT_MEMBERS_CHANGED));
    assert_int_equal(leasehold_testing_put_pod(s, "b", "app=x,tier=web", false), 0);
    assert_string_equal(names(r), "a b? ");
    assert_int_equal(leasehold_testing_put_pod(s, "b", "app=x", true), 0);
    assert_string_equal(names(r), "a b ");
    assert_int_equal(leasehold_testing_delete_pod(s, "a"), 0);
    assert_int_equal(leasehold_testing_put_pod(s, "b", "app=y", true), 0);
    assert_string_equal(names(r), "");
    assert_non_null(next(s, LEASEHOLD_EVENT_MEMBERS_CHANGED));
    assert_int_equal(leasehold_testing_delete_pod(s, "a"), LEASEHOLD_ERR_STATE);
    assert_int_equal(leasehold_testing_put_pod(s, "Not A Name", NULL, true), LEASEHOLD_ERR_ARGUMENT);
    assert_int_equal(leasehold_testing_put_pod(s, "a", "x", true), LEASEHOLD_ERR_ARGUMENT);
    /* Cut off, then back: what happened meanwhile is known. */
    leasehold_testing_cut(s, true);
    assert_int_equal(leasehold_testing_put_pod(s, "c", "app=x", true), 0);
    assert_string_equal(names(r), "");
    leasehold_testing_cut(s, false);
    leasehold_testing_advance(s, 60 * SECOND);
    assert_string_equal(names(r), "c ");
    leasehold_roster_unref(r);
    leasehold_service_unref(s);
    leasehold_options_unref(o);
}

/* Any of three candidates, its work stopped as soon as it is asked to. */
static bool somebody_leads(leasehold_service *const *s, leasehold_group *const *g, int count)
{
    bool led = false;
    for (int i = 0; i < count; i++) {
        const leasehold_event *e;
        while ((e = next(s[i], LEASEHOLD_EVENT_STOP_WORK)))
            leasehold_group_work_stopped(g[i], leasehold_event_term(e));
        led = led || leasehold_group_is_leading(g[i]);
    }
    return led;
}

enum { CANDIDATES = 3, OUTAGES = 1000, TICK_MS = 50 };

/* The server is away half of the time, for up to 2 s with a renew deadline of 2.5 s. Few terms end by it, and the next one comes soon. */
static void an_unreliable_server_has_a_leader_most_of_the_time(void **)
{
    leasehold_service *s[CANDIDATES] = { NULL };
    leasehold_group *g[CANDIDATES];
    leasehold_options *o = leasehold_options_new();
    leasehold_options_set(o, "lease-duration", "4s");
    leasehold_options_set(o, "renew-deadline", "2500ms");
    leasehold_options_set(o, "retry-period", "500ms");
    for (int i = 0; i < CANDIDATES; i++) {
        leasehold_options_set(o, "identity", (const char *[]){ "a", "b", "c" }[i]);
        assert_int_equal(leasehold_testing_share(o, s[0]), 0);
        s[i] = open_service(o);
        g[i] = stand(s[i], "g", LEASEHOLD_CANDIDATE);
    }
    leasehold_options_unref(o);
    assert_int_equal(leasehold_testing_make_leader(g[0]), 0);
    static const int answers[] = { 0, 0, 500, 429 };
    unsigned random = 1, led = 0, samples = 0;
    for (int i = 0; i < 2 * OUTAGES; i++) {
        random = random * 1103515245 + 12345;
        unsigned kind = random / 65536 % 4, ticks = 1 + random / 1048576 % (2000 / TICK_MS);
        bool away = i % 2 == 0;
        leasehold_testing_hang(s[0], away && kind == 0);
        leasehold_testing_cut(s[0], away && kind == 1);
        leasehold_testing_refuse(s[0], away ? answers[kind] : 0);
        for (unsigned tick = 0; tick < ticks; tick++, samples++) {
            leasehold_testing_advance(s[0], TICK_MS * SECOND / 1000);
            led += somebody_leads(s, g, CANDIDATES);
        }
    }
    print_message("somebody led in %u of %u moments\n", led, samples);
    assert_true(led > samples / 10 * 9);
    for (int i = 0; i < CANDIDATES; i++) {
        leasehold_group_unref(g[i]);
        leasehold_service_unref(s[i]);
    }
}

static leasehold_options *options_with(const char *const pairs[])
{
    leasehold_options *o = leasehold_options_new();
    for (; *pairs; pairs += 2)
        assert_int_equal(leasehold_options_set(o, pairs[0], pairs[1]), 0);
    return o;
}

/* The last thing to end is the request for an Event of Kubernetes. */
static void a_service_closes_after_its_last_notice(void **)
{
    leasehold_options *o = options_with((const char *const[]){ "identity", "p-0", "kubernetes-events", "yes", NULL });
    leasehold_service *s = open_service(o);
    leasehold_group *g = stand(s, "reports", LEASEHOLD_CANDIDATE);
    assert_int_equal(leasehold_testing_make_leader(g), 0);
    assert_int_equal(leasehold_testing_lose(g), 0);
    const leasehold_event *e = next(s, LEASEHOLD_EVENT_STOP_WORK);
    assert_non_null(e);
    assert_int_equal(leasehold_group_work_stopped(g, leasehold_event_term(e)), 0);
    assert_int_equal(leasehold_service_stop(s), 0);
    assert_int_equal(leasehold_testing_advance(s, 60 * SECOND), 0);
    while ((e = next(s, LEASEHOLD_EVENT_CLOSED)) && leasehold_event_group(e))
        ;
    assert_non_null(e);
    leasehold_group_unref(g);
    leasehold_service_unref(s);
    leasehold_options_unref(o);
}

static void a_group_that_is_held_back_stays_so_after_it_resigns(void **)
{
    leasehold_options *o = options_with((const char *const[]){ "identity", "p-0", "balance", "one", "selector", "app=x", NULL });
    leasehold_service *s = open_service(o);
    assert_int_equal(leasehold_testing_put_pod(s, "p-0", "app=x", true), 0);
    leasehold_group *g[2] = { stand(s, "a", LEASEHOLD_CANDIDATE), stand(s, "b", LEASEHOLD_CANDIDATE) };
    leasehold_testing_advance(s, 30 * SECOND);
    bool first = leasehold_group_is_leading(g[0]);
    assert_int_equal(leasehold_group_is_leading(g[1]), !first);
    assert_int_equal(leasehold_group_resign(g[first], SECOND), 0);
    leasehold_testing_advance(s, 60 * SECOND);
    assert_int_equal(leasehold_group_is_leading(g[0]), first);
    assert_int_equal(leasehold_group_is_leading(g[1]), !first);
    leasehold_group_unref(g[0]);
    leasehold_group_unref(g[1]);
    leasehold_service_unref(s);
    leasehold_options_unref(o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leads_and_loses),
        cmocka_unit_test(an_unreliable_server_has_a_leader_most_of_the_time),
        cmocka_unit_test(members_come_and_go),
        cmocka_unit_test(a_configmap_has_the_locks_of_several_groups),
        cmocka_unit_test(the_lock_can_be_read_after_the_end),
        cmocka_unit_test(a_hanging_server_ends_the_term_in_time),
        cmocka_unit_test(a_short_outage_is_survived_and_a_freeze_is_not),
        cmocka_unit_test(a_stop_is_renewed_for_a_limited_time),
        cmocka_unit_test(candidates_share_a_world),
        cmocka_unit_test(others_give_back_or_die),
        cmocka_unit_test(loops_and_threads_work_as_with_the_real_one),
        cmocka_unit_test(a_service_closes_after_its_last_notice),
        cmocka_unit_test(a_group_that_is_held_back_stays_so_after_it_resigns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
