/* Real threads and real forks at the gate. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/fork_gate.h"
#include "base/thread.h"

#define AT_ONCE_NS (400 * NS_PER_MS) /* below every limit of the gate */

enum { FORKERS = 3, ENTRIES = 2000 };

static atomic_int holders;       /* threads that would hold a lock of OpenSSL */
static atomic_int fork_takes_ms; /* with the gate closed */
static atomic_bool is_over, is_in_slow_fork, interrupts_fork;
static atomic_int forks_made, bad_children;

static int64_t now(void)
{
    return clock_ns(CLOCK_MONOTONIC);
}

static void sleep_ms(int ms)
{
    nanosleep(&(struct timespec){ ms / 1000, ms % 1000 * NS_PER_MS }, NULL);
}

/* Registered before the gate's handler, so it runs after that. */
static void slow_handler(void)
{
    if (atomic_exchange(&interrupts_fork, false))
        raise(SIGUSR1);
    is_in_slow_fork = true;
    for (int64_t began = now(); now() - began < fork_takes_ms * NS_PER_MS;)
        sleep_ms(1);
    is_in_slow_fork = false;
}

/* Returns true if the child's `check` holds. */
static bool in_child(bool (*check)(void))
{
    int status = 0;
    pid_t child = fork();
    if (child == 0)
        _exit(!check());
    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

static bool nothing_is_held(void)
{
    return holders == 0;
}

static bool gate_is_open_and_empty(void)
{
    int64_t began = now();
    holders = 0;
    fork_gate_leave(fork_gate_enter());
    return in_child(nothing_is_held) && now() - began < AT_ONCE_NS;
}

static void *stay_inside(void *user)
{
    const int *ms = user;
    struct fork_gate_pass pass = fork_gate_enter();
    holders++;
    for (int64_t began = now(); !is_over && now() - began < *ms * NS_PER_MS;) {
        fork_gate_leave(fork_gate_enter()); /* a nested entry does not wait for the fork, and its end does not admit it */
        sleep_ms(1);
    }
    holders--;
    fork_gate_leave(pass);
    return NULL;
}

static pthread_t start(void *(*work)(void *user), void *user)
{
    pthread_t thread;
    is_over = false;
    assert_int_equal(thread_start(work, user, &thread), 0);
    return thread;
}

static void end(pthread_t thread)
{
    is_over = true;
    assert_int_equal(pthread_join(thread, NULL), 0);
}

static void *fork_constantly(void *user)
{
    while (!is_over) {
        bad_children += !in_child(nothing_is_held);
        forks_made++;
    }
    return user;
}

static void *enter_constantly(void *user)
{
    while (!is_over)
        stay_inside(user);
    return NULL;
}

static void a_fork_waits_until_a_thread_has_left(void **)
{
    pthread_t thread = start(stay_inside, &(int){ 200 });
    for (int64_t began = now(); holders == 0 && now() - began < NS_PER_S;)
        sleep_ms(1);
    assert_true(in_child(nothing_is_held));
    end(thread);
}

static void a_fork_waits_at_most_a_second_and_its_child_has_an_open_gate(void **)
{
    pthread_t thread = start(stay_inside, &(int){ 60000 });
    while (holders == 0)
        sleep_ms(1);

    int64_t began = now();
    pid_t child = fork();
    if (child == 0)
        _exit(!gate_is_open_and_empty());
    int64_t took = now() - began;
    end(thread);

    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    assert_in_range(took, FORK_GATE_FORK_WAIT_NS, NS_PER_S);
}

static void fork_in_handler(int)
{
    bad_children += !in_child(nothing_is_held);
    forks_made++;
}

static void a_signal_handler_does_not_wait_for_its_own_thread(void **)
{
    forks_made = 0;
    sigaction(SIGUSR1, &(struct sigaction){ .sa_handler = fork_in_handler }, NULL);
    int64_t began = now();
    struct fork_gate_pass pass = fork_gate_enter();
    raise(SIGUSR1);
    fork_gate_leave(pass);
    assert_int_equal(forks_made, 1);
    assert_true(now() - began < AT_ONCE_NS);
    assert_true(gate_is_open_and_empty());
}

static pid_t child_of_handler;

static void fork_and_return(int)
{
    child_of_handler = fork();
}

/* The child of the handler goes on with the fork that the signal has interrupted. glibc allows that since 2.36. */
static void a_fork_within_a_fork_leaves_the_gate_open(void **)
{
    int status = 0;
    sigaction(SIGUSR1, &(struct sigaction){ .sa_handler = fork_and_return }, NULL);
    interrupts_fork = true;
    bool is_open = in_child(gate_is_open_and_empty) && gate_is_open_and_empty();
    if (child_of_handler == 0)
        _exit(!is_open);

    assert_true(is_open);
    assert_int_equal(waitpid(child_of_handler, &status, 0), child_of_handler);
    assert_int_equal(status, 0);
}

static void busy_threads_do_not_starve_a_fork(void **)
{
    int ms = 5;
    pthread_t first = start(enter_constantly, &ms), second = start(enter_constantly, &ms);
    for (int i = 0; i < 20; i++)
        bad_children += !in_child(nothing_is_held);
    end(first);
    end(second);
    assert_int_equal(bad_children, 0);
}

static void slow_overlapping_forks_do_not_starve_a_thread(void **)
{
    pthread_t threads[FORKERS];
    fork_takes_ms = 30;
    forks_made = 0;
    for (int i = 0; i < FORKERS; i++)
        threads[i] = start(fork_constantly, NULL);
    while (forks_made < FORKERS)
        sleep_ms(1);

    int entries = 0;
    for (int64_t began = now(); entries < ENTRIES && now() - began < FORK_GATE_ENTRY_WAIT_NS; entries++)
        stay_inside(&(int){ entries % 100 == 0 });
    for (int i = 0; i < FORKERS; i++)
        end(threads[i]);
    fork_takes_ms = 0;
    assert_int_equal(entries, ENTRIES);
    assert_int_equal(bad_children, 0);
}

static void a_fork_that_hangs_does_not_stop_a_thread_for_ever(void **)
{
    fork_takes_ms = 60000;
    pthread_t thread = start(fork_constantly, NULL);
    while (!is_in_slow_fork)
        sleep_ms(1);

    int64_t began = now();
    fork_gate_leave(fork_gate_enter());
    int64_t took = now() - began;
    fork_takes_ms = 0;
    end(thread);
    assert_in_range(took, FORK_GATE_ENTRY_WAIT_NS, FORK_GATE_ENTRY_WAIT_NS + AT_ONCE_NS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fork_waits_until_a_thread_has_left),
        cmocka_unit_test(a_fork_waits_at_most_a_second_and_its_child_has_an_open_gate),
        cmocka_unit_test(a_signal_handler_does_not_wait_for_its_own_thread),
        cmocka_unit_test(a_fork_within_a_fork_leaves_the_gate_open),
        cmocka_unit_test(busy_threads_do_not_starve_a_fork),
        cmocka_unit_test(slow_overlapping_forks_do_not_starve_a_thread),
        cmocka_unit_test(a_fork_that_hangs_does_not_stop_a_thread_for_ever),
    };
    if (pthread_atfork(slow_handler, NULL, NULL) != 0 || fork_gate_install() != 0)
        return 1;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
