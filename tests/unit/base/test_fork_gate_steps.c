/* The gate in virtual time, with one thread running at a time. The tests call the fork handlers themselves, and nothing forks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/fork_gate.h"
#include "base/thread.h"

typedef void handler(void);

typeof(pthread_atfork) __wrap_pthread_atfork;
typeof(clock_gettime) __wrap_clock_gettime;
typeof(nanosleep) __wrap_nanosleep;
void __sanitizer_cov_trace_pc(void);

static handler *before_fork, *after_fork_in_parent, *after_fork_in_child;
static handler *on_nap; /* NULL: only time passes */
static int64_t now_ns = NS_PER_S;
static int steps_until_fork; /* 0: no fork is planned */
static bool is_forking, fork_has_waited;

int __wrap_pthread_atfork(handler *before, handler *in_parent, handler *in_child)
{
    before_fork = before;
    after_fork_in_parent = in_parent;
    after_fork_in_child = in_child;
    return 0;
}

int __wrap_clock_gettime(clockid_t, struct timespec *ret)
{
    *ret = clock_timespec(now_ns);
    return 0;
}

int __wrap_nanosleep(const struct timespec *duration, struct timespec *)
{
    now_ns += duration->tv_sec * NS_PER_S + duration->tv_nsec;
    if (on_nap)
        on_nap();
    return 0;
}

static void in_other_thread(void *(*work)(void *user))
{
    pthread_t thread;
    assert_int_equal(thread_start(work, NULL, &thread), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
}

static void *begin_fork(void *user)
{
    int64_t began_ns = now_ns;
    before_fork();
    is_forking = true;
    fork_has_waited = now_ns > began_ns;
    return user;
}

static void end_fork(void)
{
    if (is_forking)
        after_fork_in_parent();
    is_forking = false;
}

/* With -fsanitize-coverage=trace-pc, the gate calls this after each branch. */
void __sanitizer_cov_trace_pc(void)
{
    if (steps_until_fork > 0 && --steps_until_fork == 0)
        in_other_thread(begin_fork);
}

static void at_each_step_of_an_entry_a_fork_waits_or_makes_the_thread_wait(void **)
{
    int waiting_forks = 0, waiting_threads = 0;
    on_nap = end_fork;

    for (int step = 1, steps_left = 0; steps_left == 0; step++) {
        now_ns += NS_PER_S; /* ends the turn of the threads */
        steps_until_fork = step;
        struct fork_gate_pass pass = fork_gate_enter();
        steps_left = steps_until_fork;
        steps_until_fork = 0;

        bool has_met_fork = is_forking;
        fork_gate_leave(pass);
        end_fork();
        if (has_met_fork) {
            assert_true(fork_has_waited);
            waiting_forks++;
        } else if (steps_left == 0) {
            waiting_threads++;
        }
    }
    assert_true(waiting_forks > 0 && waiting_threads > 0);
}

static void *enter_and_leave(void *user)
{
    fork_gate_leave(fork_gate_enter());
    return user;
}

[[noreturn]] static void vanish(void)
{
    pthread_exit(NULL);
}

static void a_child_does_not_yield_to_a_waiting_thread_of_its_parent(void **)
{
    on_nap = NULL;
    begin_fork(NULL);
    on_nap = vanish; /* the child lacks that thread */
    in_other_thread(enter_and_leave);
    on_nap = NULL;
    after_fork_in_child();

    begin_fork(NULL);
    end_fork();
    assert_false(fork_has_waited);
}

static int cancel_state(void)
{
    int state = thread_defer_cancel();
    thread_restore_cancel(state);
    return state;
}

static void the_outermost_exit_restores_the_cancel_state(void **)
{
    const int states[] = { PTHREAD_CANCEL_DISABLE, PTHREAD_CANCEL_ENABLE };
    for (size_t i = 0; i < sizeof states / sizeof *states; i++) {
        pthread_setcancelstate(states[i], NULL);
        struct fork_gate_pass pass = fork_gate_enter();
        enter_and_leave(NULL);
        int inside = cancel_state();
        fork_gate_leave(pass);

        assert_int_equal(inside, PTHREAD_CANCEL_DISABLE);
        assert_int_equal(cancel_state(), states[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(at_each_step_of_an_entry_a_fork_waits_or_makes_the_thread_wait),
        cmocka_unit_test(a_child_does_not_yield_to_a_waiting_thread_of_its_parent),
        cmocka_unit_test(the_outermost_exit_restores_the_cancel_state),
    };
    if (fork_gate_install() != 0)
        return 1;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
