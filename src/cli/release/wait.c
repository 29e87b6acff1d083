/* Pauses of a release, and when it is given up. */
#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "cli/output/log.h"
#include "cli/release/internal.h"
#include "settings/stop_time.h"

/* After a signal, a release under way gets only a little more time. */
static void read_signal(struct release *r)
{
    struct signalfd_siginfo info;
    int64_t last_ns = now_ns() + LAST_NS;
    if (read(r->signal_fd, &info, sizeof info) != (ssize_t)sizeof info || r->signalled)
        return;
    r->signalled = true;
    r->until_ns = time_min(r->until_ns, last_ns);
}

/* The default lease grows with the worker's time to stop, which this command does not know. Nothing waits for a releaser that keeps
 * running, so it allows for the longest one. */
int64_t release_assumed_lease_ns(const struct release *r)
{
    const leasehold_options *o = r->a->options;
    int64_t lease_ns = options_number(o, SETTING_LEASE_DURATION);
    if (o->values[SETTING_LEASE_DURATION].text || r->dialect->shared)
        return lease_ns;

    int64_t unknown_ns = options_number(o, SETTING_FOREIGN_LEASE);
    return r->a->values[FLAG_KEEP_RUNNING] ? STOP_TIME_RESERVE_MAX_S * NS_PER_S + unknown_ns : time_max(lease_ns, unknown_ns);
}

void release_expect_end(struct release *r, int64_t lease_ns)
{
    if (!r->signalled && r->ended.free_at.boot_ns + lease_ns > r->until_ns)
        r->until_ns = r->ended.free_at.boot_ns + lease_ns;
}

bool release_rest(struct release *r, int64_t pause_ns)
{
    int64_t end_ns = now_ns() + pause_ns;
    struct pollfd fds[] = { { .fd = r->signal_fd, .events = POLLIN }, { .fd = r->wake_fd, .events = POLLIN } };
    while (!r->has_news) {
        int64_t now = now_ns(), left = time_min(end_ns, r->until_ns) - now;
        if (left <= 0)
            return now < r->until_ns;
        if (poll(fds, 2, (int)(left / NS_PER_MS) + 1) <= 0)
            continue;
        if (fds[0].revents)
            read_signal(r);
        r->has_news = fds[1].revents != 0;
    }
    return false;
}

void release_complain(const struct release *r, const char *what, const char *why)
{
    if (!r->has_news)
        cli_log(r->command, "%s; %s", what, why);
}
