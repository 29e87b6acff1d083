#include "cli/client/patience.h"

#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/fd.h"
#include "cli/output/log.h"
#include "supervisor/signals.h"

struct patience patience_begin(int64_t timeout_ns, bool given)
{
    struct patience p = { .timeout_ns = timeout_ns, .until_ns = INT64_MAX, .of_each_page = !given };
    if (given || !(isatty(STDIN_FILENO) || isatty(STDERR_FILENO)))
        p.until_ns = now_ns() + timeout_ns;
    return p;
}

bool patience_read(const struct arguments *a, int flag, int64_t standard_ns, struct patience *ret)
{
    char message[FLAGS_MESSAGE_MAX];
    if (!flags_read_duration(a, flag, &standard_ns, message)) {
        cli_log(a->command->name, "%s", message);
        return false;
    }

    *ret = patience_begin(standard_ns, a->values[flag] != NULL);
    return true;
}

int64_t patience_left_ns(const struct patience *p)
{
    int64_t left = p->until_ns - now_ns();
    return left > 0 ? left : 0;
}

static void ending_signals(sigset_t *ret)
{
    sigemptyset(ret);
    sigaddset(ret, SIGTERM);
    sigaddset(ret, SIGINT);
    sigaddset(ret, SIGQUIT);        /* some images use it as their stop signal */
    if (!signal_is_ignored(SIGHUP)) /* sent when the terminal was closed */
        sigaddset(ret, SIGHUP);
}

int patience_signal_fd(bool has_foreign_image)
{
    static const int of_images[] = { SIGWINCH, SIGUSR1, SIGUSR2, SIGPWR, SIGABRT, SIGALRM };
    sigset_t set;
    ending_signals(&set);
    for (size_t i = 0; has_foreign_image && i < sizeof of_images / sizeof *of_images; i++)
        sigaddset(&set, of_images[i]);
    for (int number = SIGRTMIN; has_foreign_image && number <= SIGRTMAX; number++)
        sigaddset(&set, number);
    return sigprocmask(SIG_BLOCK, &set, NULL) < 0 ? -1 : signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

/* Waits until `fd` is readable, or until until_ns. Returns 0, or the signal that arrived meanwhile. `signals` must be blocked. */
static int await_until(int fd, const sigset_t *signals, int64_t until_ns)
{
    struct signalfd_siginfo info = { .ssi_signo = 0 };
    struct pollfd fds[] = { { .fd = fd, .events = POLLIN }, { .fd = signalfd(-1, signals, SFD_CLOEXEC | SFD_NONBLOCK), .events = POLLIN } };
    if (poll(fds, 2, now_ms_until(until_ns)) > 0 && fds[1].revents && read(fds[1].fd, &info, sizeof info) != (ssize_t)sizeof info)
        info.ssi_signo = 0;
    fd_close(fds[1].fd);
    return (int)info.ssi_signo;
}

int patience_await_plugin(int fd, bool (*dispatch)(void *connection), void *connection, struct patience *p)
{
    int64_t until_ns = p ? p->until_ns : INT64_MAX;
    int result = 0;
    sigset_t signals, before;
    ending_signals(&signals);
    sigprocmask(SIG_BLOCK, &signals, &before); /* otherwise a signal could end this process without ending the plugin */
    while (result == 0 && dispatch(connection))
        result = now_ns() < until_ns ? await_until(fd, &signals, until_ns) : -1;
    if (result <= 0)
        sigprocmask(SIG_SETMASK, &before, NULL);
    if (p && until_ns == INT64_MAX)
        p->until_ns = now_ns() + p->timeout_ns;
    return result;
}

void patience_end_by(int signal)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, signal);
    sigprocmask(SIG_UNBLOCK, &set, NULL);
    raise(signal);
    _exit(128 + signal);
}
