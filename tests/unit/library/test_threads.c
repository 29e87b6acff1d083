/* The library among the threads of its host: signal masks, pthread_cancel(), and calls that must not hang. */
#include <leasehold/cluster.h>
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "stage.h"

static struct stage *stage;

/* A cluster whose listener stays in its first call until close_cluster(). */
static struct {
    leasehold_cluster *cluster;
    leasehold_view *view;
    uint64_t listener;
    sem_t entered, may_return;
    sigset_t mask;
} host;

static void on_leadership(void *, leasehold_view *, const char *, bool)
{
    pthread_sigmask(SIG_BLOCK, NULL, &host.mask);
    sem_post(&host.entered);
    sem_wait(&host.may_return);
    sem_post(&host.may_return);
}

static int open_cluster(void **)
{
    const struct leasehold_listener l = { .size = sizeof l, .on_leadership = on_leadership };
    leasehold_options *o = stage_options(stage);
    sem_init(&host.entered, 0, 0);
    sem_init(&host.may_return, 0, 0);
    assert_int_equal(leasehold_cluster_new(&host.cluster, o), 0);
    leasehold_options_unref(o);
    assert_int_equal(leasehold_cluster_view(host.cluster, "g", &host.view), 0);
    assert_int_equal(leasehold_view_add_listener(host.view, &l, NULL, &host.listener), 0);
    return sem_wait(&host.entered);
}

/* Hangs if a mutex has stayed locked. */
static int close_cluster(void **)
{
    sem_post(&host.may_return);
    leasehold_view_unref(host.view);
    leasehold_cluster_unref(host.cluster);
    return 0;
}

static void a_listener_takes_only_faults(void **)
{
    sigset_t expected;
    sigfillset(&expected);
    const int open[] = { SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS, SIGKILL, SIGSTOP };
    for (size_t i = 0; i < sizeof open / sizeof *open; i++)
        sigdelset(&expected, open[i]);
    for (int number = 1; number <= SIGRTMAX; number++)
        assert_int_equal(sigismember(&host.mask, number), sigismember(&expected, number));
}

/* ---- cancellation ---- */

struct call {
    void (*fn)(void);
    bool has_returned;
};

static void *call_cancelled(void *data)
{
    struct call *call = data;
    pthread_cancel(pthread_self());
    call->fn();
    call->has_returned = true;
    pthread_testcancel();
    return NULL;
}

/* Calls `fn` in a thread that ends at its first cancellation point. */
static bool returns_when_cancelled(void (*fn)(void))
{
    struct call call = { .fn = fn };
    pthread_t thread;
    void *result = NULL;
    assert_int_equal(pthread_create(&thread, NULL, call_cancelled, &call), 0);
    pthread_join(thread, &result);
    assert_ptr_equal(result, PTHREAD_CANCELED);
    return call.has_returned;
}

static void wait_for_ever(void)
{
    leasehold_cluster_wait(host.cluster, UINT64_MAX);
}

static void wait_for_long(void)
{
    leasehold_cluster_wait(host.cluster, UINT64_C(3600000000000));
}

static void wait_with_cancellation_disabled(void)
{
    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, NULL);
    leasehold_cluster_wait(host.cluster, 1000000);
    pthread_testcancel();
    pthread_setcancelstate(PTHREAD_CANCEL_ENABLE, NULL);
}

static void remove_listener(void)
{
    leasehold_view_remove_listener(host.view, host.listener);
}

static void unref_cluster(void)
{
    leasehold_cluster_unref(host.cluster);
}

static void waits_can_be_cancelled(void **)
{
    assert_false(returns_when_cancelled(wait_for_ever));
    assert_false(returns_when_cancelled(wait_for_long));
    assert_true(returns_when_cancelled(wait_with_cancellation_disabled));
    assert_false(returns_when_cancelled(remove_listener));
    host.view = leasehold_view_unref(host.view);
    assert_false(returns_when_cancelled(unref_cluster));
}

static void start_and_stop(void)
{
    leasehold_cluster_start(host.cluster);
    leasehold_cluster_stop(host.cluster);
}

static void other_calls_of_a_cluster_finish(void **)
{
    assert_true(returns_when_cancelled(start_and_stop));
    host.view = leasehold_view_unref(host.view);
    sem_post(&host.may_return);
    assert_int_equal(leasehold_cluster_wait(host.cluster, UINT64_MAX), 0);
    assert_true(returns_when_cancelled(unref_cluster));
    host.cluster = NULL;
}

static leasehold_service *service;

static int open_service(void **)
{
    leasehold_options *o = stage_options(stage);
    int error = leasehold_service_open(&service, o);
    leasehold_options_unref(o);
    return error;
}

static int close_service(void **)
{
    service = leasehold_service_unref(service);
    return 0;
}

static void run(void)
{
    leasehold_service_run(service, NULL, NULL);
}

static void observe_and_stop(void)
{
    leasehold_group_open(NULL, service, "g", LEASEHOLD_OBSERVER, NULL);
    leasehold_service_stop(service);
}

static void service_outlives_cancelled_threads(void **)
{
    assert_false(returns_when_cancelled(run));
    assert_true(returns_when_cancelled(observe_and_stop));
    assert_int_equal(leasehold_service_run(service, NULL, NULL), 0);
}

static void run_returns_if_closed_was_read(void **)
{
    leasehold_service_stop(service);
    assert_int_equal(leasehold_service_run(service, NULL, NULL), 0);
    assert_int_equal(leasehold_service_run(service, NULL, NULL), 0);
    assert_int_equal(leasehold_service_start_thread(service), 0);
    assert_int_equal(leasehold_service_run(service, NULL, NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_listener_takes_only_faults, open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(waits_can_be_cancelled, open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(other_calls_of_a_cluster_finish, open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(service_outlives_cancelled_threads, open_service, close_service),
        cmocka_unit_test_setup_teardown(run_returns_if_closed_was_read, open_service, close_service),
    };
    stage = stage_open();
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    stage_close(stage);
    return failed;
}
