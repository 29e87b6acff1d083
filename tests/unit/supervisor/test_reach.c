/* Signals for a process of another user (src/supervisor/reach.h). The test plays the kernel and /proc, so it needs no privileges. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisor/filter.h"
#include "supervisor/reach.h"

enum { PID = 7, PIDFD = 99, WORKER = 54321 };

static struct kernel {
    uid_t user, owner; /* of the caller, and of the process */
    bool forbids_setuid;
    int pidfd_error; /* of pidfd_send_signal(); 0: it works */
    int signals, changes;
} kernel;

static char folder[32];
static int proc_fd;

int __wrap_kill(pid_t pid, int signal);
long __wrap_syscall(long number, ...);

int __wrap_kill(pid_t pid, int signal)
{
    assert_true(pid == PID && signal == SIGKILL);
    if (kernel.user != kernel.owner) {
        errno = EPERM;
        return -1;
    }
    kernel.signals++;
    return 0;
}

long __wrap_syscall(long number, ...)
{
    if (number == SYS_pidfd_send_signal) {
        errno = kernel.pidfd_error;
        return kernel.pidfd_error ? -1 : __wrap_kill(PID, SIGKILL);
    }

    assert_int_equal(number, FILTER_SYS_SETRESUID);
    if (kernel.forbids_setuid) {
        errno = EPERM;
        return -1;
    }
    va_list arguments;
    va_start(arguments, number);
    kernel.user = va_arg(arguments, uid_t); /* NOLINT(clang-analyzer-valist.Uninitialized) */
    va_end(arguments);
    kernel.changes++;
    return 0;
}

static int open_proc(void **)
{
    snprintf(folder, sizeof folder, "/tmp/leasehold-XXXXXX");
    assert_non_null(mkdtemp(folder));
    proc_fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return mkdirat(proc_fd, "7", 0700);
}

static int close_proc(void **)
{
    unlinkat(proc_fd, "7/status", 0);
    unlinkat(proc_fd, "7", AT_REMOVEDIR);
    close(proc_fd);
    return rmdir(folder);
}

/* The kernel refuses a signal until the caller takes the user `owner`. */
static void put_process(uid_t owner)
{
    int fd = openat(proc_fd, "7/status", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    assert_true(dprintf(fd, "Name:\twork\nUid:\t%u\t%u\n", owner, owner) > 0);
    close(fd);
    kernel = (struct kernel){ .user = owner + 1, .owner = owner };
}

static void a_refused_signal_is_sent_as_the_user_of_the_process(void **)
{
    put_process(WORKER);
    assert_true(reach_signal(proc_fd, PIDFD, PID, SIGKILL));
    assert_int_equal(kernel.signals, 1);
    assert_int_equal(kernel.user, getuid());
}

static void it_never_becomes_root(void **)
{
    put_process(0);
    assert_false(reach_signal(proc_fd, PIDFD, PID, SIGKILL));
    assert_int_equal(errno, EPERM);
    assert_int_equal(kernel.changes, 0);
}

static void a_process_out_of_reach_does_not_count_as_gone(void **)
{
    put_process(WORKER);
    kernel.forbids_setuid = true;
    assert_false(reach_signal(proc_fd, -1, PID, SIGKILL));
    assert_int_equal(errno, EPERM);
}

/* Another process may have its number by now. */
static void a_process_that_is_gone_is_not_signalled_by_its_number(void **)
{
    put_process(WORKER);
    kernel.user = WORKER;
    kernel.pidfd_error = ESRCH;
    assert_false(reach_signal(proc_fd, PIDFD, PID, SIGKILL));
    assert_int_equal(errno, ESRCH);
    assert_int_equal(kernel.signals + kernel.changes, 0);
}

static void the_signal_arrives_without_pidfd_send_signal(void **)
{
    static const int errors[] = { ENOSYS, EPERM };
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++) {
        put_process(WORKER);
        kernel.user = WORKER;
        kernel.pidfd_error = errors[i];
        assert_true(reach_signal(proc_fd, PIDFD, PID, SIGKILL));
        assert_int_equal(kernel.signals, 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refused_signal_is_sent_as_the_user_of_the_process),
        cmocka_unit_test(it_never_becomes_root),
        cmocka_unit_test(a_process_out_of_reach_does_not_count_as_gone),
        cmocka_unit_test(a_process_that_is_gone_is_not_signalled_by_its_number),
        cmocka_unit_test(the_signal_arrives_without_pidfd_send_signal),
    };
    return cmocka_run_group_tests(tests, open_proc, close_proc);
}
