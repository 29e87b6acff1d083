/* `leasehold candidate` campaigns without starting a program. It is for scripts that follow the events, and for trying Leasehold out.
 * `leasehold sidecar` does the same for a program in another container, which asks over HTTP whether it leads.
 *
 * Neither can stop the programs that rely on it. So when a term must end, they first say so, and hold the lease until the last grant to
 * such a program is over (status_server/grants.h). */
#include <sys/stat.h>
#include <unistd.h>

#include "base/time.h"
#include "base/bug.h"
#include "cli/commands/commands.h"
#include "cli/daemon/events.h"
#include "cli/daemon/events_log.h"
#include "cli/daemon/http.h"
#include "cli/daemon/check.h"
#include "cli/client/session.h"
#include "cli/daemon/status_file.h"
#include "cli/output/log.h"
#include "status_server/status_server.h"
#include "status_server/grants.h"
#include "service/group.h"

/* If events have not been read for this long, their reader does not know whether this candidate leads. */
constexpr int64_t UNREAD_NS = 10 * NS_PER_S;
constexpr int64_t CHECK_AGAIN_NS = 500 * NS_PER_MS;
constexpr int64_t CHECK_SOON_NS = 10 * NS_PER_MS;
constexpr int64_t LAST_EVENTS_NS = 1 * NS_PER_S;

struct follower {
    struct session *session;
    const char *command;
    leasehold_group *group;
    struct event_output *out;
    struct status_file *file;
    struct grants *grants;
    struct check *check;  /* NULL: no --check */
    bool is_followed;     /* a program may work by the events that are printed: they are not only a log */
    uint64_t ending_term; /* the term that must end as soon as no grant is left; 0: none */
    bool is_hidden;       /* programs may not have learned yet that it ends */
    int64_t term_end_ns;  /* when the last grant is over */
    bool is_unread;       /* the candidate does not campaign until the events are read again */
    bool is_ill;          /* nor until --check succeeds again */
    int64_t defers_ns;    /* nor before this time, since --check has never succeeded; 0: no such time */
    bool stopping;
    int code;
};

static bool is_held_back(const struct follower *f)
{
    return f->is_unread || f->is_ill || f->defers_ns;
}

/* Resigns, and does not campaign while there is a reason. */
static void hold_back(struct follower *f)
{
    leasehold_group_resign(f->group, is_held_back(f) ? LEASEHOLD_FOREVER : 0);
}

/* Until the check has passed once, healthy candidates go first. A candidate that is held back also asks for no handover. */
static void defer_to_others(struct follower *f)
{
    int64_t until_ns = check_defer(f->check, session_another_leads(f->group));
    bool was_held_back = is_held_back(f);
    f->defers_ns = until_ns > now_ns() ? until_ns : 0;
    if (is_held_back(f) != was_held_back && !f->stopping)
        leasehold_group_resign(f->group, was_held_back ? 1 : LEASEHOLD_FOREVER); /* 1: campaign at once */
}

static void follow_check(struct follower *f)
{
    enum health_verdict verdict = check_dispatch(f->check, session_another_leads(f->group));
    if (verdict == HEALTH_SAME || f->stopping)
        return;
    f->is_ill = verdict == HEALTH_HANGS;
    hold_back(f);
}

/* Resigns while the events are not being read, unless HTTP or the status file report the leader as well. */
static void check_reader(struct follower *f)
{
    int64_t unread_ns = events_unread_ns(f->out);
    if (f->session->status_server || f->file || f->stopping)
        return;
    if (!f->is_unread && unread_ns > UNREAD_NS) {
        cli_log(f->command, "the events are not being read: the lock is released until they are");
        f->is_unread = true;
        hold_back(f);
    } else if (f->is_unread && !unread_ns) {
        f->is_unread = false;
        hold_back(f);
    }
}

static void stop(struct follower *f)
{
    f->stopping = true;
    leasehold_service_stop(f->session->service);
}

static void report(struct follower *f, const leasehold_event *e)
{
    http_report(f->session->status_server, e);
    if (f->out->fd >= 0 && events_write(f->out, e) < 0) {
        cli_log(f->command, "cannot write events: %m");
        f->out->fd = -1;
        f->code = EXIT_FAILED;
        stop(f);
    }
}

/* True if the status file, or the events that a program follows, do not show the end of the term yet. */
static bool is_hidden(const struct follower *f)
{
    return status_file_is_behind(f->file) || (f->is_followed && events_unread_ns(f->out) > 0);
}

static void begin_end(struct follower *f, uint64_t term)
{
    f->ending_term = term;
    f->is_hidden = true;
    grants_inherit(f->grants, election_inherited_until_ns(&f->group->election));
    f->term_end_ns = grants_end(f->grants, now_ns());
}

/* Releases the lease if no grant is left. */
static void check_end(struct follower *f)
{
    if (!f->ending_term)
        return;
    if (f->is_hidden) {
        f->is_hidden = is_hidden(f);
        f->term_end_ns = grants_end(f->grants, now_ns());
    }
    if (now_ns() < f->term_end_ns)
        return;
    leasehold_group_work_stopped(f->group, f->ending_term);
    f->ending_term = 0;
}

static void keep_grants(struct follower *f, const leasehold_event *e)
{
    int kind = leasehold_event_kind(e);
    if (kind == LEASEHOLD_EVENT_STARTED_LEADING)
        grants_begin(f->grants, (int64_t)leasehold_event_stop_by_ns(e));
    else if (kind == LEASEHOLD_EVENT_EXTENDED)
        grants_extend(f->grants, (int64_t)leasehold_event_stop_by_ns(e));
    else if (kind == LEASEHOLD_EVENT_STOP_WORK && !f->ending_term)
        begin_end(f, leasehold_event_term(e));
}

/* Returns when to look again although nothing has happened. */
static int64_t next_check_ns(const struct follower *f)
{
    int64_t reader_ns = events_unread_ns(f->out) || f->is_unread ? now_ns() + CHECK_AGAIN_NS : INT64_MAX;
    int64_t end_ns = !f->ending_term ? INT64_MAX : f->is_hidden ? now_ns() + CHECK_SOON_NS : f->term_end_ns;
    return time_min(time_min(reader_ns, end_ns), f->defers_ns ? f->defers_ns : INT64_MAX);
}

static int follow(struct follower *f)
{
    struct session *s = f->session;
    int64_t signalled_ns = 0;
    for (;;) {
        const leasehold_event *e = NULL;
        defer_to_others(f);
        int result = session_next(s, next_check_ns(f), &e);
        if (result < 0)
            return EXIT_FAILED;
        if (result == 0 && s->signalled_ns != signalled_ns) {
            signalled_ns = s->signalled_ns;
            if (f->stopping)
                return 128 + s->signalled; /* a second signal: do not wait for the release */
            stop(f);
        }
        follow_check(f);
        check_reader(f);
        check_end(f);
        if (result == 0)
            continue;
        status_file_update(f->file, e);
        if (leasehold_event_kind(e) == LEASEHOLD_EVENT_CLOSED && !leasehold_event_group(e))
            return f->code;
        report(f, e);
        keep_grants(f, e);
    }
}

/* The usual port of the leader-elector sidecar of kubernetes/contrib. Its programs also need --identity, see docs/sidecar.md. */
#define SIDECAR_ADDRESS "127.0.0.1:4040"

enum { FLAG_HTTP, FLAG_STATUS_FILE, FLAG_CHECK, FLAG_CHECK_INTERVAL, FLAG_CHECK_FAILURES, FLAGS };

#define FLAGS_WITH(http_help)                                                                                                              \
    {                                                                                                                                      \
        [FLAG_HTTP] = HTTP_FLAG(http_help),                                                                                                \
        [FLAG_STATUS_FILE] = STATUS_FILE_FLAG,                                                                                             \
        [FLAG_CHECK] = { "check", 0, "COMMAND",                                                                                            \
                         .help = "health check of the program beside this candidate: a shell command that runs regularly; while it keeps " \
                                 "failing, another candidate can lead" },                                                                  \
        [FLAG_CHECK_INTERVAL] = CHECK_INTERVAL_FLAG,                                                                                       \
        [FLAG_CHECK_FAILURES] = { "check-failures", 0, "N", .help = "resign after this many failed checks in a row [3]" },                 \
    }

const struct setting candidate_flags[FLAGS + 1] = FLAGS_WITH(HTTP_HELP);
const struct setting sidecar_flags[FLAGS + 1] = FLAGS_WITH(HTTP_HELP " [" SIDECAR_ADDRESS "]");

/* True if a program may read the events from this descriptor: it is no terminal, and not /dev/null. */
static bool has_reader(int fd)
{
    struct stat out;
    return fstat(fd, &out) == 0 && !S_ISCHR(out.st_mode);
}

/* Campaigns in an open session. Owns the listening descriptor, if there is one. */
static int campaign(const struct arguments *a, struct session *s, leasehold_group *g, int listening, bool is_followed,
                    struct health *health)
{
    struct election_settings election = {};
    char message[MESSAGE_MAX];
    BUG_UNLESS(options_election(a->options, &election, message) == 0); /* the group has accepted them */
    struct grants grants = GRANTS_NEW(election.stop_timeout_ns);
    grants.longest_ns = election_settings_kill_ns(&election) - election.renew_interval_ns;
    const char *command = a->command->name, *path = a->values[FLAG_STATUS_FILE];
    struct event_output out = { .fd = 1, .json = a->json };
    struct status_file *file = NULL;
    struct check *check = NULL;
    int code = EXIT_FAILED;
    health->alone_ns = check_alone_ns(&election);
    if ((!a->values[FLAG_CHECK] || (check = check_open(command, a->values[FLAG_CHECK], NULL, health))) &&
        (listening < 0 || (s->status_server = http_serve(command, listening, &g, 1, &grants))) &&
        (!path || (file = status_file_open(command, path, getpid(), &g, 1, false, true)))) {
        if (file || is_followed)
            grants_listen(&grants);
        if (check)
            check_program(check, leasehold_group_name(g));
        s->other_fd = check_fd(check);
        code = follow(&(struct follower){ .session = s,
                                          .command = command,
                                          .group = g,
                                          .out = &out,
                                          .file = file,
                                          .grants = &grants,
                                          .check = check,
                                          .is_followed = is_followed });
        if (events_finish(&out, LAST_EVENTS_NS) < 0 && code == EXIT_OK)
            cli_log(command, "cannot write events: %m; the last ones are lost");
    }
    s->status_server = status_server_close(s->status_server);
    status_file_close(file);
    check_close(check);
    return code;
}

static int candidate(struct arguments *a, const char *default_http)
{
    const char *name = a->command->name, *path = a->values[FLAG_STATUS_FILE];
    const char *address = a->values[FLAG_HTTP] ? a->values[FLAG_HTTP] : default_http;
    char message[FLAGS_MESSAGE_MAX];
    int listening = -1;
    struct session s;
    struct health health;
    leasehold_group *g = NULL;
    if (!check_read(a, FLAG_CHECK_INTERVAL, FLAG_CHECK_FAILURES, &health, message)) {
        cli_log(name, "%s", message);
        return EXIT_USAGE;
    }
    if ((path && !status_file_check(name, path)) || (address && (listening = http_listen(name, address)) < 0))
        return EXIT_USAGE;
    cli_log_set_style(a->json ? CLI_LOG_JSON : CLI_LOG_DATED);
    events_log(a);
    if (!has_reader(1) && !isatty(1)) /* the events go to /dev/null */
        a->options->traits.shows_warning_events = false;
    leasehold_options_set(a->options, "extended-events", "yes");
    leasehold_options_set(a->options, "confirm-stop", "yes"); /* overrides --config: the lease must outlast the grants */
    a->options->traits.always_reports = a->options->traits.work_is_elsewhere = true;
    if (address)
        http_prepare(a->options);
    if (path)
        status_file_prepare(a->options);
    int code = session_open(&s, a, NULL) < 0 ? EXIT_FAILED : EXIT_OK;
    if (code == EXIT_OK && !session_open_group(&s, a->operands[0], LEASEHOLD_CANDIDATE, &g))
        code = EXIT_USAGE;
    if (code == EXIT_OK)
        code = campaign(a, &s, g, listening, !default_http && has_reader(1), &health); /* what `sidecar` prints is a log */
    else if (listening >= 0)
        close(listening);
    leasehold_group_unref(g);
    session_close(&s);
    return code;
}

int cli_candidate(struct arguments *a)
{
    return candidate(a, NULL);
}

int cli_sidecar(struct arguments *a)
{
    return candidate(a, SIDECAR_ADDRESS);
}
