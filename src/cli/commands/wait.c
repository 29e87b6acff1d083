/* `leasehold wait`: waits until there is a leader, a certain leader, or no leader. It is used like `kubectl wait`. */
#include <string.h>

#include "base/time.h"
#include "cli/client/lock_view.h"
#include "cli/commands/commands.h"
#include "cli/daemon/events.h"
#include "cli/client/session.h"
#include "cli/output/log.h"
#include "wire/handover.h"

enum { FLAG_FOR, FLAG_TIMEOUT, FLAGS };
constexpr int64_t POLL_NS = 100 * NS_PER_MS;
/* A candidate that is just starting creates its lock within this time, so a hint would mislead. */
constexpr int64_t HINT_NS = 5 * NS_PER_S;
constexpr int64_t TIMEOUT_NS = 30 * NS_PER_S;

const struct setting wait_flags[FLAGS + 1] = {
    [FLAG_FOR] = { "for", 0, "leader|holder=NAME|none", .help = "wait for any leader, for this leader, or until nobody leads" },
    [FLAG_TIMEOUT] = { "timeout", 0, "DURATION", .help = "give up after this long [30s]" },
};

struct condition {
    bool none;
    bool anybody;
    struct handover holder; /* its `to` is an identity or the name of a Pod, as for `transfer` */
};

static bool read_condition(const char *text, struct condition *ret)
{
    char message[MESSAGE_MAX];
    *ret = (struct condition){ .anybody = text && strcmp(text, "leader") == 0, .none = text && strcmp(text, "none") == 0 };
    if (!text) {
        cli_log("wait", "needs --for leader, --for holder=NAME or --for none");
        return false;
    }
    if (ret->anybody || ret->none)
        return true;
    if (strncmp(text, "holder=", 7) == 0 && text[7]) {
        if (setting_parse(&settings_table[SETTING_IDENTITY], text + 7, NULL, message) == 0) {
            snprintf(ret->holder.to, sizeof ret->holder.to, "%s", text + 7);
            return true;
        }
        cli_log("wait", "--for holder: %s", message);
        return false;
    }
    cli_log("wait", "--for '%s' must be one of leader, holder=NAME, none", text);
    return false;
}

static bool is_met(const struct condition *c, const struct lock_view *v)
{
    if (c->none)
        return !v->leader[0];
    return v->leader[0] && !v->is_silent && (c->anybody || handover_means(c->holder.to, v->leader));
}

static void complain_of_time(const struct lock_view *v, const char *warning)
{
    const char *semicolon = warning[0] ? "; " : "";
    if (v->is_silent)
        cli_log("wait", "timed out; %s is the holder, but has not renewed since%s%s", v->leader, semicolon, warning);
    else if (v->leader[0] || v->record.state != LEASEHOLD_RECORD_UNKNOWN)
        cli_log("wait", "timed out; %s leads%s%s", v->leader[0] ? v->leader : "nobody", semicolon, warning);
    else
        cli_log("wait", "timed out; the lock could not be read%s%s", semicolon, warning);
}

/* Reports a missing lock once: at *at_ns, or before the command ends. */
static void hint_at_typo(const struct session *s, const leasehold_group *g, bool ends, int64_t *at_ns)
{
    bool has_reported = *at_ns == INT64_MAX;
    if (!has_reported && (ends || now_ns() >= *at_ns))
        *at_ns = session_report_no_lock(s, g) ? INT64_MAX : now_ns() + HINT_NS;
}

static int follow(struct session *s, const leasehold_group *g, const struct condition *c, int64_t until, struct event_output *out)
{
    struct lock_view view = { .is_silent = false };
    char warning[MESSAGE_MAX] = "";
    int64_t hint_ns = now_ns() + HINT_NS;
    for (;;) {
        const leasehold_event *e = NULL;
        int64_t again_ns = view.is_silent ? now_ns() + POLL_NS : INT64_MAX; /* a renewal causes no event, so check again after a pause */
        int result = session_next(s, time_min(again_ns, time_min(hint_ns, until)), &e);

        bool is_done = lock_view_read(g, &view) && is_met(c, &view);
        bool is_late = result == 0 && now_ns() >= until;
        hint_at_typo(s, g, is_done || is_late || s->signalled, &hint_ns);

        if (is_done) {
            if (events_write_leader(out, leasehold_group_name(g), &view.record, view.leader) == 0)
                return EXIT_OK;
            cli_log("wait", "cannot write to stdout: %m");
            return EXIT_FAILED;
        }
        if (result < 0)
            return EXIT_FAILED;
        if (result == 1 && leasehold_event_kind(e) == LEASEHOLD_EVENT_WARNING)
            snprintf(warning, sizeof warning, "%s", leasehold_event_text(e));
        if (s->signalled)
            return 128 + s->signalled;
        if (is_late)
            break;
    }
    complain_of_time(&view, warning);
    return EXIT_FAILED;
}

int cli_wait(struct arguments *a)
{
    struct condition condition;
    struct session s;
    struct patience p;
    leasehold_group *g = NULL;
    int code = EXIT_FAILED;
    if (!read_condition(a->values[FLAG_FOR], &condition) || !patience_read(a, FLAG_TIMEOUT, TIMEOUT_NS, &p))
        return EXIT_USAGE;
    if (session_open(&s, a, &p) < 0)
        return code;
    if (session_open_group(&s, a->operands[0], LEASEHOLD_OBSERVER, &g))
        code = follow(&s, g, &condition, p.until_ns, &(struct event_output){ .fd = 1, .json = a->json });
    leasehold_group_unref(g);
    session_close(&s);
    return code;
}
