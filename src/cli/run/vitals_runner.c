#include "cli/run/vitals_runner.h"

#include <stdio.h>
#include <stdlib.h>

#include "cli/daemon/check.h"
#include "io/now.h"
#include "cli/output/log.h"
#include "cli/run/vital_attempt.h"
#include "io/subprocess.h"

/* An attempt over the network keeps its time limit itself. The start of its process, which is slow under a CPU limit, does not count. */
constexpr int64_t PROCESS_START_NS = 5 * NS_PER_S;
constexpr int64_t REQUEST_STEP_NS = 10 * NS_PER_MS;

struct attempt {
    struct vitals_runner *runner;
    enum vital_kind kind;
    char *variable;                /* the Probe object as NAME=VALUE */
    struct subprocess *process;    /* of this attempt or an earlier one; NULL: none */
    bool is_spawned;               /* it is of this one */
    struct vital_request *request; /* of this attempt, if its process could not start; NULL: none */
    int64_t end_ns;
    bool has_logged_unknown;
};

struct vitals_runner {
    struct vitals *vitals;
    const struct supervisor_start *work;
    const char *as;
    struct loop *loop;
    struct loop_timer timer;
    struct attempt attempts[VITALS];
};

static bool is_awaited(const struct attempt *a)
{
    return a->runner->vitals->each[a->kind].is_awaited;
}

static void report(struct attempt *a, enum vital_result result, const char *reason)
{
    struct vitals *v = a->runner->vitals;
    const char *name = vital_spec_names[a->kind];
    if (result == VITAL_UNKNOWN && !a->has_logged_unknown)
        cli_log("run", "the %s probe cannot be started, so it neither passes nor fails: %s", name, reason);
    a->has_logged_unknown = result == VITAL_UNKNOWN;

    if (!vitals_end_attempt(v, a->kind, now_ns(), result))
        return;
    if (result == VITAL_FAILURE)
        cli_log("run", "the %s probe of the worker has failed (failureThreshold %d): %s", name, v->specs[a->kind].failure_threshold,
                reason);
    else if (a->kind != VITAL_LIVENESS)
        cli_log("run", "the worker passes its %s probe", name);
}

static void report_request(struct attempt *a, enum vital_result result, const char *complaint)
{
    const struct vital_spec *s = &a->runner->vitals->specs[a->kind];
    char reason[CHECK_REASON_MAX];
    if (s->action == VITAL_HTTP)
        snprintf(reason, sizeof reason, "%s port %d, path %.100s: %s", s->host, s->port, s->path, complaint);
    else
        snprintf(reason, sizeof reason, "%s port %d: %s", s->host, s->port, complaint);
    report(a, result, reason);
}

static void on_end(void *user, const struct subprocess_result *result, leasehold_time)
{
    struct attempt *a = user;
    const struct vital_spec *s = &a->runner->vitals->specs[a->kind];
    char reason[CHECK_REASON_MAX];
    if (result->size > 0) {
        report(a, VITAL_UNKNOWN, result->complaint);
        return;
    }

    enum vital_result outcome = result->end == SUBPROCESS_EXITED && result->code == 0 ? VITAL_SUCCESS : VITAL_FAILURE;
    if (s->action != VITAL_EXEC && result->end == SUBPROCESS_EXITED) {
        report_request(a, outcome, result->complaint);
        return;
    }
    check_describe(result, reason);
    report(a, outcome, reason);
}

/* The worker may have used up the Pod's processes. The kubelet would still ask it, since only an `exec` probe needs a process. */
static void go_without_process(struct attempt *a)
{
    const struct vital_spec *s = &a->runner->vitals->specs[a->kind];
    char reason[MESSAGE_MAX];
    snprintf(reason, sizeof reason, "cannot start a process: %m");

    bool uses_network = s->action != VITAL_EXEC;
    if (uses_network && !vital_request_needs_lookup(s))
        a->request = vital_request_new(s);
    if (!a->request) /* rather restart a healthy worker than let a dead one keep the lease */
        report(a, uses_network && a->kind == VITAL_LIVENESS ? VITAL_FAILURE : VITAL_UNKNOWN, reason);
}

static void spawn(struct attempt *a)
{
    const struct vitals_runner *r = a->runner;
    char group[sizeof "LEASEHOLD_GROUP=" + SUPERVISOR_GROUP_MAX], slot[sizeof "LEASEHOLD_SLOT=" + SUPERVISOR_SLOT_MAX];
    snprintf(group, sizeof group, "LEASEHOLD_GROUP=%s", r->work->group);
    snprintf(slot, sizeof slot, "LEASEHOLD_SLOT=%s", r->work->slot);

    char *variables[] = { a->variable, group, r->work->slot[0] ? slot : NULL, NULL };
    const char *const words[] = { VITAL_ATTEMPT_COMMAND, vital_spec_names[a->kind], r->as, NULL };
    const struct subprocess_command command = { .command = "/proc/self/exe",
                                                .arguments = (char *const *)(uintptr_t)words,
                                                .environment = variables,
                                                .output_max = 1,
                                                .limit_ns = LEASEHOLD_NEVER };
    a->is_spawned = true;
    if (subprocess_start(r->loop, &command, on_end, a, &a->process) != 0)
        go_without_process(a);
}

static void follow(struct attempt *a, int64_t at_ns)
{
    struct vitals *v = a->runner->vitals;
    const struct vital_spec *s = &v->specs[a->kind];
    const char *complaint = is_awaited(a) && a->request ? vital_request_step(a->request) : NULL;
    if (complaint)
        report_request(a, complaint[0] ? VITAL_FAILURE : VITAL_SUCCESS, complaint);
    if (is_awaited(a) && at_ns >= a->end_ns)
        report(a, VITAL_FAILURE, "no result within timeoutSeconds");
    if (!is_awaited(a))
        a->request = vital_request_free(a->request);

    if (at_ns >= vitals_due_ns(v, a->kind)) {
        vitals_begin_attempt(v, a->kind, at_ns);
        a->is_spawned = false;
        a->end_ns = at_ns + s->timeout_s * NS_PER_S + (s->action == VITAL_EXEC ? 0 : PROCESS_START_NS);
    }

    /* A killed process can take any time to end. The next attempt waits for that within its own time limit. */
    bool is_needed = is_awaited(a) && a->is_spawned;
    if (a->process && !is_needed && subprocess_cancel(a->process))
        a->process = subprocess_free(a->process);
    if (is_awaited(a) && !a->process && !a->request)
        spawn(a);
}

static void on_turn(void *user)
{
    struct vitals_runner *r = user;
    int64_t wake_ns = LEASEHOLD_NEVER;
    for (enum vital_kind kind = 0; kind < VITALS; kind++) {
        struct attempt *a = &r->attempts[kind];
        follow(a, now_ns());
        wake_ns = time_min(wake_ns, is_awaited(a) ? a->end_ns : vitals_due_ns(r->vitals, kind));
        if (a->request)
            wake_ns = time_min(wake_ns, now_ns() + REQUEST_STEP_NS);
    }
    loop_timer_set(r->loop, &r->timer, wake_ns);
}

/* The timer only causes a turn. So a result that has arrived is read before its time limit is checked. */
static void on_timer(void *, leasehold_time)
{
}

static bool prepare(struct vitals_runner *r)
{
    for (enum vital_kind kind = 0; kind < VITALS; kind++) {
        const char *text = r->vitals->specs[kind].text;
        char *variable = NULL;
        if (text && asprintf(&variable, VITAL_ATTEMPT_VARIABLE "=%s", text) < 0)
            return false;
        r->attempts[kind] = (struct attempt){ .runner = r, .kind = kind, .variable = variable };
    }

    if (loop_new(&r->loop) < 0)
        return false;
    loop_timer_init(&r->timer, on_timer, NULL);
    loop_on_turn(r->loop, on_turn, r);
    return true;
}

bool vitals_runner_open(struct vitals *v, const struct supervisor_start *work, const char *as, struct vitals_runner **ret)
{
    bool has_probes = v->specs[VITAL_STARTUP].text || v->specs[VITAL_LIVENESS].text || v->specs[VITAL_READINESS].text;
    *ret = NULL;
    if (!has_probes)
        return true;

    struct vitals_runner *r = *ret = malloc(sizeof *r);
    if (r)
        *r = (struct vitals_runner){ .vitals = v, .work = work, .as = as };
    if (r && prepare(r))
        return true;
    cli_log("run", "cannot prepare the probes of the worker: %m");
    return false;
}

struct vitals_runner *vitals_runner_close(struct vitals_runner *r)
{
    if (!r)
        return NULL;
    for (enum vital_kind kind = 0; kind < VITALS; kind++) {
        subprocess_free(r->attempts[kind].process);
        vital_request_free(r->attempts[kind].request);
        free(r->attempts[kind].variable);
    }
    if (r->loop)
        loop_timer_set(r->loop, &r->timer, LEASEHOLD_NEVER);
    loop_free(r->loop);
    free(r);
    return NULL;
}

int vitals_runner_fd(const struct vitals_runner *r)
{
    return r ? loop_fd(r->loop) : -1;
}

void vitals_runner_dispatch(struct vitals_runner *r)
{
    if (r && loop_dispatch(r->loop) < 0)
        cli_log("run", "cannot follow the probes of the worker: %m");
}
