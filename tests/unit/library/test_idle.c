/* leasehold_service_idle(), with the library and with the test double. Each test runs without and with the library's thread. */
#include <leasehold/testing.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "stage.h"

#define MS UINT64_C(1000000)
#define HOUR (3600000 * MS)
enum { GROUPS = 3, SIGNAL_EVERY_US = 5000 };

static const char *const names[GROUPS] = { "reports", "mails", "checks" };
static struct stage *stage;
static leasehold_service *service;
static leasehold_group *groups[GROUPS];

static int open_without_thread(void **)
{
    stage = stage_open();
    leasehold_options *o = stage_options(stage);
    assert_int_equal(leasehold_service_open(&service, o), 0);
    leasehold_options_unref(o);
    return 0;
}

static int open_with_thread(void **state)
{
    open_without_thread(state);
    return leasehold_service_start_thread(service);
}

static int free_all(void **)
{
    for (int i = 0; i < GROUPS; i++)
        groups[i] = leasehold_group_unref(groups[i]);
    service = leasehold_service_unref(service);
    stage_close(stage);
    return 0;
}

static void campaign(int i)
{
    assert_int_equal(leasehold_group_open(&groups[i], service, names[i], LEASEHOLD_CANDIDATE, NULL), 0);
}

/* Leaves STARTED_LEADING unread. */
static void lead(int i)
{
    campaign(i);
    stage_lead(service, groups[i]);
}

static void rejects_null(void **)
{
    assert_int_equal(leasehold_service_idle(NULL, 0), LEASEHOLD_ERR_ARGUMENT);
    assert_int_equal(leasehold_service_idle(NULL, LEASEHOLD_FOREVER), LEASEHOLD_ERR_ARGUMENT);
}

static void rejects_a_forked_child(void **)
{
    pid_t child = fork();
    if (child == 0)
        _exit(leasehold_service_idle(service, LEASEHOLD_FOREVER) != LEASEHOLD_ERR_FORKED);
    int status = -1;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void keeps_the_term_and_drops_its_events(void **)
{
    lead(0);
    assert_int_equal(leasehold_service_idle(service, 0), 1);
    assert_int_equal(leasehold_service_idle(service, 20 * MS), 1);

    struct leasehold_term term = { .size = sizeof term };
    assert_int_equal(leasehold_group_term(groups[0], &term), 1);
    assert_int_equal(term.number, 1);
    const leasehold_event *e;
    while (leasehold_service_next_event(service, &e) > 0)
        assert_int_not_equal(leasehold_event_kind(e), LEASEHOLD_EVENT_STARTED_LEADING);
}

static void releases_only_the_group_that_resigns(void **)
{
    lead(0);
    lead(1);
    assert_int_equal(leasehold_group_resign(groups[1], LEASEHOLD_FOREVER), 0);
    assert_false(stage_is_released(stage, service, names[1]));

    while (!stage_is_released(stage, service, names[1]))
        assert_int_equal(leasehold_service_idle(service, 5 * MS), 1);
    assert_false(leasehold_group_is_leading(groups[1]));
    assert_true(leasehold_group_is_leading(groups[0]));
}

/* The unread STARTED_LEADING must not end the wait. */
static void closes_all_groups_after_a_stop(void **)
{
    for (int i = 0; i < GROUPS; i++)
        lead(i);

    assert_int_equal(leasehold_service_stop(service), 0);
    assert_int_equal(leasehold_service_idle(service, LEASEHOLD_FOREVER), 0);
    for (int i = 0; i < GROUPS; i++)
        assert_true(stage_is_released(stage, service, names[i]));
    assert_int_equal(leasehold_service_idle(service, LEASEHOLD_FOREVER), 0);
    assert_int_equal(leasehold_service_idle(service, 0), 0);
}

#ifdef WITH_DOUBLE

static void never_waits_and_leaves_the_clock(void **)
{
    uint64_t before_ns = leasehold_testing_now_ns(service);
    assert_int_equal(leasehold_service_idle(service, HOUR), 1);
    assert_int_equal(leasehold_service_idle(service, LEASEHOLD_FOREVER), 1);
    assert_int_equal(leasehold_testing_now_ns(service), before_ns);
}

static void closes_when_the_release_has_timed_out(void **)
{
    lead(0);
    assert_int_equal(leasehold_testing_hang(service, true), 0);
    assert_int_equal(leasehold_service_stop(service), 0);
    assert_int_equal(leasehold_service_idle(service, LEASEHOLD_FOREVER), 1);

    assert_int_equal(leasehold_testing_advance(service, 20000 * MS), 0);
    assert_int_equal(leasehold_service_idle(service, LEASEHOLD_FOREVER), 0);
}

static void lets_a_new_term_follow_a_lost_one(void **)
{
    lead(0);
    assert_int_equal(leasehold_testing_lose(groups[0]), 0);
    assert_int_equal(leasehold_testing_make_leader(groups[0]), LEASEHOLD_ERR_STATE);

    assert_int_equal(leasehold_service_idle(service, 0), 1);
    assert_int_equal(leasehold_testing_make_leader(groups[0]), 0);
}

#else

static atomic_bool has_returned;

static void only_interrupt(int)
{
}

static void stop_service(int)
{
    leasehold_service_stop(service); // NOLINT(bugprone-signal-handler): the header allows it
}

static void *send_signals(void *waiter)
{
    while (!has_returned) {
        usleep(SIGNAL_EVERY_US);
        pthread_kill(*(pthread_t *)waiter, SIGUSR1);
    }
    return NULL;
}

static int idle_with_signals(void (*handler)(int), uint64_t wait_ns)
{
    pthread_t self = pthread_self(), sender;
    has_returned = false;
    signal(SIGUSR1, handler);
    assert_int_equal(pthread_create(&sender, NULL, send_signals, &self), 0);

    int result = leasehold_service_idle(service, wait_ns);

    has_returned = true;
    pthread_join(sender, NULL);
    signal(SIGUSR1, SIG_IGN);
    return result;
}

static void returns_when_a_term_begins(void **)
{
    campaign(0);
    assert_int_equal(leasehold_service_idle(service, HOUR), 1);
    assert_true(leasehold_group_is_leading(groups[0]));
}

static void waits_the_whole_time_despite_signals(void **)
{
    uint64_t since_ns = leasehold_service_now_ns(service);
    assert_int_equal(idle_with_signals(only_interrupt, 100 * MS), 1);
    assert_true(leasehold_service_now_ns(service) - since_ns >= 100 * MS);
}

static void closes_when_a_handler_stops_the_service(void **)
{
    campaign(0);
    assert_int_equal(leasehold_service_idle(service, LEASEHOLD_FOREVER), 1);

    assert_int_equal(idle_with_signals(stop_service, LEASEHOLD_FOREVER), 0);
    assert_true(stage_is_released(stage, service, names[0]));
}

#endif

#define BOTH_WAYS(test)                                                                                                                    \
    { #test, test, open_without_thread, free_all, NULL },                                                                                  \
    {                                                                                                                                      \
        #test "_with_thread", test, open_with_thread, free_all, NULL                                                                       \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rejects_null),
        BOTH_WAYS(rejects_a_forked_child),
        BOTH_WAYS(keeps_the_term_and_drops_its_events),
        BOTH_WAYS(releases_only_the_group_that_resigns),
        BOTH_WAYS(closes_all_groups_after_a_stop),
#ifdef WITH_DOUBLE
        BOTH_WAYS(never_waits_and_leaves_the_clock),
        BOTH_WAYS(closes_when_the_release_has_timed_out),
        BOTH_WAYS(lets_a_new_term_follow_a_lost_one),
#else
        BOTH_WAYS(returns_when_a_term_begins),
        BOTH_WAYS(waits_the_whole_time_despite_signals),
        BOTH_WAYS(closes_when_a_handler_stops_the_service),
#endif
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
