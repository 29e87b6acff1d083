/* The option exit-if-late. A library cannot end a thread, so it ends the process if work still runs when another candidate may lead.
 *
 * The service decides this, and not the kernel as in kill_timer.h. So it works in PID 1, and spares a process that was only frozen. But it
 * needs a service that runs.
 *
 * Here: which programs are spared, and the exit. Not here: when work is late (late_work_rule.h). */
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/proc.h"
#include "service/features/late_work_rule.h"
#include "service/group.h"

enum { STDERR_WAIT_MS = 50 }; /* for room in a full stderr */

struct late_exit {
    leasehold_group *group;
    struct timer timer;
    struct late_work work;
};

/* Work begins when the program reads STARTED_LEADING. But a program that polls, such as a plugin, may be asleep between two steps. */
static bool is_known_to_work(const leasehold_group *g, uint64_t term)
{
    bool is_reported = g->stopped_term == term || g->paused_term == term; /* the election has not handled that yet */
    bool has_begun = !g->events.term->started.queued && g->unknown_term != term;
    return !is_reported && has_begun && !atomic_load(&g->service->is_polled);
}

/* The log function and stdio may block, or keep the line in a buffer. Exit handlers may wait for the work. So none of them is used. */
[[noreturn]] static void end_process(const leasehold_group *g)
{
    char line[MESSAGE_MAX], limit[SETTING_DURATION_MAX];
    setting_duration_text(election_settings(&g->election)->stop_timeout_ns, limit);
    snprintf(line, sizeof line,
             "leasehold: %.80s: ending this process (exit-if-late), because its work has not stopped and another candidate may lead: let "
             "the work check its term more often, or raise stop-timeout (%s); if your program reads the events itself, report the end "
             "(work_stopped)\n",
             g->name, limit);

    struct pollfd room = { .fd = STDERR_FILENO, .events = POLLOUT };
    if (poll(&room, 1, STDERR_WAIT_MS) > 0 && room.revents == POLLOUT) {
        ssize_t written = write(STDERR_FILENO, line, strlen(line));
        (void)written;
    }
    _exit(EX_TEMPFAIL);
}

/* Without the service's thread, any thread of the program may call this. Its times would say nothing. */
static struct late_work_usage read_usage(const leasehold_service *s)
{
    char text[96];
    struct late_work_usage usage = { .delayed_ns = -1 };
    if (!s->has_thread)
        return usage;

    /* The time on a processor, the time in its queue, and the number of turns. A kernel that does not count them writes zeros. */
    char *end = text;
    if (proc_read(AT_FDCWD, "/proc/thread-self/schedstat", text, sizeof text) > 0 && strtoll(text, &end, 10) > 0)
        usage.delayed_ns = strtoll(end, NULL, 10);
    usage.cpu_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
    return usage;
}

static void check(struct timer *timer)
{
    struct late_exit *x = HEAP_OWNER(timer, struct late_exit, timer);
    leasehold_group *g = x->group;

    if (!late_work_check(&x->work, service_now(g->service).boot_ns, read_usage(g->service), g->service->has_thread))
        timers_set(&g->service->timers, timer, late_work_deadline(&x->work));
    else if (is_known_to_work(g, x->work.term))
        end_process(g);
}

static void on_update(leasehold_group *g, const struct election_update *u, int64_t now_ns)
{
    struct late_exit *x = g->states[FEATURE_LATE_WORK];
    int64_t before_ns = late_work_deadline(&x->work);
    late_work_update(&x->work, election_settings(&g->election), u, now_ns, u->stop_work ? read_usage(g->service) : x->work.usage);

    /* Work that check() has spared stays spared. Its program may read the events of that term much later, and must be able to answer. */
    if (late_work_deadline(&x->work) != before_ns)
        timers_set(&g->service->timers, &x->timer, late_work_deadline(&x->work));
}

static int on_open(leasehold_group *g, const leasehold_options *o)
{
    struct late_exit *x = g->states[FEATURE_LATE_WORK];
    *x = (struct late_exit){ .group = g, .timer.fn = check, .work.chosen_ns = options_number(o, SETTING_STOP_TIMEOUT) };
    return 0;
}

static void on_close(leasehold_group *g)
{
    struct late_exit *x = g->states[FEATURE_LATE_WORK];
    timers_set(&g->service->timers, &x->timer, LEASEHOLD_NEVER);
}

static bool is_used(const leasehold_group *g, const leasehold_options *o)
{
    return g->confirm_stop && service_has_own_work(g->service) && options_number(o, SETTING_EXIT_IF_LATE) != 0;
}

const struct feature late_work_feature = {
    .size = sizeof(struct late_exit),
    .is_used = is_used,
    .open = on_open,
    .on_update = on_update,
    .close = on_close,
};
