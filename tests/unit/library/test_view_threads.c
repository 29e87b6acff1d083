/* The threads of views: listeners of several views that run at the same time, and the declaration that allows it. */
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "stage.h"
#include "told.h"
#include "world.h"

#define LONG_NS (60 * UINT64_C(1000000000))

enum { VIEWS = 3, WRONG_STEP_US = 300000 /* lets a faulty library do what it must not; a sound one passes with any time */ };

static const char *const names[VIEWS] = { "f", "g", "h" };

/* Three views with one listener each. No test has a teardown, since that would hang after a failure. */
static struct scene {
    struct stage *stage;
    leasehold_cluster *cluster;
    struct told told[VIEWS];
    int threads_before;
    atomic_int arrived, returned; /* count the listeners at two points of a test */
    atomic_bool may_return, is_freed, threads_fail;
    atomic_bool has_waited; /* a thread has waited for a listener, or for the cluster */
} scene;

static struct told *const told = scene.told;

/* ---- functions that the linker replaces ---- */

int __real_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*work)(void *), void *user);
int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*work)(void *), void *user);
leasehold_service *__real_leasehold_service_unref(leasehold_service *s);
leasehold_service *__wrap_leasehold_service_unref(leasehold_service *s);
bool __real_cluster_await_change(leasehold_cluster *c, const struct timespec *end);
bool __wrap_cluster_await_change(leasehold_cluster *c, const struct timespec *end);

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*work)(void *), void *user)
{
    return scene.threads_fail ? EAGAIN : __real_pthread_create(thread, attributes, work, user);
}

/* A cluster frees its service first. */
leasehold_service *__wrap_leasehold_service_unref(leasehold_service *s)
{
    scene.is_freed = true;
    return __real_leasehold_service_unref(s);
}

bool __wrap_cluster_await_change(leasehold_cluster *c, const struct timespec *end)
{
    scene.has_waited = true;
    return __real_cluster_await_change(c, end);
}

/* ---- the scene ---- */

static void open_undeclared_scene(void)
{
    scene = (struct scene){ .stage = stage_open() };
    scene.threads_before = world_thread_count();
    leasehold_options *o = stage_options(scene.stage);
    assert_int_equal(leasehold_cluster_new(&scene.cluster, o), 0);
    leasehold_options_unref(o);
    for (int i = 0; i < VIEWS; i++) {
        told_init(&told[i]);
        assert_int_equal(leasehold_cluster_view(scene.cluster, names[i], &told[i].view), 0);
    }
}

static void open_scene(void)
{
    open_undeclared_scene();
    assert_int_equal(leasehold_cluster_use_view_threads(scene.cluster), 0);
}

static void drop_references(void)
{
    for (int i = 0; i < VIEWS; i++)
        leasehold_view_unref(told[i].view);
    leasehold_cluster_unref(scene.cluster);
}

static void await_end_of_cluster(void)
{
    UNTIL(scene.is_freed && world_thread_count() <= scene.threads_before);
    for (int i = 0; i < VIEWS; i++)
        assert_false(told_is_inside(&told[i]));
    stage_close(scene.stage);
}

static void close_scene(void)
{
    assert_int_equal(leasehold_cluster_stop(scene.cluster), 0);
    assert_int_equal(leasehold_cluster_wait(scene.cluster, LONG_NS), 0);
    drop_references();
    await_end_of_cluster();
}

static void lead_all(void)
{
    for (int i = 0; i < VIEWS; i++)
        told_add(&told[i], told[i].view, false);
    assert_int_equal(leasehold_cluster_start(scene.cluster), 0);
    for (int i = 0; i < VIEWS; i++)
        UNTIL(told_locals(&told[i]) == 1);
}

static bool is_released(int view)
{
    return stage_is_released(scene.stage, NULL, names[view]);
}

static void await_permission(void)
{
    while (!scene.may_return)
        usleep(1000);
}

/* Returns when all listeners run at the same time. */
static void meet(void)
{
    scene.arrived++;
    while (scene.arrived < VIEWS)
        usleep(1000);
}

/* ---- without the declaration ---- */

static void count_arrival(void *, leasehold_view *, const char *, bool)
{
    scene.arrived++;
}

/* Returns what the library has written to stderr. */
static const char *add_refused_listener(leasehold_view *v)
{
    static const struct leasehold_listener l = { .size = sizeof l, .on_leadership = count_arrival };
    static char text[1024];
    FILE *file = tmpfile();
    int before = dup(STDERR_FILENO);
    assert_non_null(file);
    assert_true(before >= 0 && dup2(fileno(file), STDERR_FILENO) >= 0);
    int result = leasehold_view_add_listener(v, &l, NULL, NULL);
    assert_true(dup2(before, STDERR_FILENO) >= 0);
    close(before);
    assert_int_equal(result, LEASEHOLD_ERR_STATE);

    ssize_t length = pread(fileno(file), text, sizeof text - 1, 0);
    fclose(file);
    text[length > 0 ? length : 0] = '\0';
    return text;
}

static void a_second_view_is_refused_on_stderr(void **)
{
    open_undeclared_scene();
    told_add(&told[0], told[0].view, false);
    assert_string_equal(add_refused_listener(told[1].view),
                        "leasehold: group g does not campaign, because its listener was refused: it would run at the same time as the "
                        "listeners of group f, so protect the data that they share, and first call leasehold_cluster_use_view_threads()\n");
    assert_int_equal(leasehold_cluster_start(scene.cluster), 0);
    UNTIL(told_locals(&told[0]) == 1);
    close_scene();
    assert_int_equal(scene.arrived, 0);
}

static void a_refused_view_holds_no_lock(void **)
{
    open_undeclared_scene();
    told_add(&told[0], told[0].view, false);
    assert_int_equal(leasehold_cluster_start(scene.cluster), 0);
    for (int i = 1; i < VIEWS; i++) {
        UNTIL(leasehold_view_is_leading(told[i].view));
        add_refused_listener(told[i].view);
        assert_false(leasehold_view_is_leading(told[i].view));
        UNTIL(is_released(i));
    }

    /* A program that ignores the refusal may start everything again. */
    assert_int_equal(leasehold_cluster_stop(scene.cluster), 0);
    assert_int_equal(leasehold_cluster_wait(scene.cluster, LONG_NS), 0);
    assert_int_equal(leasehold_view_start(told[1].view), 0);
    assert_int_equal(leasehold_cluster_start(scene.cluster), 0);
    assert_null(leasehold_view_group(told[1].view));

    /* The next user of the name gets a view as new, whether or not the old one has been freed yet. */
    leasehold_view_unref(told[2].view);
    assert_int_equal(leasehold_cluster_view(scene.cluster, names[2], &told[2].view), 0);
    UNTIL(leasehold_view_is_leading(told[2].view));
    close_scene();
}

/* The only view with listeners has its own thread, too. */
static void a_lone_hanging_listener_keeps_only_its_own_lock(void **)
{
    open_undeclared_scene();
    told[0].hold = HOLD_LOCAL;
    told_add(&told[0], told[0].view, false);
    assert_int_equal(leasehold_cluster_start(scene.cluster), 0);
    UNTIL(told_is_held(&told[0]) && leasehold_view_is_leading(told[1].view));
    assert_int_equal(leasehold_view_stop(told[1].view), 0);
    UNTIL(is_released(1));
    told_let_go(&told[0]);
    close_scene();
}

/* ---- stops ---- */

static void a_hanging_listener_keeps_only_its_own_lock(void **)
{
    open_scene();
    told[0].hold = HOLD_END;
    lead_all();
    assert_int_equal(leasehold_cluster_stop(scene.cluster), 0);
    UNTIL(told_is_held(&told[0]) && is_released(1) && is_released(2));
    assert_int_equal(leasehold_cluster_wait(scene.cluster, 1000000), LEASEHOLD_ERR_TIMEOUT);

    assert_int_equal(leasehold_cluster_start(scene.cluster), 0);
    UNTIL(told_locals(&told[1]) == 2 && told_locals(&told[2]) == 2);
    assert_false(is_released(0));
    assert_false(leasehold_view_is_leading(told[0].view));

    told_let_go(&told[0]);
    UNTIL(told_locals(&told[0]) == 2);
    close_scene();
}

static void a_stop_needs_no_new_thread(void **)
{
    open_scene();
    scene.threads_fail = true;
    for (int i = 0; i < VIEWS; i++)
        told[i].hold = HOLD_END;
    lead_all();
    assert_int_equal(leasehold_cluster_stop(scene.cluster), 0);
    UNTIL(told_is_held(&told[0]) && told_is_held(&told[1]) && told_is_held(&told[2]));
    for (int i = 0; i < VIEWS; i++)
        told_let_go(&told[i]);
    assert_int_equal(leasehold_cluster_wait(scene.cluster, LONG_NS), 0);
    scene.threads_fail = false;
    close_scene();
}

static void a_view_without_a_thread_is_refused(void **)
{
    leasehold_view *v = NULL;
    char sentence[512];
    open_scene();
    assert_int_equal(leasehold_cluster_start(scene.cluster), 0);
    scene.threads_fail = true;
    assert_int_equal(leasehold_cluster_view(scene.cluster, "late", &v), LEASEHOLD_ERR_SYSTEM);
    assert_int_equal(errno, EAGAIN);
    assert_null(v);
    assert_int_equal(leasehold_cluster_error(scene.cluster, sentence, sizeof sentence), 0);
    assert_non_null(strstr(sentence, "group late: cannot start the thread of its view (Resource temporarily unavailable): raise"));

    assert_int_equal(leasehold_cluster_view(scene.cluster, names[0], &v), 0); /* has its thread */
    leasehold_view_unref(v);
    scene.threads_fail = false;
    assert_int_equal(leasehold_cluster_view(scene.cluster, "late", &v), 0);
    UNTIL(leasehold_view_is_leading(v));
    leasehold_view_unref(v);
    close_scene();
}

/* ---- removing listeners ---- */

static void remove_self_while_stopping(struct told *t, leasehold_view *v, bool local)
{
    if (local || told_ends(t) == 0)
        return;
    t->result = leasehold_view_remove_listener(v, t->id);
    scene.arrived++;
    await_permission();
}

static void a_removed_listener_keeps_the_lock_until_it_returns(void **)
{
    struct told later;
    open_scene();
    told[0].then = remove_self_while_stopping;
    lead_all();
    assert_int_equal(leasehold_view_stop(told[0].view), 0);
    UNTIL(scene.arrived == 1);

    /* The views get their turns in order. So after this call, the cluster's thread has seen the removal. */
    told_init(&later);
    told_add(&later, told[1].view, false);
    UNTIL(told_calls(&later) == 1);
    assert_true(leasehold_view_stop_by_ns(told[0].view) > 0); /* the work still counts as stopping */
    assert_false(is_released(0));

    scene.may_return = true;
    UNTIL(is_released(0));
    close_scene();
    assert_int_equal(told[0].result, 0);
}

enum { STILL_RUNS = 1 };

/* Sets t->result to the result of the removal, or to STILL_RUNS if that has succeeded too early. */
static void remove_other(struct told *t, struct told *other)
{
    int result = leasehold_view_remove_listener(other->view, other->id);
    t->result = result == 0 && told_is_inside(other) ? STILL_RUNS : result;
    scene.returned++;
}

static void first_removes_second(struct told *t, leasehold_view *, bool local)
{
    if (!local)
        return;
    meet();
    if (t == &told[0])
        remove_other(t, &told[1]);
    else
        await_permission();
}

static void lead_all_with(void (*then)(struct told *t, leasehold_view *v, bool local))
{
    for (int i = 0; i < VIEWS; i++)
        told[i].then = then;
    lead_all();
}

static void a_listener_waits_for_the_one_that_it_removes(void **)
{
    open_scene();
    lead_all_with(first_removes_second);
    UNTIL(scene.has_waited || scene.returned == 1);
    scene.may_return = true;
    UNTIL(scene.returned == 1);
    assert_int_equal(told[0].result, 0);
    close_scene();
}

static void remove_next(struct told *t, leasehold_view *, bool local)
{
    if (!local)
        return;
    meet();
    remove_other(t, &told[(t - told + 1) % VIEWS]);
}

static void in_a_ring_of_removals_one_gets_an_error(void **)
{
    char sentence[512];
    int errors = 0;
    open_scene();
    lead_all_with(remove_next);
    UNTIL(scene.returned == VIEWS);
    for (int i = 0; i < VIEWS; i++) {
        errors += told[i].result != 0;
        assert_true(told[i].result == 0 || told[i].result == LEASEHOLD_ERR_TIMEOUT);
    }
    assert_int_equal(errors, 1);
    assert_int_equal(leasehold_cluster_error(scene.cluster, sentence, sizeof sentence), 0);
    assert_non_null(strstr(sentence, "its last call still runs"));
    for (int i = 0; i < VIEWS; i++)
        assert_int_equal(leasehold_view_remove_listener(told[i].view, told[i].id), LEASEHOLD_ERR_STATE);
    close_scene();
}

/* ---- the last reference ---- */

static void first_drops_all(struct told *t, leasehold_view *, bool local)
{
    if (!local)
        return;
    meet();
    await_permission();
    if (t == &told[0]) {
        drop_references();
        t->result = scene.returned;
    } else {
        usleep(WRONG_STEP_US);
    }
    scene.returned++;
}

static void the_last_unref_within_a_listener_waits_for_the_others(void **)
{
    open_scene();
    lead_all_with(first_drops_all);
    scene.may_return = true;
    UNTIL(scene.returned == VIEWS);
    assert_int_equal(told[0].result, VIEWS - 1);
    await_end_of_cluster();
}

static void first_drops_all_and_stays(struct told *t, leasehold_view *, bool local)
{
    if (!local || t != &told[0])
        return;
    await_permission();
    drop_references();
    scene.arrived++;
    while (scene.returned == 0)
        usleep(1000);
}

static void the_cluster_outlives_the_listener_that_ends_it(void **)
{
    open_scene();
    lead_all_with(first_drops_all_and_stays);
    scene.may_return = true;
    UNTIL(scene.arrived == 1);
    usleep(WRONG_STEP_US);
    assert_false(scene.is_freed);
    scene.returned++;
    await_end_of_cluster();
}

static void first_drops_all_while_it_is_removed(struct told *t, leasehold_view *, bool local)
{
    if (!local)
        return;
    meet();
    if (t == &told[1]) {
        remove_other(t, &told[0]);
    } else if (t == &told[0]) {
        await_permission();
        drop_references();
    }
}

static void a_removal_does_not_wait_for_the_last_unref(void **)
{
    open_scene();
    lead_all_with(first_drops_all_while_it_is_removed);
    UNTIL(scene.has_waited);
    scene.may_return = true;
    UNTIL(scene.returned == 1);
    assert_int_equal(told[1].result, LEASEHOLD_ERR_TIMEOUT);
    await_end_of_cluster();
}

/* ---- the end of a view's thread ---- */

static pthread_key_t key;

static void set_thread_local(struct told *t, leasehold_view *, bool)
{
    pthread_setspecific(key, t);
}

/* Drops the first view, and returns when its thread runs `destructor`. */
static void end_first_thread(void (*destructor)(void *))
{
    assert_int_equal(pthread_key_create(&key, destructor), 0);
    told[0].then = set_thread_local;
    lead_all();
    told[0].view = leasehold_view_unref(told[0].view);
    UNTIL(scene.arrived == 1);
}

static void end_slowly(void *)
{
    scene.arrived++;
    await_permission();
    leasehold_view_stop_by_ns(told[2].view); /* locks the mutex */
    scene.returned++;
}

static void a_thread_that_ends_slowly_delays_no_stop(void **)
{
    open_scene();
    end_first_thread(end_slowly);
    told[1].view = leasehold_view_unref(told[1].view); /* its thread joins the first */
    UNTIL(is_released(1));
    usleep(WRONG_STEP_US);
    assert_int_equal(leasehold_cluster_stop(scene.cluster), 0);
    UNTIL(is_released(2));

    int threads = world_thread_count();
    scene.may_return = true;
    UNTIL(scene.returned == 1 && world_thread_count() < threads);
    close_scene();
    pthread_key_delete(key);
}

/* By then, the threads of the other views wait to join this one. */
static void end_cluster(void *)
{
    scene.arrived++;
    await_permission();
    drop_references();
    scene.returned++;
}

static void a_thread_local_destructor_may_drop_the_last_reference(void **)
{
    open_scene();
    end_first_thread(end_cluster);
    for (int i = 1; i < VIEWS; i++)
        told[i].view = leasehold_view_unref(told[i].view);
    UNTIL(is_released(1) && is_released(2));
    scene.may_return = true;
    UNTIL(scene.returned == 1);
    await_end_of_cluster();
    pthread_key_delete(key);
}

static void count_signal(int)
{
    scene.arrived++;
}

static pthread_t unblocked;

static void unblock_signal(struct told *, leasehold_view *, bool local)
{
    sigset_t set;
    if (!local)
        return;
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    pthread_sigmask(SIG_UNBLOCK, &set, NULL);
    unblocked = pthread_self();
    scene.returned++;
}

static void a_signal_does_not_repeat_a_call(void **)
{
    enum { SIGNALS = 20 };
    sigaction(SIGUSR1, &(struct sigaction){ .sa_handler = count_signal }, NULL);
    open_scene();
    told[0].then = unblock_signal;
    lead_all();
    UNTIL(scene.returned == 1);
    int calls = told_calls(&told[0]);
    for (int i = 1; i <= SIGNALS; i++) {
        assert_int_equal(pthread_kill(unblocked, SIGUSR1), 0);
        UNTIL(scene.arrived == i);
    }
    assert_int_equal(told_calls(&told[0]), calls);
    close_scene();
    assert_int_equal(told[0].ends, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_second_view_is_refused_on_stderr),
        cmocka_unit_test(a_refused_view_holds_no_lock),
        cmocka_unit_test(a_lone_hanging_listener_keeps_only_its_own_lock),
        cmocka_unit_test(a_hanging_listener_keeps_only_its_own_lock),
        cmocka_unit_test(a_stop_needs_no_new_thread),
        cmocka_unit_test(a_view_without_a_thread_is_refused),
        cmocka_unit_test(a_removed_listener_keeps_the_lock_until_it_returns),
        cmocka_unit_test(a_listener_waits_for_the_one_that_it_removes),
        cmocka_unit_test(in_a_ring_of_removals_one_gets_an_error),
        cmocka_unit_test(the_last_unref_within_a_listener_waits_for_the_others),
        cmocka_unit_test(the_cluster_outlives_the_listener_that_ends_it),
        cmocka_unit_test(a_removal_does_not_wait_for_the_last_unref),
        cmocka_unit_test(a_thread_that_ends_slowly_delays_no_stop),
        cmocka_unit_test(a_thread_local_destructor_may_drop_the_last_reference),
        cmocka_unit_test(a_signal_does_not_repeat_a_call),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
