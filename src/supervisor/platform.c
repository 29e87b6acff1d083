#include "supervisor/platform.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/system.h"
#include "base/thread.h"
#include "supervisor/clock.h"
#include "supervisor/shared.h"

enum call {
    CALL_EPOLL_CREATE,
    CALL_EPOLL_CTL,
    CALL_EPOLL_WAIT,
    CALL_TIMERFD_CREATE,
    CALL_TIMERFD_SETTIME,
    CALL_EVENTFD,
    CALL_GETRANDOM,
    CALL_SIGNALFD,
    CALL_TIMER_CREATE,
    CALL_TIMER_SETTIME,
    CALL_PIDFD_OPEN,
    CALL_SUBREAPER,
    CALL_PDEATHSIG,
    CALL_SOCKETPAIR,
    CALL_PIPE,
    CALL_THREAD,
    CALL_MEMFD_CREATE,
    CALL_NO_NEW_PRIVS,
    CALL_PIDFD_SEND_SIGNAL,
    CALLS
};

static const struct {
    const char *name;
    enum platform_use use;
} calls[CALLS] = {
    [CALL_EPOLL_CREATE] = { "epoll_create1", PLATFORM_ELECTION },
    [CALL_EPOLL_CTL] = { "epoll_ctl", PLATFORM_ELECTION },
    [CALL_EPOLL_WAIT] = { "epoll_wait", PLATFORM_ELECTION },
    [CALL_TIMERFD_CREATE] = { "timerfd_create(CLOCK_BOOTTIME)", PLATFORM_ELECTION },
    [CALL_TIMERFD_SETTIME] = { "timerfd_settime", PLATFORM_ELECTION },
    [CALL_EVENTFD] = { "eventfd2", PLATFORM_ELECTION },
    [CALL_GETRANDOM] = { "getrandom", PLATFORM_ELECTION },
    [CALL_SIGNALFD] = { "signalfd4", PLATFORM_ELECTION },
    [CALL_TIMER_CREATE] = { "timer_create(CLOCK_BOOTTIME)", PLATFORM_TIMER },
    [CALL_TIMER_SETTIME] = { "timer_settime", PLATFORM_TIMER },
    [CALL_PIDFD_OPEN] = { "pidfd_open", PLATFORM_RUN },
    [CALL_SUBREAPER] = { "prctl(PR_SET_CHILD_SUBREAPER)", PLATFORM_RUN },
    [CALL_PDEATHSIG] = { "prctl(PR_SET_PDEATHSIG)", PLATFORM_RUN },
    [CALL_SOCKETPAIR] = { "socketpair(AF_UNIX)", PLATFORM_RUN },
    [CALL_PIPE] = { "pipe2", PLATFORM_RUN },
    [CALL_THREAD] = { "clone3 or clone", PLATFORM_RUN },
    [CALL_MEMFD_CREATE] = { "memfd_create", PLATFORM_WARM },
    [CALL_NO_NEW_PRIVS] = { "prctl(PR_SET_NO_NEW_PRIVS)", PLATFORM_NO_NEW_PRIVS },
    [CALL_PIDFD_SEND_SIGNAL] = { "pidfd_send_signal", PLATFORM_OWN_PROCESSES },
};

static void *do_nothing(void *user)
{
    return user;
}

/* Returns -1 with errno if the call fails. One that rejects the descriptor -1 with EBADF exists. The end of the child frees everything. */
static long try_call(enum call call)
{
    static timer_t timer;
    static bool has_timer;
    struct epoll_event event = {};
    pthread_t thread;
    sigset_t none;
    int fds[2];

    sigemptyset(&none);
    switch (call) {
    case CALL_EPOLL_CREATE:
        return epoll_create1(EPOLL_CLOEXEC);
    case CALL_EPOLL_CTL:
        return epoll_ctl(-1, EPOLL_CTL_ADD, STDIN_FILENO, &event);
    case CALL_EPOLL_WAIT:
        return epoll_wait(-1, &event, 1, 0);
    case CALL_TIMERFD_CREATE:
        return alarm_create();
    case CALL_TIMERFD_SETTIME:
        return alarm_set(-1, INT64_MAX);
    case CALL_EVENTFD:
        return eventfd(0, EFD_CLOEXEC);
    case CALL_GETRANDOM:
        return getrandom(fds, sizeof fds, GRND_NONBLOCK);
    case CALL_SIGNALFD:
        return signalfd(-1, &none, SFD_CLOEXEC);
    case CALL_TIMER_CREATE:
        has_timer = kill_timer_create(&timer) == 0;
        return has_timer ? 0 : -1;
    case CALL_TIMER_SETTIME:
        return has_timer ? kill_timer_disarm(timer) : 0;
    case CALL_PIDFD_OPEN:
        return shared_pidfd(getpid());
    case CALL_SUBREAPER:
        return prctl(PR_SET_CHILD_SUBREAPER, 1);
    case CALL_PDEATHSIG:
        return prctl(PR_SET_PDEATHSIG, SIGKILL);
    case CALL_SOCKETPAIR:
        return socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, fds);
    case CALL_PIPE:
        return pipe2(fds, O_CLOEXEC);
    case CALL_THREAD:
        return thread_start(do_nothing, NULL, &thread) < 0 ? -1 : pthread_join(thread, NULL);
    case CALL_MEMFD_CREATE:
        return memfd_create("leasehold-trial", MFD_CLOEXEC);
    case CALL_NO_NEW_PRIVS:
        return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    case CALL_PIDFD_SEND_SIGNAL:
        return syscall(SYS_pidfd_send_signal, -1, 0, NULL, 0);
    case CALLS:
        break;
    }
    return 0;
}

/* Shared with the child. */
struct trials {
    volatile int next;
    int errors[CALLS];
};

/* Tries the remaining calls. Returns true if a filter has killed the child for the call t->next. */
static bool try_in_child(struct trials *t, unsigned uses)
{
    int status = 0;
    pid_t child = fork();
    if (child == 0) {
        for (; t->next < CALLS; t->next++)
            if ((calls[t->next].use & uses) && try_call((enum call)t->next) < 0)
                t->errors[t->next] = errno;
        _exit(0);
    }
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
        ;
    return WIFSIGNALED(status) && WTERMSIG(status) == SIGSYS;
}

static const char *consequence(enum platform_use use)
{
    switch (use) {
    case PLATFORM_ELECTION:
        return "no candidate can start";
    case PLATFORM_WARM:
        return "`run` cannot start with --warm";
    case PLATFORM_NO_NEW_PRIVS:
        return "`run` can start only with --allow-new-privs";
    case PLATFORM_OWN_PROCESSES:
        return "`run` cannot replace a process of its own that hangs";
    default:
        return "`run` cannot start";
    }
}

unsigned platform_check(unsigned uses, platform_report *report, void *context)
{
    char why[MESSAGE_MAX], message[2 * MESSAGE_MAX];
    unsigned missing = 0;
    struct trials *t = mmap(NULL, sizeof *t, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (t == MAP_FAILED)
        return 0;

    while (try_in_child(t, uses) && t->next < CALLS)
        t->errors[t->next++] = EPERM;
    for (size_t i = 0; i < CALLS; i++) {
        if (!system_call_is_missing(t->errors[i]))
            continue;
        snprintf(message, sizeof message, "%s: %s", consequence(calls[i].use), system_call_explain(calls[i].name, t->errors[i], why));
        report(context, calls[i].use, message);
        missing |= calls[i].use;
    }
    munmap(t, sizeof *t);
    return missing;
}
