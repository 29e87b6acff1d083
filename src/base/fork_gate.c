#include "base/fork_gate.h"

#include <errno.h>
#include <leasehold/errors.h>
#include <stdatomic.h>

#include "base/clock.h"
#include "base/openssl.h"
#include "base/thread.h"

constexpr int64_t NAP_NS = NS_PER_MS / 10;
constexpr int64_t TURN_MAX_NS = 50 * NS_PER_MS;              /* see wait_at_gate() */
constexpr int64_t YIELD_MAX_NS = FORK_GATE_FORK_WAIT_NS / 2; /* see before_fork() */

/* A thread raises `inside` and then reads `forks`. A fork raises `forks` and then reads `inside`. So at least one sees the other. */
static atomic_int inside, forks;
/* These two only share the time between forks and our threads. */
static atomic_int waiting;
static _Atomic int64_t turn_ends_ns;

/* Where a thread is: &waiting, &inside or NULL. Not thread_local, whose first use may allocate memory, also in a signal handler. */
static pthread_key_t place;
static atomic_bool is_installed;

static int64_t monotonic_ns(void)
{
    return clock_ns(CLOCK_MONOTONIC);
}

/* Waiting is rare and short, so it polls. A condition variable would not work in a signal handler. */
static void nap(void)
{
    int reason = errno, cancel_state = thread_defer_cancel();
    nanosleep(&(struct timespec){ .tv_nsec = NAP_NS }, NULL);
    thread_restore_cancel(cancel_state);
    errno = reason;
}

/* ---- the fork handler ---- */

/* Returns 1 if this thread forks from inside the gate, as a signal handler can. It must not wait for itself. */
static int own_count(void)
{
    return pthread_getspecific(place) == &inside;
}

static bool is_turn_of_threads(void)
{
    return waiting > 0 || monotonic_ns() < turn_ends_ns;
}

static void before_fork(void)
{
    int64_t began_ns = monotonic_ns();

    /* Threads that an earlier fork has held up go first. Otherwise constant forking would keep a leader from renewing. */
    bool may_yield = !pthread_getspecific(place);
    while (may_yield && is_turn_of_threads() && monotonic_ns() - began_ns < YIELD_MAX_NS)
        nap();

    forks++;
    while (inside > own_count() && monotonic_ns() - began_ns < FORK_GATE_FORK_WAIT_NS)
        nap();
}

static void after_fork_in_parent(void)
{
    if (forks > 0) /* it is 0 in the child of a signal handler that has interrupted this fork */
        forks--;
}

static void after_fork_in_child(void)
{
    inside = own_count();
    waiting = 0;
    turn_ends_ns = 0;
    forks = 0;
}

static void install_once(void)
{
    is_installed = pthread_key_create(&place, NULL) == 0 && pthread_atfork(before_fork, after_fork_in_parent, after_fork_in_child) == 0;
}

int fork_gate_install(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, install_once);
    return is_installed ? 0 : LEASEHOLD_ERR_MEMORY;
}

/* ---- our threads ---- */

static void set_place(const atomic_int *where)
{
    int reason = errno;
    (void)pthread_setspecific(place, where); /* without memory for it, this thread may wait for itself until a limit ends that */
    errno = reason;
}

static bool try_to_enter(void)
{
    if (forks > 0)
        return false;
    inside++;
    if (forks == 0)
        return true;
    inside--;
    return false;
}

/* Enters after the forks that are under way. The gate then stays open for as long as this took, because a request needs many entries. */
static void wait_at_gate(void)
{
    int64_t began_ns = monotonic_ns();
    set_place(&waiting);
    waiting++;
    while (!try_to_enter()) {
        if (monotonic_ns() - began_ns >= FORK_GATE_ENTRY_WAIT_NS) {
            inside++;
            break;
        }
        nap();
    }

    int64_t now_ns = monotonic_ns();
    turn_ends_ns = now_ns + time_min(now_ns - began_ns, TURN_MAX_NS);
    waiting--;
}

struct fork_gate_pass fork_gate_enter(void)
{
    if (!is_installed || own_count() > 0)
        return (struct fork_gate_pass){ .is_counted = false };

    int cancel_state = thread_defer_cancel();
    if (!try_to_enter())
        wait_at_gate();
    set_place(&inside);
    return (struct fork_gate_pass){ .is_counted = true, .cancel_state = cancel_state };
}

void fork_gate_leave(struct fork_gate_pass pass)
{
    if (!pass.is_counted)
        return;
    set_place(NULL);
    inside--;
    thread_restore_cancel(pass.cancel_state);
}

void fork_gate_end_thread(void)
{
    if (!is_installed || !OPENSSL_thread_stop)
        return;
    struct fork_gate_pass pass = fork_gate_enter();
    OPENSSL_thread_stop();
    fork_gate_leave(pass);
}
