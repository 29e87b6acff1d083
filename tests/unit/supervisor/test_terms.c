/* What the real keeper does with the orders for a term. The test is the reaper, and a function of it is the elector. */
#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisor/cgroup.h"
#include "supervisor/clock.h"
#include "supervisor/supervisor.h"

#define MINUTE_NS (60 * NS_PER_S)

static struct supervisor_options options;
static struct supervisor_message start;
static struct supervisor_message *stopped; /* the WORK_STOPPED that the elector has got, in shared memory */

/* The clock of the keeper's child shows this time, as if the child had been frozen until then. 0: the real time. */
static int64_t child_clock_ns;
static bool is_child;
static pid_t without_signalfd; /* this process has no descriptor left for it */

pid_t __real_cgroup_fork(const struct cgroup *cgroup, bool *ret_inside);
pid_t __wrap_cgroup_fork(const struct cgroup *cgroup, bool *ret_inside);
int __real_clock_gettime(clockid_t clock, struct timespec *ret);
int __wrap_clock_gettime(clockid_t clock, struct timespec *ret);
int __real_signalfd(int fd, const sigset_t *mask, int flags);
int __wrap_signalfd(int fd, const sigset_t *mask, int flags);

pid_t __wrap_cgroup_fork(const struct cgroup *cgroup, bool *ret_inside)
{
    pid_t child = __real_cgroup_fork(cgroup, ret_inside);
    is_child = child == 0;
    return child;
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *ret)
{
    if (!is_child || !child_clock_ns)
        return __real_clock_gettime(clock, ret);
    *ret = (struct timespec){ .tv_sec = child_clock_ns / NS_PER_S, .tv_nsec = child_clock_ns % NS_PER_S };
    return 0;
}

int __wrap_signalfd(int fd, const sigset_t *mask, int flags)
{
    if (getpid() != without_signalfd)
        return __real_signalfd(fd, mask, flags);
    errno = EMFILE;
    return -1;
}

/* ---- the elector ---- */

static struct supervisor_message await(int keeper_fd, enum supervisor_message_kind kind)
{
    struct supervisor_message m = {};
    while (m.kind != kind && m.kind != SUPERVISOR_WORK_STOPPED) {
        poll(&(struct pollfd){ .fd = keeper_fd, .events = POLLIN }, 1, -1);
        if (supervisor_receive(keeper_fd, &m) < 0)
            _exit(1);
    }
    return m;
}

/* It never renews. */
static void lead_once(void *, int keeper_fd)
{
    supervisor_send(keeper_fd, &start);
    *stopped = await(keeper_fd, SUPERVISOR_WORK_STOPPED);
    supervisor_send(keeper_fd, &(struct supervisor_message){ .kind = SUPERVISOR_DONE });
}

/* ---- the reaper ---- */

static int prepare(void **)
{
    options = supervisor_options_default();
    options.use_cgroup = false;
    options.stop_timeout_ns = MINUTE_NS;
    start = (struct supervisor_message){ .kind = SUPERVISOR_START, .term = 1, .kill_at_boot_ns = clock_boot_ns() + 10 * MINUTE_NS };
    child_clock_ns = without_signalfd = 0;
    return 0;
}

/* Returns the outcome of the term. */
static enum supervisor_outcome run(supervisor_elector_fn *elector, const char *script)
{
    options.path = "/bin/sh";
    options.argv = (char *[]){ (char *)"sh", (char *)"-c", (char *)script, NULL };
    *stopped = (struct supervisor_message){};
    supervisor_run(&options, elector, NULL);
    options.argv = NULL;
    return (enum supervisor_outcome)stopped->outcome;
}

static void nothing_is_executed_when_the_work_must_be_killed(void **)
{
    child_clock_ns = start.kill_at_boot_ns - SUPERVISOR_KILL_LEAD_NS;
    assert_int_equal(run(lead_once, "true"), SUPERVISOR_ENDED);
    child_clock_ns++;
    assert_int_equal(run(lead_once, "true"), SUPERVISOR_NOT_STARTED_LATE);

    start.latest_start_boot_ns = start.kill_at_boot_ns;
    assert_int_equal(run(lead_once, "true"), SUPERVISOR_NOT_STARTED_LATE);
}

static void nothing_is_executed_after_the_latest_start(void **)
{
    child_clock_ns = start.latest_start_boot_ns = start.kill_at_boot_ns - MINUTE_NS;
    assert_int_equal(run(lead_once, "true"), SUPERVISOR_ENDED);
    child_clock_ns++;
    assert_int_equal(run(lead_once, "true"), SUPERVISOR_NOT_STARTED_LATE);
}

static void the_worker_of_a_frozen_elector_gets_the_stop_signal(void **)
{
    for (int64_t term_ms = 0; term_ms <= 200; term_ms += 200) { /* it starts, and it runs */
        start.stop_at_boot_ns = clock_boot_ns() + term_ms * NS_PER_MS;
        assert_int_equal(run(lead_once, "exec sleep 20"), SUPERVISOR_OVERDUE);
        assert_true(WIFSIGNALED(stopped->wait_status));
        assert_int_equal(WTERMSIG(stopped->wait_status), SIGTERM);
    }
}

/* It would not adopt the work of a dead keeper. */
static void a_reaper_that_cannot_be_set_up_starts_nothing(void **)
{
    without_signalfd = getpid();
    assert_int_equal(run(lead_once, "true"), SUPERVISOR_OUTCOME_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(nothing_is_executed_when_the_work_must_be_killed, prepare),
        cmocka_unit_test_setup(nothing_is_executed_after_the_latest_start, prepare),
        cmocka_unit_test_setup(the_worker_of_a_frozen_elector_gets_the_stop_signal, prepare),
        cmocka_unit_test_setup(a_reaper_that_cannot_be_set_up_starts_nothing, prepare),
    };
    stopped = mmap(NULL, sizeof *stopped, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (stopped == MAP_FAILED || !freopen("/dev/null", "r", stdin)) /* or the worker would get the terminal */
        return 1;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
