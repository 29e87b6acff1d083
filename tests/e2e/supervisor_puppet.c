/* The real reaper, keeper and watchdog, whose elector and clock are a test (puppet_world.py). The clock stands still until the test moves
 * it. So a deadline is exact to the nanosecond, and no stall of the machine lets one pass.
 *
 *   supervisor_puppet SOCKET_FD CLOCK_FILE [WORD...] -- CMD...
 *
 * The elector passes each packet "KIND TERM KILL_AT STOP_AT LATEST_START" on to the keeper, and each answer back.
 *
 * Options of the supervisor: warm, pause, once, signal-group, cgroup, stop-signal=N, run-as=USER, cleanup=SCRIPT, hook=SCRIPT,
 *   start-limit=NS, interval=NS, stop-timeout=NS, outage-timeout=NS, in-container, cleans-as-leader
 * Defences that are taken away: no-timer, no-watchdog, no-death-signal, no-tether, no-child-kill, no-group-kill, no-lists, no-scan,
 *   no-release-timeout
 * Faults:
 *   lists-are-missing  the kernel has no lists of children
 *   timer-fails        the kernel's timer cannot be armed
 *   dead-in-cgroup     a process that starts inside of the cgroup dies at once, see cgroup_fork()
 *   orphan-at-birth    the keeper dies before its child has asked for the parent-death signal
 *   hangs-in-freeze, hangs-in-scan  the keeper hangs when it begins that
 *   search-ms=N        the keeper's first search for processes to kill takes so long */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/thread.h"
#include "supervisor/clock.h"
#include "supervisor/freeze.h"
#include "supervisor/supervisor.h"
#include "supervisor/tether.h"
#include "supervisor/tree.h"

/* The test sends the first one to the keeper when it has moved the clock. After the second one, a process does nothing else any more. */
#define SIGNAL_TICK SIGRTMAX
#define SIGNAL_HANG (SIGRTMAX - 1)

enum { DESCRIPTORS_MAX = 64, SEARCH_STEP_MS = 100, SEARCHES_IN_A_STEP = 64, LIFE_MAX_S = 600, EXIT_BAD_TEST = 96 };

static char **words;
static int test_fd;

/* Shared with the test. */
static struct {
    _Atomic int64_t now_ns;
    _Atomic int64_t signals_handled;
    _Atomic int64_t visits;  /* calls of tree_visit(), each of which scans /proc */
    _Atomic int64_t armings; /* of the kernel's timer */
} *board;

/* The keeper's timers, in virtual time. 0: not armed. */
static timer_t kill_timer;
static int64_t kill_timer_ns, alarms_ns[DESCRIPTORS_MAX];
static bool is_keeper; /* from its first START on. Also true in its child, until that executes CMD */

/* Returns the rest of the first word that begins so, or NULL. */
static char *word(const char *name)
{
    for (char **at = words; strcmp(*at, "--") != 0; at++)
        if (strncmp(*at, name, strlen(name)) == 0)
            return *at + strlen(name);
    return NULL;
}

/* The linker calls __wrap_NAME() in place of NAME(), and the real function __real_NAME(). */
#define WRAP(type, name, parameters)                                                                                                       \
    type __real_##name parameters;                                                                                                         \
    type __wrap_##name parameters;                                                                                                         \
    type __wrap_##name parameters

/* ---- the clock ---- */

WRAP(int, clock_gettime, (clockid_t clock, struct timespec *ret))
{
    if (clock != CLOCK_BOOTTIME)
        return __real_clock_gettime(clock, ret);
    *ret = clock_timespec(board->now_ns);
    return 0;
}

static void follow_clock(void);

static int64_t time_of(const struct itimerspec *spec)
{
    return spec->it_value.tv_sec * NS_PER_S + spec->it_value.tv_nsec;
}

WRAP(int, timer_settime, (timer_t timer, int flags, const struct itimerspec *spec, struct itimerspec *old))
{
    if (time_of(spec) != 0 && word("timer-fails")) {
        errno = EINVAL;
        return -1;
    }
    if (flags != TIMER_ABSTIME && time_of(spec) != 0)
        return __real_timer_settime(timer, flags, spec, old);

    kill_timer = timer;
    kill_timer_ns = time_of(spec);
    board->armings += kill_timer_ns != 0;
    is_keeper = is_keeper || kill_timer_ns != 0;
    follow_clock();
    return 0;
}

WRAP(int, timerfd_settime, (int fd, int flags, const struct itimerspec *spec, struct itimerspec *old))
{
    if (fd < 0 || fd >= DESCRIPTORS_MAX || flags != TFD_TIMER_ABSTIME)
        return __real_timerfd_settime(fd, flags, spec, old);

    alarms_ns[fd] = time_of(spec);
    int result = __real_timerfd_settime(fd, 0, &(struct itimerspec){}, old);
    follow_clock();
    return result;
}

/* Lets the real timers expire whose virtual time has come. */
static void follow_clock(void)
{
    static const struct itimerspec long_ago = { .it_value = { .tv_nsec = 1 } };

    if (kill_timer_ns != 0 && kill_timer_ns <= board->now_ns && !word("no-timer"))
        __real_timer_settime(kill_timer, TIMER_ABSTIME, &long_ago, NULL);
    for (int fd = 0; fd < DESCRIPTORS_MAX; fd++)
        if (alarms_ns[fd] != 0 && alarms_ns[fd] <= board->now_ns)
            __real_timerfd_settime(fd, TFD_TIMER_ABSTIME, &long_ago, NULL);
}

static void on_tick(int)
{
    int error = errno;
    follow_clock();
    board->signals_handled++;
    errno = error;
}

[[noreturn]] static void hang(int)
{
    board->signals_handled++;
    for (;;)
        pause();
}

/* ---- defences that are taken away, and faults ---- */

static void *do_nothing(void *user)
{
    return user;
}

WRAP(int, thread_start, (void *(*function)(void *), void *user, pthread_t *ret))
{
    return __real_thread_start(word("no-watchdog") ? do_nothing : function, user, ret);
}

WRAP(int, prctl, (int option, ...))
{
    va_list arguments;
    va_start(arguments, option);
    unsigned long value = va_arg(arguments, unsigned long); /* NOLINT(clang-analyzer-valist.Uninitialized) */
    va_end(arguments);

    if (option == PR_SET_PDEATHSIG && word("no-death-signal"))
        return 0;
    if (option == PR_SET_PDEATHSIG && word("orphan-at-birth") && is_keeper) {
        pid_t keeper = getppid();
        kill(keeper, SIGKILL);
        while (getppid() == keeper)
            poll(NULL, 0, 1);
    }
    return __real_prctl(option, value, 0UL, 0UL, 0UL);
}

WRAP(bool, tether_open, (struct tether * tether))
{
    return word("no-tether") || __real_tether_open(tether);
}

WRAP(void, tree_signal_child, (int proc_fd, pid_t child, int signal))
{
    if (signal != SIGKILL || !word("no-child-kill"))
        __real_tree_signal_child(proc_fd, child, signal);
}

WRAP(int, kill, (pid_t pid, int signal))
{
    return pid < 0 && signal == SIGKILL && word("no-group-kill") ? 0 : __real_kill(pid, signal);
}

WRAP(int, tree_signal_quick, (int proc_fd, pid_t root, const struct tree_spared *spared, int signal))
{
    static int64_t searched_ms;
    int64_t search_ms = signal == SIGKILL && is_keeper && word("search-ms=") ? strtol(word("search-ms="), NULL, 10) : 0;

    for (; searched_ms < search_ms; searched_ms += SEARCH_STEP_MS) {
        board->now_ns += SEARCH_STEP_MS * NS_PER_MS;
        follow_clock();
        for (int i = 0; i < SEARCHES_IN_A_STEP; i++)
            __real_tree_signal_quick(proc_fd, root, spared, 0);
    }
    if (word("lists-are-missing"))
        return -1;
    return word("no-lists") ? 0 : __real_tree_signal_quick(proc_fd, root, spared, signal);
}

WRAP(int, tree_signal, (int proc_fd, pid_t root, const struct tree_spared *spared, int signal))
{
    if (word("hangs-in-scan") && is_keeper)
        hang(0);
    return word("no-scan") ? 0 : __real_tree_signal(proc_fd, root, spared, signal);
}

WRAP(int, tree_visit, (int proc_fd, pid_t root, tree_visitor *visit, void *user))
{
    board->visits++;
    return __real_tree_visit(proc_fd, root, visit, user);
}

WRAP(bool, freeze_work, (struct freezer * f, int proc_fd, const struct cgroup *cgroup, pid_t root, int64_t until_boot_ns))
{
    if (word("hangs-in-freeze"))
        hang(0);
    return __real_freeze_work(f, proc_fd, cgroup, root, until_boot_ns);
}

/* The keeper may freeze the work again at once, so the test could not see a thaw. */
WRAP(void, freeze_thaw, (struct freezer * f, const struct cgroup *cgroup))
{
    dprintf(test_fd, "thawed");
    __real_freeze_thaw(f, cgroup);
}

WRAP(pid_t, cgroup_fork, (const struct cgroup *cgroup, bool *ret_inside))
{
    pid_t child = __real_cgroup_fork(cgroup, ret_inside);

    if (child == 0 && word("dead-in-cgroup"))
        kill(getpid(), SIGKILL);
    return child;
}

/* ---- the elector ---- */

static const char *const kinds[SUPERVISOR_MESSAGE_KINDS] = {
    [SUPERVISOR_START] = "start",
    [SUPERVISOR_DEADLINE] = "deadline",
    [SUPERVISOR_STOP] = "loss",
    [SUPERVISOR_MUST_KILL] = "kill",
    [SUPERVISOR_DONE] = "done",
    [SUPERVISOR_PAUSE] = "pause",
    [SUPERVISOR_RESUME] = "resume",
    [SUPERVISOR_TURN] = "turn",
    [SUPERVISOR_WORK_STARTED] = "started",
    [SUPERVISOR_CMD_EXITED] = "exited",
    [SUPERVISOR_STOP_ASKED] = "asked",
    [SUPERVISOR_WORK_PAUSED] = "paused",
    [SUPERVISOR_WORK_OUT_OF_REACH] = "out-of-reach",
    [SUPERVISOR_WORK_PREPARED] = "prepared",
    [SUPERVISOR_TURN_READ] = "turn-read",
    [SUPERVISOR_SIGNAL_WITHHELD] = "withheld",
    [SUPERVISOR_HAS_STARTED] = "has-started",
    [SUPERVISOR_FILTERS_ENDED] = "filters-ended",
};

/* For WORK_STOPPED, the elector reports the outcome instead of the kind. */
static const char *const outcomes[SUPERVISOR_OUTCOMES] = {
    [SUPERVISOR_ENDED] = "ended",
    [SUPERVISOR_STOPPED] = "stopped",
    [SUPERVISOR_KILLED] = "killed",
    [SUPERVISOR_OVERDUE] = "overdue",
    [SUPERVISOR_NOT_STARTED_LATE] = "late",
    [SUPERVISOR_NOT_STARTED_STALE] = "stale",
    [SUPERVISOR_NOT_STARTED_ERROR] = "error",
    [SUPERVISOR_NOT_STARTED_CLEANED] = "cleaned",
};

enum { PROBE_GRACE_S = 7 }; /* of the kind "probe-failed" */

static struct supervisor_message parse(char *text)
{
    struct supervisor_message m = { .kind = SUPERVISOR_STOP, .stop = SUPERVISOR_STOP_REQUEST }; /* the kind "handover" */
    char *at = strchr(text, ' ');
    if (!at)
        _exit(EXIT_BAD_TEST);

    *at++ = '\0';
    for (uint32_t kind = 0; kind < SUPERVISOR_MESSAGE_KINDS; kind++)
        if (kinds[kind] && strcmp(kinds[kind], text) == 0)
            m = (struct supervisor_message){ .kind = kind };
    if (strcmp(text, "probe-failed") == 0) {
        m.reason = SUPERVISOR_REASON_PROBE_FAILED;
        m.grace_ns = PROBE_GRACE_S * NS_PER_S;
    }
    m.term = strtoull(at, &at, 10);
    m.kill_at_boot_ns = strtoll(at, &at, 10);
    m.stop_at_boot_ns = strtoll(at, &at, 10);
    m.latest_start_boot_ns = strtoll(at, &at, 10);
    return m;
}

static void relay(void *, int keeper_fd)
{
    struct supervisor_message m = {};

    dprintf(test_fd, "ready");
    while (m.kind != SUPERVISOR_DONE) {
        struct pollfd fds[] = { { .fd = keeper_fd, .events = POLLIN }, { .fd = test_fd, .events = POLLIN } };
        char text[256] = "";
        poll(fds, 2, -1);

        int result = supervisor_receive(keeper_fd, &m);
        if (result < 0)
            return;
        if (result > 0) {
            dprintf(test_fd, "%s", m.kind == SUPERVISOR_WORK_STOPPED ? outcomes[m.outcome] : kinds[m.kind]);
        } else if (fds[1].revents) {
            m = read(test_fd, text, sizeof text - 1) > 0 ? parse(text) : (struct supervisor_message){ .kind = SUPERVISOR_DONE };
            supervisor_send(keeper_fd, &m);
        }
    }
}

static struct supervisor_options options_for(char **command, const char *path)
{
    static char *cleanup[] = { "/bin/sh", "-c", NULL, NULL };
    static char *hook[] = { "/bin/sh", "-c", NULL, NULL };
    static char hook_variable[] = "HOOK=yes";
    static struct user user;
    struct supervisor_options options = supervisor_options_default();

    options.argv = command;
    options.path = path;
    options.warm = word("warm");
    options.pause = word("pause");
    options.once = word("once");
    options.cleans_as_leader = word("cleans-as-leader");
    options.in_container = word("in-container");
    options.group = word("signal-group");
    options.use_cgroup = word("cgroup");
    options.restart_pause_ns = 0;
    options.pause_limit_ns = 600 * NS_PER_S;
    if (word("no-release-timeout")) /* it passes in real time, and then the watchdog kills a hung keeper with all its work */
        options.release_timeout_ns = LIFE_MAX_S * NS_PER_S;
    if (word("stop-signal="))
        options.stop_signal = (int)strtol(word("stop-signal="), NULL, 10);
    if (word("run-as=") && user_find(word("run-as="), &user, (char[MESSAGE_MAX]){}) == 0)
        options.as = &user;
    if (word("interval="))
        options.interval_ns = strtoll(word("interval="), NULL, 10);
    if (word("stop-timeout="))
        options.stop_timeout_ns = strtoll(word("stop-timeout="), NULL, 10);
    if (word("outage-timeout="))
        options.outage_timeout_ns = strtoll(word("outage-timeout="), NULL, 10);
    if (word("start-limit="))
        options.start_limit_ns = strtoll(word("start-limit="), NULL, 10);
    if (word("hook=")) {
        hook[2] = word("hook=");
        options.hook = hook;
        options.hook_variable = hook_variable;
        options.after_hook_ns = options.stop_timeout_ns;
    }
    if (word("cleanup=")) {
        cleanup[2] = word("cleanup=");
        options.cleanup = cleanup;
        options.cleanup_timeout_ns = 3 * NS_PER_S;
    }
    return options;
}

int main(int argc, char **argv)
{
    char path[PATH_MAX], why[MESSAGE_MAX];
    int dashes = 3;

    while (dashes < argc && strcmp(argv[dashes], "--") != 0)
        dashes++;
    if (dashes + 1 >= argc || supervisor_check_command(argv[dashes + 1], path, sizeof path, why, sizeof why) != 0)
        return EXIT_BAD_TEST;
    words = argv + 3;
    test_fd = (int)strtol(argv[1], NULL, 10);
    board = mmap(NULL, sizeof *board, PROT_READ | PROT_WRITE, MAP_SHARED, open(argv[2], O_RDWR | O_CLOEXEC), 0);
    if (board == MAP_FAILED || fcntl(test_fd, F_SETFD, FD_CLOEXEC) != 0)
        return EXIT_BAD_TEST;

    struct supervisor_options options = options_for(argv + dashes + 1, path);
    struct sigaction tick = { .sa_handler = on_tick, .sa_flags = SA_RESTART };
    sigfillset(&tick.sa_mask); /* a process that hangs within this handler would get no further tick */
    sigaction(SIGNAL_TICK, &tick, NULL);
    sigaction(SIGNAL_HANG, &(struct sigaction){ .sa_handler = hang }, NULL);
    alarm(LIFE_MAX_S); /* in case the test is killed */
    return supervisor_run(&options, relay, NULL);
}
