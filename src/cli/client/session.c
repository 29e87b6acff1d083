#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/fd.h"
#include "base/system.h"
#include "cli/client/session.h"
#include "cli/output/log.h"
#include "cli/output/text.h"
#include "service_state/events.h"
#include "library/connection.h"
#include "status_server/status_server.h"
#include "supervisor/signals.h"

/* ---- opening ---- */

static bool dispatch(void *connection)
{
    struct session *s = connection;
    return leasehold_service_dispatch(s->service) == 0 && connection_asks_plugin(s->service);
}

int session_open(struct session *s, const struct arguments *a, struct patience *p)
{
    *s = (struct session){ .command = a->command->name, .signal_fd = -1, .output_fd = -1, .other_fd = -1 };
    int error = leasehold_service_open(&s->service, a->options);
    if (error < 0) {
        cli_log(s->command, "%s", leasehold_options_error(a->options));
        return -1;
    }
    int result = patience_await_plugin(leasehold_service_fd(s->service), dispatch, s, p);
    if (result < 0)
        cli_log(s->command, "the kubeconfig's credential plugin has not answered within --timeout");
    if (result == 0 && (s->signal_fd = patience_signal_fd(false)) < 0) {
        char why[MESSAGE_MAX];
        cli_log(s->command, "cannot wait for signals: %s", system_call_explain("signalfd4", errno, why));
        result = -1;
    }
    if (result != 0)
        session_close(s);
    if (result > 0)
        patience_end_by(result);
    return result;
}

void session_close(struct session *s)
{
    s->status_server = status_server_close(s->status_server);
    s->service = leasehold_service_unref(s->service);
    fd_close(s->signal_fd);
    s->signal_fd = -1;
}

void session_complain(const struct session *s, int error)
{
    char message[MESSAGE_MAX] = "";
    leasehold_service_error(s->service, message, sizeof message);
    cli_log(s->command, "%s", message[0] ? message : leasehold_strerror(error));
}

bool session_open_group(struct session *s, const char *name, int role, leasehold_group **ret)
{
    int error = leasehold_group_open(ret, s->service, name, role, NULL);
    if (error < 0)
        session_complain(s, error);
    return error == 0;
}

/* ---- following ---- */

/* Records a signal. Returns false for a repetition of the last one. */
static bool record_signal(struct session *s, int signal)
{
    int64_t now = now_ns();
    if (signal_says_the_same(s->signalled, s->signalled_ns, now))
        return false;
    s->signalled = s->signalled ? s->signalled : signal;
    s->signalled_ns = now;
    return true;
}

/* Waits once, and then dispatches the service. Returns 1, 0 after a signal, or -1 after printing an error. */
static int turn(struct session *s, int64_t until_ns)
{
    struct pollfd fds[] = { { .fd = leasehold_service_fd(s->service), .events = POLLIN },
                            { .fd = s->signal_fd, .events = POLLIN },
                            { .fd = s->status_server ? status_server_fd(s->status_server) : -1, .events = POLLIN },
                            { .fd = s->output_fd },
                            { .fd = s->other_fd, .events = POLLIN } };
    int ready = poll(fds, 5, now_ms_until(until_ns));
    if (ready < 0 && errno != EINTR) {
        cli_log(NULL, "cannot wait for events: %m");
        return -1;
    }
    struct signalfd_siginfo info;
    if (ready > 0 && fds[1].revents && read(s->signal_fd, &info, sizeof info) == (ssize_t)sizeof info &&
        record_signal(s, (int)info.ssi_signo))
        return 0;
    if (ready > 0 && (fds[3].revents & POLLERR)) {
        s->signalled = SIGPIPE;
        return 0;
    }
    if (ready > 0 && fds[2].revents)
        status_server_turned(s->status_server);
    if (ready > 0 && fds[4].revents)
        return 0;
    int error = leasehold_service_dispatch(s->service);
    if (error < 0)
        cli_log(NULL, "%s", leasehold_strerror(error));
    return error < 0 ? -1 : 1;
}

int session_next(struct session *s, int64_t until_ns, const leasehold_event **ret)
{
    for (;;) {
        int result = leasehold_service_next_event(s->service, ret);
        if (result != 0)
            return result;
        result = turn(s, until_ns);
        if (result <= 0)
            return result;
        if (until_ns != INT64_MAX && now_ns() >= until_ns)
            return leasehold_service_next_event(s->service, ret);
    }
}

int session_leave_events(struct session *s, int64_t until_ns)
{
    int result = 1;
    while (result > 0 && now_ns() < until_ns)
        result = turn(s, until_ns);
    return result < 0 ? -1 : 0;
}

bool session_is_refused(struct session *s, const leasehold_event *e)
{
    if (leasehold_event_kind(e) != LEASEHOLD_EVENT_WARNING)
        return false;
    if (e->timed_out)
        snprintf(s->late, sizeof s->late, "%s", leasehold_event_text(e));
    else
        cli_log(s->command, "%s", leasehold_event_text(e));
    return !e->timed_out;
}

int session_complain_of_time(const struct session *s)
{
    cli_log(s->command, "the server did not answer within --timeout%s%s", s->late[0] ? ": " : "", s->late);
    return EXIT_FAILED;
}

bool session_report_no_lock(const struct session *s, const leasehold_group *g)
{
    struct leasehold_record r = { .size = sizeof r };
    if (leasehold_group_record(g, &r) != 1 || r.state != LEASEHOLD_RECORD_ABSENT)
        return false;
    const char *name = leasehold_group_lock_name(g), *other = strcmp(name, leasehold_group_name(g)) != 0 ? leasehold_group_name(g) : "";
    cli_log(s->command, "there is no lock %s/%s%s%s in namespace %s; `%s status -A` lists Leases, or ConfigMaps with `--lock configmap`",
            leasehold_group_lock(g), name, other[0] ? " for group " : "", other, leasehold_group_namespace(g), program_name);
    return true;
}

bool session_another_leads(const leasehold_group *g)
{
    char leader[256];
    return leasehold_group_leader(g, leader, sizeof leader) > 0 && strcmp(leader, leasehold_group_identity(g)) != 0;
}
