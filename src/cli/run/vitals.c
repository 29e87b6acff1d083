#include "cli/run/vitals.h"

constexpr int64_t EXTRA_PAUSE_MIN_NS = 100 * NS_PER_MS;
constexpr int64_t APART_NS = 250 * NS_PER_MS; /* two `pgrep -f` that run at the same time find each other */
enum { EXTRA_PAUSE_SHARE = 8 };               /* a start is noticed at most an eighth of its duration late */

/* The first attempt of the kubelet comes within one period after the delay. Failures count from the end of that period, so no worker has
 * less time than in Kubernetes. */
static void plan_first(struct vitals *v, enum vital_kind kind, int64_t age_ns)
{
    const struct vital_spec *s = &v->specs[kind];
    int64_t first_ns = time_max(age_ns, s->delay_s * NS_PER_S);
    v->each[kind] = (struct vital){
        .first_ns = first_ns, .next_ns = first_ns, .counts_ns = first_ns + s->period_s * NS_PER_S, .passes = s->action == VITAL_NONE
    };

    if (v->is_on_trial && kind == VITAL_LIVENESS && s->action != VITAL_NONE) {
        v->each[kind].first_ns = v->each[kind].next_ns = age_ns;
        v->each[kind].last = VITAL_FAILURE;
    }
}

static void plan_next(struct vital *p, int64_t age_ns)
{
    int64_t pause_ns = time_max(EXTRA_PAUSE_MIN_NS, (age_ns - p->first_ns) / EXTRA_PAUSE_SHARE);
    pause_ns = time_max(pause_ns, age_ns - p->began_ns); /* a costly probe must leave the processor to the worker */
    p->next_ns = p->has_succeeded ? p->counts_ns : time_min(p->counts_ns, age_ns + pause_ns);
}

static void enter(struct vitals *v, enum vitals_state state)
{
    if (v->state != VITALS_FAILED)
        v->state = state;
    for (enum vital_kind kind = 0; kind < VITALS; kind++)
        v->each[kind].is_awaited = false;
}

static enum vital_kind probe_of_start(const struct vitals *v)
{
    if (v->specs[VITAL_STARTUP].action != VITAL_NONE)
        return VITAL_STARTUP;
    return v->specs[VITAL_READINESS].action != VITAL_NONE ? VITAL_READINESS : VITAL_LIVENESS;
}

/* ---- the worker ---- */

void vitals_start(struct vitals *v, int64_t now_ns)
{
    v->origin_ns = now_ns;
    v->start = VITALS_STARTING;
    for (enum vital_kind kind = 0; kind < VITALS; kind++)
        plan_first(v, kind, 0);
    enter(v, VITALS_RUNNING);
}

void vitals_pause(struct vitals *v, int64_t now_ns)
{
    if (v->state != VITALS_RUNNING)
        return;
    v->paused_ns = now_ns;
    enter(v, VITALS_PAUSED);
}

void vitals_resume(struct vitals *v, int64_t now_ns)
{
    if (v->state != VITALS_PAUSED)
        return;
    v->origin_ns += now_ns - v->paused_ns;
    enter(v, VITALS_RUNNING);
}

void vitals_end(struct vitals *v)
{
    enter(v, VITALS_IDLE);
}

void vitals_await_start(struct vitals *v)
{
    if (v->start == VITALS_STARTING)
        v->start = VITALS_START_AWAITED;
}

void vitals_forget_start(struct vitals *v)
{
    v->start = VITALS_NO_WORKER;
}

/* ---- attempts ---- */

int64_t vitals_due_ns(const struct vitals *v, enum vital_kind kind)
{
    bool has_started = v->each[VITAL_STARTUP].passes;
    bool has_turn = kind == VITAL_STARTUP ? !has_started : has_started;
    bool awaits_start = v->state == VITALS_IDLE && v->start == VITALS_START_AWAITED && kind == probe_of_start(v);
    bool applies = (v->state == VITALS_RUNNING || awaits_start) && v->specs[kind].action != VITAL_NONE && has_turn;
    const struct vital *other = &v->each[kind == VITAL_LIVENESS ? VITAL_READINESS : VITAL_LIVENESS];
    int64_t free_ns = v->specs[kind].action == VITAL_EXEC && other->is_awaited ? other->began_ns + APART_NS : 0;
    return applies && !v->each[kind].is_awaited ? v->origin_ns + time_max(v->each[kind].next_ns, free_ns) : INT64_MAX;
}

void vitals_begin_attempt(struct vitals *v, enum vital_kind kind, int64_t now_ns)
{
    v->each[kind].is_awaited = true;
    v->each[kind].began_ns = now_ns - v->origin_ns;
}

static bool count_success(struct vitals *v, enum vital_kind kind, int64_t age_ns)
{
    struct vital *p = &v->each[kind];
    p->failures = 0;
    if (++p->successes < v->specs[kind].success_threshold || p->passes)
        return false;

    p->passes = true;
    if (kind == probe_of_start(v))
        v->start = VITALS_STARTED;
    if (kind == VITAL_STARTUP) {
        plan_first(v, VITAL_LIVENESS, age_ns);
        plan_first(v, VITAL_READINESS, age_ns);
    }
    return true;
}

static bool count_failure(struct vitals *v, enum vital_kind kind)
{
    struct vital *p = &v->each[kind];
    p->successes = 0;
    if (v->state == VITALS_IDLE || ++p->failures != v->specs[kind].failure_threshold)
        return false;

    p->passes = false;
    if (kind != VITAL_READINESS) {
        v->failed = kind;
        enter(v, VITALS_FAILED);
    }
    return true;
}

bool vitals_end_attempt(struct vitals *v, enum vital_kind kind, int64_t now_ns, enum vital_result result)
{
    struct vital *p = &v->each[kind];
    int64_t age_ns = now_ns - v->origin_ns;
    if (!p->is_awaited)
        return false;
    p->is_awaited = false;
    p->last = result;
    if (result == VITAL_SUCCESS && kind == VITAL_LIVENESS && kind == probe_of_start(v)) /* also within its delay */
        v->start = VITALS_STARTED;

    int64_t delay_ns = v->specs[kind].delay_s * NS_PER_S;
    if (result == VITAL_SUCCESS && p->began_ns < delay_ns) { /* the worker keeps the rest of its delay */
        p->first_ns = p->next_ns = delay_ns;
        return false;
    }
    p->has_succeeded = p->has_succeeded || result == VITAL_SUCCESS;

    bool counts = p->has_succeeded || p->began_ns >= p->counts_ns;
    if (counts)
        p->counts_ns = p->began_ns + v->specs[kind].period_s * NS_PER_S;
    plan_next(p, age_ns);

    if (!counts || result == VITAL_UNKNOWN)
        return false;
    return result == VITAL_SUCCESS ? count_success(v, kind, age_ns) : count_failure(v, kind);
}

/* ---- queries ---- */

bool vitals_have_started(const struct vitals *v)
{
    return v->state == VITALS_RUNNING && v->each[VITAL_STARTUP].passes;
}

bool vitals_are_ready(const struct vitals *v)
{
    return vitals_have_started(v) && v->each[VITAL_READINESS].passes;
}

bool vitals_pass(const struct vitals *v)
{
    return vitals_are_ready(v) && v->each[VITAL_LIVENESS].last != VITAL_FAILURE;
}

/* Returns the age at which a probe that begins at `from_s` or after its delay has had all attempts of its thresholds. */
static int64_t limit_s(const struct vital_spec *s, int64_t from_s)
{
    const int64_t most_s = VITALS_START_MAX_NS / NS_PER_S;
    if (s->action == VITAL_NONE)
        return from_s;

    int64_t attempts = (int64_t)s->failure_threshold + s->success_threshold - 1;
    int64_t each_s = time_min((int64_t)s->period_s + s->timeout_s, most_s); /* an extra attempt can delay one that counts */
    return time_min(time_max(from_s, s->delay_s) + attempts * each_s + s->timeout_s, most_s);
}

int64_t vitals_start_limit_ns(const struct vital_spec specs[VITALS], bool has_started)
{
    int64_t started_s = has_started ? 0 : limit_s(&specs[VITAL_STARTUP], 0);
    return time_max(limit_s(&specs[VITAL_LIVENESS], started_s), limit_s(&specs[VITAL_READINESS], started_s)) * NS_PER_S;
}
