/* A tree of processes and threads that count as fast as they can is frozen and thawed, with a cgroup and with ptrace. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../../skip.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "supervisor/clock.h"
#include "supervisor/freeze.h"
#include "supervisor/tree.h"

enum { COUNTERS = 4, PATIENCE_MS = 60000, SILENCE_MS = 30, ROUNDS = 20, LEVELS = 400 };

struct board {
    _Atomic uint64_t counts[COUNTERS];
    _Atomic uint64_t signals;
    _Atomic uint64_t turns; /* of a process that only some tests have */
    _Atomic pid_t leaving;  /* its first thread ends when this is 0 again */
};

static struct board *board;
static struct freezer freezer;
static int proc_fd;
static pid_t worker;

static int64_t patiently(void)
{
    return clock_boot_ns() + PATIENCE_MS * NS_PER_MS;
}

static void on_signal(int)
{
    board->signals++;
}

[[noreturn]] static void *count(void *counter)
{
    for (;;) {
        (*(_Atomic uint64_t *)counter)++;
        poll(NULL, 0, 0);
    }
}

[[noreturn]] static void count_with_a_thread(int first)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, count, &board->counts[first]) != 0)
        _exit(1);
    count(&board->counts[first + 1]);
}

/* As the keeper does, for threads that had no time to stop before freeze_thaw() gave up on them. */
static void release_late_stops(void)
{
    siginfo_t info = { .si_pid = 0 };
    while (waitid(P_ALL, 0, &info, WSTOPPED | WNOHANG) == 0 && info.si_pid != 0) {
        freeze_release(info.si_pid, info.si_status);
        info.si_pid = 0;
    }
}

/* Waits until all counters have moved. */
static bool all_count(void)
{
    uint64_t before[COUNTERS];
    for (int i = 0; i < COUNTERS; i++)
        before[i] = board->counts[i];
    for (int ms = 0; ms < PATIENCE_MS; ms++) {
        int moved = 0;
        for (int i = 0; i < COUNTERS; i++)
            moved += board->counts[i] != before[i];
        if (moved == COUNTERS)
            return true;
        release_late_stops();
        poll(NULL, 0, 1);
    }
    return false;
}

static bool nobody_counts(void)
{
    uint64_t before[COUNTERS];
    for (int i = 0; i < COUNTERS; i++)
        before[i] = board->counts[i];
    poll(NULL, 0, SILENCE_MS);
    for (int i = 0; i < COUNTERS; i++)
        if (board->counts[i] != before[i])
            return false;
    return true;
}

static bool reaches(const _Atomic uint64_t *counter, uint64_t value)
{
    for (int ms = 0; ms < PATIENCE_MS && *counter < value; ms++) {
        release_late_stops();
        /* As the keeper does: what we have traced is reaped by us first, and then by its parent. */
        while (waitpid(-1, NULL, WNOHANG) > 0)
            ;
        poll(NULL, 0, 1);
    }
    return *counter >= value;
}

static bool turns(void)
{
    return reaches(&board->turns, board->turns + 1);
}

static int start(void **)
{
    board = mmap(NULL, sizeof *board, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    proc_fd = tree_open();
    if (board == MAP_FAILED || proc_fd < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) != 0)
        return -1;
    worker = fork();
    if (worker == 0) {
        signal(SIGUSR1, on_signal);
        if (fork() == 0)
            count_with_a_thread(2);
        count_with_a_thread(0);
    }
    return worker > 0 && all_count() ? 0 : -1;
}

static int end(void **)
{
    pid_t pid;
    do {
        tree_signal_quick(proc_fd, getpid(), NULL, SIGKILL);
        tree_signal(proc_fd, getpid(), NULL, SIGKILL);
        while ((pid = waitpid(-1, NULL, WNOHANG | __WALL)) > 0)
            ;
    } while (pid == 0);
    close(proc_fd);
    munmap(board, sizeof *board);
    return 0;
}

static void freezes_and_thaws(const struct cgroup *cgroup)
{
    for (int round = 0; round < 3; round++) {
        assert_true(freeze_work(&freezer, proc_fd, cgroup, getpid(), patiently()));
        uint64_t signals = board->signals;
        assert_true(nobody_counts());
        kill(worker, SIGCONT); /* any program can send it */
        kill(worker, SIGUSR1);
        assert_true(nobody_counts());
        freeze_thaw(&freezer, cgroup);
        assert_true(all_count() && reaches(&board->signals, signals + 1));
        assert_int_equal(board->signals, signals + 1); /* the signal was held back, and not lost */
    }
}

static void threads_are_frozen_by_ptrace(void **)
{
    freezes_and_thaws(&CGROUP_NONE);
}

/* A script asks the machine, since a broken cgroup_create() must not be the reason for a skip. */
static void create_or_skip(struct cgroup *ret)
{
    static const char can_cgroup[] = "trial=$(findmnt -nt cgroup2 -o TARGET | head -n 1)$(sed -n 's/^0:://p' /proc/self/cgroup)/trial-$$\n"
                                     "findmnt -t cgroup2 >/dev/null && mkdir \"$trial\" 2>/dev/null || exit 1\n"
                                     "test -e \"$trial/cgroup.kill\"; status=$?; rmdir \"$trial\"; exit $status";
    if (system(can_cgroup) != 0)
        skip_forced("this machine has no cgroup v2 to write");
    cgroup_create(ret);
    assert_true(ret->procs_fd >= 0);
}

static void a_cgroup_is_frozen_as_a_whole(void **)
{
    struct cgroup cgroup;
    create_or_skip(&cgroup);
    /* The tree moves into the cgroup, process by process. */
    char pid[16];
    struct tree_spared children;
    assert_int_equal(tree_children(proc_fd, worker, &children), 0);
    children.pid[children.count++] = worker;
    for (size_t i = 0; i < children.count; i++) {
        int size = snprintf(pid, sizeof pid, "%d", (int)children.pid[i]);
        assert_int_equal(write(cgroup.procs_fd, pid, (size_t)size), size);
    }
    freezes_and_thaws(&cgroup);
    assert_true(cgroup_kill(&cgroup));
    end(NULL);
    start(NULL);
    cgroup_remove(&cgroup);
}

static void a_process_outside_of_the_cgroup_is_frozen_as_well(void **)
{
    struct cgroup cgroup;
    create_or_skip(&cgroup);
    freezes_and_thaws(&cgroup); /* all are outside, so the cgroup alone proves nothing */
    cgroup_remove(&cgroup);
}

static void frozen_work_dies_by_a_kill_and_is_reaped(void **)
{
    int status = 0;
    assert_true(freeze_work(&freezer, proc_fd, &CGROUP_NONE, getpid(), patiently()));
    kill(worker, SIGKILL);
    pid_t pid;
    do { /* as the keeper does: the threads that we trace are reaped, too, and the process last */
        pid = waitpid(-1, &status, 0);
    } while (pid > 0 && (pid != worker || WIFSTOPPED(status)));
    assert_int_equal(pid, worker);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    freeze_thaw(&freezer, &CGROUP_NONE);
}

/* Starts a child of the worker's kind that runs `act` in a process of its own. */
static void start_below(void (*act)(void))
{
    if (fork() == 0) {
        if (fork() == 0)
            act();
        for (;;)
            pause();
    }
}

[[noreturn]] static void fork_for_ever(void)
{
    for (;;) {
        if (fork() == 0)
            _exit(0);
        wait(NULL);
        board->turns++;
    }
}

[[noreturn]] static void spawn_for_ever(void)
{
    static char *const arguments[] = { "true", NULL };
    pid_t pid;
    for (;;) {
        if (posix_spawnp(&pid, "true", NULL, NULL, arguments, arguments + 1) == 0)
            waitpid(pid, NULL, 0);
        board->turns++;
    }
}

/* Each process starts the next one and ends, so the work lives although no process of it lives long. */
[[noreturn]] static void pass_on_for_ever(void)
{
    for (;;) {
        board->turns++;
        poll(NULL, 0, 1);
        if (fork() > 0)
            _exit(0);
    }
}

/* The children of this process leave no trace when they end. */
[[noreturn]] static void pass_on_unseen(void)
{
    signal(SIGCHLD, SIG_IGN);
    for (;;) {
        if (fork() == 0) {
            for (int i = 0; i < 20 && fork() == 0; i++) {
                board->turns++;
                poll(NULL, 0, 1);
            }
            _exit(0);
        }
        poll(NULL, 0, 1);
    }
}

static void leave_only_a_thread(void)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, count, &board->turns) == 0)
        pthread_exit(NULL);
}

static void wait_until_asked(void)
{
    board->leaving = getpid();
    while (board->leaving)
        poll(NULL, 0, 1);
}

static void leave_a_thread_when_asked(void)
{
    wait_until_asked();
    leave_only_a_thread();
}

static void is_frozen_each_time(void (*act)(void))
{
    start_below(act);
    for (int round = 0; round < ROUNDS; round++) {
        assert_true(turns());
        if (!freeze_work(&freezer, proc_fd, &CGROUP_NONE, getpid(), patiently()))
            fail_msg("round %d: %s", round, strerror(errno));
        uint64_t before = board->turns;
        assert_true(round % 10 != 0 || nobody_counts());
        poll(NULL, 0, 2);
        assert_int_equal(board->turns, before);
        assert_true(freeze_holds(&freezer, proc_fd, getpid()));

        freeze_thaw(&freezer, &CGROUP_NONE);
    }
    assert_true(turns() && all_count());
}

static void processes_that_end_at_this_moment_do_no_harm(void **)
{
    is_frozen_each_time(fork_for_ever);
}

static void a_process_that_waits_for_its_vfork_is_frozen(void **)
{
    is_frozen_each_time(spawn_for_ever);
}

static void work_that_passes_from_process_to_process_is_frozen(void **)
{
    is_frozen_each_time(pass_on_for_ever);
}

static void work_whose_parent_ignores_its_end_is_frozen(void **)
{
    is_frozen_each_time(pass_on_unseen);
}

static void a_process_whose_first_thread_has_ended_is_frozen(void **)
{
    is_frozen_each_time(leave_only_a_thread);
}

/* Only the last of these processes works. */
static int start_deep(void **)
{
    board = mmap(NULL, sizeof *board, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    proc_fd = tree_open();
    if (board == MAP_FAILED || proc_fd < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) != 0)
        return -1;
    if (fork() == 0) {
        for (int level = 0; level < LEVELS; level++)
            if (fork() > 0)
                for (;;)
                    pause();
        for (;; poll(NULL, 0, 1))
            board->turns++;
    }
    return 0;
}

/* The keeper has half a second for it (KEEPER_FREEZE_MAX_NS). On a busy machine not every try is that fast. */
static void a_deep_tree_is_frozen(void **)
{
    bool frozen = false;
    assert_true(turns());
    for (int round = 0; round < ROUNDS && !frozen; round++)
        frozen = freeze_work(&freezer, proc_fd, &CGROUP_NONE, getpid(), clock_boot_ns() + NS_PER_S / 2);
    assert_true(frozen);
    uint64_t before = board->turns;
    poll(NULL, 0, SILENCE_MS);
    assert_int_equal(board->turns, before);
    freeze_thaw(&freezer, &CGROUP_NONE);
    assert_true(turns());
}

/* The kernel does not report this end while other threads of the process live. */
static void a_first_thread_that_ends_while_it_is_traced_counts_as_stopped(void **)
{
    start_below(leave_a_thread_when_asked);
    while (!board->leaving)
        poll(NULL, 0, 1);
    pid_t leaving = board->leaving;
    assert_int_equal(ptrace(PTRACE_SEIZE, leaving, NULL, NULL), 0);
    board->leaving = 0;
    while (!tree_has_ended(proc_fd, leaving))
        poll(NULL, 0, 1);
    for (int round = 0; round < 2; round++) {
        assert_true(turns());
        assert_true(freeze_work(&freezer, proc_fd, &CGROUP_NONE, getpid(), patiently()));
        uint64_t before = board->turns;
        assert_true(nobody_counts());
        assert_int_equal(board->turns, before);
        freeze_thaw(&freezer, &CGROUP_NONE);
    }
    assert_true(turns() && all_count());
}

static void a_process_that_was_missed_shows_by_a_new_one(void **)
{
    assert_true(freeze_work(&freezer, proc_fd, &CGROUP_NONE, getpid(), patiently()));
    poll(NULL, 0, SILENCE_MS);
    assert_true(freeze_holds(&freezer, proc_fd, getpid()));
    if (fork() == 0)
        _exit(0);
    assert_false(freeze_holds(&freezer, proc_fd, getpid()));
    freeze_thaw(&freezer, &CGROUP_NONE);
}

static void what_cannot_be_frozen_in_time_continues(void **)
{
    assert_false(freeze_work(&freezer, proc_fd, &CGROUP_NONE, getpid(), 0));
    assert_int_equal(freezer.count, 0);
    assert_true(all_count());
}

static void trace_the_worker(void)
{
    if (ptrace(PTRACE_SEIZE, worker, NULL, NULL) == 0)
        board->turns++;
    for (;;)
        pause();
}

/* Its tracer alone decides when it stops. */
static void a_worker_in_a_debugger_is_not_taken_for_ours(void **)
{
    start_below(trace_the_worker);
    assert_true(reaches(&board->turns, 1));
    kill(worker, SIGSTOP);
    assert_false(freeze_work(&freezer, proc_fd, &CGROUP_NONE, getpid(), patiently()));
    assert_int_equal(errno, EPERM);
}

[[noreturn]] static void wait_long_for_a_child(void)
{
    if (vfork() == 0) { /* NOLINT: the parent cannot stop before this child has ended */
        wait_until_asked();
        _exit(0);
    }
    count(&board->turns);
}

static void who_cannot_stop_in_time_is_released_later(void **)
{
#ifdef __SANITIZE_THREAD__
    skip_forced("ThreadSanitizer turns vfork(2) into fork(2), so that the parent can stop");
#endif
    start_below(wait_long_for_a_child);
    while (!board->leaving)
        poll(NULL, 0, 1);
    assert_false(freeze_work(&freezer, proc_fd, &CGROUP_NONE, getpid(), clock_boot_ns() + NS_PER_S / 20));
    board->leaving = 0;
    assert_true(turns() && all_count());
}

/* A folder stands in for /proc. No real process can have this number. */
static void a_process_whose_threads_cannot_be_listed_is_not_taken_for_frozen(void **)
{
    char folder[] = "/tmp/leasehold-freeze-XXXXXX";
    close(tree_open()); /* it allocates the table of processes */
    assert_non_null(mkdtemp(folder));
    int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(mkdirat(fd, "5000001", 0700), 0);
    assert_int_equal(symlinkat("task", fd, "5000001/task"), 0);
    int file = openat(fd, "5000001/stat", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_true(dprintf(file, "5000001 (a) S 5000000 17 17 0 -1 4194304 1 2 3 4 5 6 7 8 20 0 1 0 98765 1 2 3\n") > 0);
    close(file);

    bool is_frozen = freeze_work(&freezer, fd, &CGROUP_NONE, 5000000, patiently());
    int error = errno;
    unlinkat(fd, "5000001/stat", 0);
    unlinkat(fd, "5000001/task", 0);
    unlinkat(fd, "5000001", AT_REMOVEDIR);
    close(fd);
    rmdir(folder);
    assert_false(is_frozen);
    assert_int_equal(error, ELOOP);
}

/* With any argument, it runs the one test that has a time limit. */
int main(int argc, char **)
{
    const struct CMUnitTest timed[] = { cmocka_unit_test_setup_teardown(a_deep_tree_is_frozen, start_deep, end) };
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_process_whose_threads_cannot_be_listed_is_not_taken_for_frozen),
        cmocka_unit_test_setup_teardown(threads_are_frozen_by_ptrace, start, end),
        cmocka_unit_test_setup_teardown(a_cgroup_is_frozen_as_a_whole, start, end),
        cmocka_unit_test_setup_teardown(a_process_outside_of_the_cgroup_is_frozen_as_well, start, end),
        cmocka_unit_test_setup_teardown(frozen_work_dies_by_a_kill_and_is_reaped, start, end),
        cmocka_unit_test_setup_teardown(processes_that_end_at_this_moment_do_no_harm, start, end),
        cmocka_unit_test_setup_teardown(a_process_that_waits_for_its_vfork_is_frozen, start, end),
        cmocka_unit_test_setup_teardown(work_that_passes_from_process_to_process_is_frozen, start, end),
        cmocka_unit_test_setup_teardown(work_whose_parent_ignores_its_end_is_frozen, start, end),
        cmocka_unit_test_setup_teardown(a_process_whose_first_thread_has_ended_is_frozen, start, end),
        cmocka_unit_test_setup_teardown(a_first_thread_that_ends_while_it_is_traced_counts_as_stopped, start, end),
        cmocka_unit_test_setup_teardown(a_process_that_was_missed_shows_by_a_new_one, start, end),
        cmocka_unit_test_setup_teardown(what_cannot_be_frozen_in_time_continues, start, end),
        cmocka_unit_test_setup_teardown(a_worker_in_a_debugger_is_not_taken_for_ours, start, end),
        cmocka_unit_test_setup_teardown(who_cannot_stop_in_time_is_released_later, start, end),
    };
    return argc > 1 ? cmocka_run_group_tests(timed, NULL, NULL) : cmocka_run_group_tests(tests, NULL, NULL);
}
