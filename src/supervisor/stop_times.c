#include "supervisor/stop_times.h"

/* So long before the kill, at most, a process gets its signal although the program above it still lives. */
constexpr int64_t CHILDREN_LEAD_NS = 4 * NS_PER_S;

/* So long after the end of all other processes, a filter gets its signal. If CMD has ended by itself, the failover waits for that. */
constexpr int64_t FILTER_NS = 4 * NS_PER_S;
constexpr int64_t FILTER_AFTER_CRASH_NS = 100 * NS_PER_MS;

/* The longest time for the processes that a crashed worker has left behind. The failover waits for them. */
constexpr int64_t AFTER_CRASH_NS = 4 * NS_PER_S;

/* The longest time to finish that --once-every gives a job's background processes. */
constexpr int64_t BACKGROUND_MAX_NS = 600 * NS_PER_S;

/* ---- the table ---- */

/* The time to stop. */
enum period { DRAIN, PROBE_GRACE, OUTAGE, OUTAGE_OR_DRAIN, OUTAGE_IF_LEADING, AFTER_CRASH };

/* The time of the preStop hook. Usually the stop signal begins the time to stop anew, since the hook may have waited for something that
 * only the end of its Pod brings. A failed worker delays the failover, so it shares one period with its hook, as under the kubelet. */
enum hook { NO_HOOK, OWN_TIME, SHARED_TIME };

/* How long a job's background processes may still finish. */
enum finish { NO_LONGER, FOR_DRAIN, HALFWAY_TO_KILL, UNTIL_DRAIN_ENDS, BY_SCHEDULE };

/* clang-format off */
static const struct row {
    bool is_planned;
    enum period period;
    enum hook hook;
    enum finish finish;
} rows[STOP_CAUSES] = {
    /* cause                     planned  time to stop       hook         background processes */
    [STOP_BY_TERM]           = { true,    DRAIN,             OWN_TIME,    NO_LONGER },
    [STOP_BY_HANDOVER]       = { true,    DRAIN,             OWN_TIME,    FOR_DRAIN },
    [STOP_BY_FAILURE]        = { true,    PROBE_GRACE,       SHARED_TIME, FOR_DRAIN },
    [STOP_BY_OUTAGE]         = { false,   OUTAGE,            OWN_TIME,    HALFWAY_TO_KILL },
    [STOP_BY_RENEWED_OUTAGE] = { false,   OUTAGE_OR_DRAIN,   OWN_TIME,    UNTIL_DRAIN_ENDS },
    [STOP_BY_ELECTOR_END]    = { false,   OUTAGE_IF_LEADING, OWN_TIME,    NO_LONGER },
    [STOP_BY_EXIT]           = { false,   AFTER_CRASH,       NO_HOOK,     BY_SCHEDULE },
};
/* clang-format on */

/* ---- the facts ---- */

void stop_note_term(struct stop_facts *f, int64_t stop_at, int64_t kill_at)
{
    f->reserved_ns = stop_at > 0 ? time_max(kill_at - stop_at, 0) : 0;
}

void stop_note_cause(struct stop_facts *f, enum stop_cause cause, int64_t now)
{
    if (cause == STOP_NO_CAUSE || f->came_at[cause] != 0)
        return;

    f->came_at[cause] = now;
    if (f->first == STOP_NO_CAUSE)
        f->first = cause;
}

void stop_note_renewal(struct stop_facts *f, int64_t kill_at)
{
    if (f->came_at[STOP_BY_RENEWED_OUTAGE] == 0) {
        f->came_at[STOP_BY_RENEWED_OUTAGE] = f->came_at[STOP_BY_OUTAGE];
        f->kill_at_in_outage = kill_at;
    }
    f->came_at[STOP_BY_OUTAGE] = 0;
}

bool stop_is_planned(const struct stop_facts *f)
{
    for (enum stop_cause cause = STOP_BY_TERM; cause < STOP_CAUSES; cause++)
        if (f->came_at[cause] != 0 && !rows[cause].is_planned)
            return false;
    return true;
}

/* With --warm, a program on standby may serve requests, so it gets its hook when the Pod ends. */
bool stop_runs_hook(const struct stop_facts *f, bool pod_ends)
{
    if (f->first == STOP_BY_TERM)
        return pod_ends;
    return rows[f->first].hook != NO_HOOK && !f->awaits_turn;
}

bool stop_outlasts_term(const struct stop_facts *f)
{
    return f->came_at[STOP_BY_OUTAGE] != 0 || f->came_at[STOP_BY_RENEWED_OUTAGE] != 0;
}

/* ---- the time to stop ---- */

static int64_t period_ns(const struct supervisor_options *o, const struct stop_facts *f, enum stop_cause cause)
{
    int64_t stop_ns = supervisor_stop_grace_ns(o, f->first == STOP_BY_TERM, f->awaits_turn);
    int64_t outage_ns = time_max(stop_ns, o->outage_timeout_ns);

    switch (rows[cause].period) {
    case DRAIN:
        return o->drain_timeout_ns;
    case PROBE_GRACE:
        return f->probe_grace_ns > 0 ? f->probe_grace_ns : o->drain_timeout_ns;
    case OUTAGE:
        return outage_ns;
    case OUTAGE_OR_DRAIN:
        return time_max(outage_ns, period_ns(o, f, STOP_BY_FAILURE));
    case OUTAGE_IF_LEADING: /* a standby must campaign again soon */
        return f->awaits_turn ? stop_ns : outage_ns;
    case AFTER_CRASH:
        break;
    }
    return f->job_has_exited ? stop_ns : time_min(stop_ns, AFTER_CRASH_NS);
}

/* A planned cause does not hurry a stop that is under way, unless it is a probe with a grace period of its own. */
static bool limits_time(const struct stop_facts *f, enum stop_cause cause)
{
    bool has_own_grace = cause == STOP_BY_FAILURE && f->probe_grace_ns > 0;
    return cause == f->first || has_own_grace || !rows[cause].is_planned;
}

/* A signal that was withheld begins the time anew, unless hook and worker share it. */
static int64_t period_end(const struct supervisor_options *o, const struct stop_facts *f, enum stop_cause cause)
{
    int64_t at = f->came_at[cause], ns = period_ns(o, f, cause);
    if (rows[cause].hook == SHARED_TIME && f->hook_began_at != 0 && f->withheld_until != 0)
        return time_max(time_sum(at, ns), f->withheld_until + SUPERVISOR_AFTER_HOOK_NS);
    return time_sum(time_max(at, f->withheld_until), ns);
}

static int64_t earliest_period_end(const struct supervisor_options *o, const struct stop_facts *f)
{
    int64_t end = INT64_MAX;
    for (enum stop_cause cause = STOP_BY_TERM; cause < STOP_CAUSES; cause++)
        if (f->came_at[cause] != 0 && limits_time(f, cause))
            end = time_min(end, period_end(o, f, cause));
    return end;
}

static int64_t halfway_to_kill(int64_t from, int64_t kill_at)
{
    return from + time_max(kill_at - SUPERVISOR_KILL_LEAD_NS - from, 0) / 2;
}

/* When the lease runs out, the worker keeps its time, and the hook gets what remains. */
static int64_t hook_until(const struct supervisor_options *o, const struct stop_facts *f, int64_t kill_at)
{
    if (f->hook_began_at == 0)
        return 0;

    /* Beside another elector, a term reserves less than the options say (election/foreign.c). Hook and worker then share that time.
     * With --on-outage=pause, the reserve is only for the freeze. */
    bool is_shortened = !o->pause && f->reserved_ns > 0 && f->reserved_ns < o->after_hook_ns - SUPERVISOR_KILL_LEAD_NS;
    int64_t after_ns = is_shortened ? f->reserved_ns : o->after_hook_ns, share_ns = is_shortened ? after_ns / 2 : o->hook_share_ns;

    int64_t share_end = time_min(f->hook_began_at + share_ns, halfway_to_kill(f->hook_began_at, kill_at));
    int64_t until = time_min(earliest_period_end(o, f), time_max(kill_at - after_ns, share_end));
    if (f->hook_ended_at != 0)
        until = time_min(until, f->hook_ended_at + SUPERVISOR_HOOK_GAP_NS);
    return f->hook_cut_at != 0 ? time_min(until, f->hook_cut_at) : until;
}

/* ---- a job's background processes ---- */

/* The other half is left so that a process that never ends does not cost the next run. A job that has outlasted its interval has already
 * cost a run, and the one after it counts. */
static int64_t scheduled_ns(const struct supervisor_options *o, const struct stop_facts *f)
{
    if (o->interval_ns == 0)
        return o->drain_timeout_ns;

    int64_t until_next_run = o->interval_ns - (f->ended_at - f->run_began_at) % o->interval_ns;
    return time_min(until_next_run / 2, BACKGROUND_MAX_NS);
}

/* Only an outage can leave less than the stop timeout. */
static int64_t finish_end(const struct supervisor_options *o, const struct stop_facts *f, enum stop_cause cause, int64_t kill_at)
{
    int64_t at = f->came_at[cause], least = f->ended_at + o->stop_timeout_ns;

    switch (rows[cause].finish) {
    case FOR_DRAIN:
        return time_max(least, time_sum(at, o->drain_timeout_ns));
    case HALFWAY_TO_KILL:
        return halfway_to_kill(at, kill_at);
    case UNTIL_DRAIN_ENDS:
        return time_max(halfway_to_kill(at, f->kill_at_in_outage), time_sum(at, o->drain_timeout_ns) - o->stop_timeout_ns);
    case BY_SCHEDULE:
        return time_max(least, time_sum(at, scheduled_ns(o, f)));
    case NO_LONGER:
        break;
    }
    return time_max(least, at);
}

static int64_t earliest_finish_end(const struct supervisor_options *o, const struct stop_facts *f, int64_t kill_at)
{
    int64_t end = INT64_MAX;
    if (f->background_ended_at != 0)
        end = time_max(f->ended_at + o->stop_timeout_ns, f->background_ended_at);

    for (enum stop_cause cause = STOP_BY_TERM; cause < STOP_CAUSES; cause++)
        if (f->came_at[cause] != 0)
            end = time_min(end, finish_end(o, f, cause, kill_at));
    return end;
}

/* ---- other processes that CMD has left behind ---- */

/* A program may only wait for its child without stopping it, as a wrapper does. So the children get their signal before the kill. */
static int64_t children_at(const struct supervisor_options *o, const struct stop_facts *f, int64_t end)
{
    if (f->first == STOP_BY_EXIT) /* a crash must not delay the failover */
        return f->ended_at;
    return end - time_min(time_min(o->stop_timeout_ns, CHILDREN_LEAD_NS), (end - f->ended_at) / 2);
}

/* A program that only looks like a filter does not end with its input. After a stopped job has exited, its filters wait as children do. */
static int64_t filters_at(const struct supervisor_options *o, const struct stop_facts *f, int64_t end)
{
    if (f->job_has_exited && f->first != STOP_BY_EXIT)
        return children_at(o, f, end);
    if (f->input_ended_at == 0)
        return INT64_MAX;
    return f->input_ended_at + (f->first == STOP_BY_EXIT ? FILTER_AFTER_CRASH_NS : FILTER_NS);
}

/* ---- the whole ---- */

struct stop_times stop_times_of(const struct supervisor_options *o, const struct stop_facts *f, int64_t kill_at)
{
    struct stop_times t = {
        .hook_until = hook_until(o, f, kill_at), .children_at = INT64_MAX, .filters_at = INT64_MAX, .late_at = INT64_MAX
    };
    t.signal_by = t.kill_by = earliest_period_end(o, f);
    if (f->ended_at == 0)
        return t;

    int64_t end = time_min(t.kill_by, kill_at - SUPERVISOR_KILL_LEAD_NS);
    t.children_at = children_at(o, f, end);
    t.filters_at = filters_at(o, f, end);
    t.late_at = f->ended_at + time_min(o->stop_timeout_ns, (end - f->ended_at) / 2);
    if (f->job_finishes) {
        t.late_at = earliest_finish_end(o, f, kill_at);
        t.kill_by = time_sum(t.late_at, o->stop_timeout_ns);
    }
    return t;
}
