#include "cli/daemon/check.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/environment.h"
#include "base/program.h"
#include "io/now.h"
#include "cli/output/log.h"
#include "io/loop.h"
#include "io/subprocess.h"
#include "supervisor/supervisor.h"

enum {
    OUTPUT_MAX = 64 << 10, /* only without a shell: with one, stdout goes where stderr goes */
    VARIABLE_MAX = 300,
};

#define EXTRA_PAUSE_NS NS_PER_S /* between the extra checks of check_program() */

struct check {
    const char *name;  /* of the subcommand */
    bool is_elsewhere; /* another process has started the worker, which always runs */
    struct health health;
    struct loop *loop;
    struct loop_timer timer;    /* starts the next check */
    struct subprocess *process; /* the check that runs, or the last one; NULL: none */
    bool running;
    bool outdated; /* the worker has started or ended since this check began: its result does not count */
    bool led;
    int64_t counts_ns; /* a check that begins before this time is an extra one */
    bool is_extra;
    enum health_verdict verdict;
    char *script; /* of the shell */
    const char *command;
    const char *as;                               /* NULL: our own user */
    char group[VARIABLE_MAX], slot[VARIABLE_MAX]; /* as NAME=VALUE; slot is "" without --slots */
    char last_failure[CHECK_REASON_MAX];
};

static void log_verdict(const struct check *c)
{
    switch (c->verdict) {
    case HEALTH_HANGS:
        cli_log(c->name, "the check of the %s%s%s failed %d times in a row: %s; this candidate does not campaign until the check succeeds",
                c->is_elsewhere ? "program" : "worker", c->as ? " as user " : "", c->as ? c->as : "", c->health.failures, c->last_failure);
        break;
    case HEALTH_RECOVERED:
        cli_log(c->name, "the check succeeds again: this candidate campaigns");
        break;
    case HEALTH_ALONE:
        cli_log(c->name, "the check still fails, but no other candidate leads: this candidate campaigns");
        break;
    case HEALTH_SAME:
        break;
    }
}

static void plan_next(struct check *c)
{
    const struct health *h = &c->health;
    bool has_verdict = h->state != HEALTH_WATCHING || h->doublings > 0;
    bool may_be_starting = c->is_elsewhere && !h->has_passed && !has_verdict;
    loop_timer_set(c->loop, &c->timer, may_be_starting ? time_min(c->counts_ns, now_ns() + EXTRA_PAUSE_NS) : c->counts_ns);
}

static void take_result(struct check *c, bool good)
{
    bool is_excused = c->is_extra && !good, counts = !c->outdated && !is_excused;
    if (!is_excused)
        c->counts_ns = now_ns() + c->health.interval_ns;
    c->running = c->outdated = false;
    if (counts) {
        c->verdict = health_result(&c->health, now_ns(), good, c->led);
        log_verdict(c);
        if (c->is_elsewhere && c->health.state == HEALTH_IDLE)
            health_started(&c->health);
    }
    if (c->health.state != HEALTH_IDLE)
        plan_next(c);
}

void check_describe(const struct subprocess_result *result, char ret[CHECK_REASON_MAX])
{
    char how[64];
    switch (result->end) {
    case SUBPROCESS_EXITED:
        snprintf(how, sizeof how, "exit status %d", result->code);
        break;
    case SUBPROCESS_KILLED:
        snprintf(how, sizeof how, "ended by signal %d", result->code);
        break;
    case SUBPROCESS_TOO_LONG:
        snprintf(how, sizeof how, "no result within --check-interval");
        break;
    default:
        snprintf(how, sizeof how, "no exit status");
        break;
    }
    snprintf(ret, CHECK_REASON_MAX, "%s%s%s", how, result->complaint[0] ? ", " : "", result->complaint);
}

static void on_end(void *user, const struct subprocess_result *result, leasehold_time)
{
    struct check *c = user;
    check_describe(result, c->last_failure);
    take_result(c, result->end == SUBPROCESS_EXITED && result->code == 0);
}

static void begin(void *user, leasehold_time now)
{
    struct check *c = user;
    char running[] = "LEASEHOLD_WORKER=running", stopped[] = "LEASEHOLD_WORKER=stopped";
    char *worker = c->is_elsewhere || c->health.state == HEALTH_WATCHING ? running : stopped;
    char *variables[] = { c->group, worker, c->slot[0] ? c->slot : NULL, NULL };
    bool shell = access(SHELL, X_OK) == 0;
    const char *const words[] = { "/proc/self/exe",    CHECK_AS_COMMAND, c->as, shell ? SHELL : c->command,
                                  shell ? "-c" : NULL, c->script,        NULL };
    const char *const *program = c->as ? words : words + 3;
    struct subprocess_command command = { .command = program[0],
                                          .arguments = (char *const *)(uintptr_t)(program + 1),
                                          .environment = variables,
                                          .output_max = OUTPUT_MAX,
                                          .limit_ns = c->health.interval_ns };
    c->process = subprocess_free(c->process);
    c->running = true;
    c->is_extra = now.boot_ns < c->counts_ns;
    if (subprocess_start(c->loop, &command, on_end, c, &c->process) == 0)
        return;
    snprintf(c->last_failure, sizeof c->last_failure, "cannot start it: %m");
    take_result(c, false);
}

int check_execute(const char *as, char **words, char message[FLAGS_MESSAGE_MAX])
{
    struct user user = {};
    if (as && user_find(as, &user, message) != 0)
        return SUPERVISOR_EXIT_FAILURE;
    char *changes[USER_VARIABLES + 1] = { NULL };
    for (size_t i = 0; i < USER_VARIABLES && user.variables[i][0]; i++)
        changes[i] = user.variables[i];
    char **variables = environment_with(changes);
    if (variables && (!as || user_become(&user) == 0))
        execvpe(words[0], words, variables);
    flags_error(message, "cannot run %s%s%s: %s", words[0], as ? " as user " : "", as ? as : "",
                program_error_text(words[0], errno, (char[MESSAGE_MAX]){}));
    free(variables);
    return SUPERVISOR_EXIT_NOT_EXECUTABLE;
}

int check_execute_as(char **words)
{
    char message[FLAGS_MESSAGE_MAX];
    if (!words[0] || !words[1])
        return SUPERVISOR_EXIT_FAILURE;
    int code = check_execute(words[0], words + 1, message);
    cli_log("run", "--check: %s", message);
    return code;
}

int64_t check_alone_ns(const struct election_settings *s)
{
    /* Another candidate acquires a free lock within a retry period, or within two if it has a lower priority. */
    return 2 * election_settings_longest_retry_ns(s);
}

bool check_read(const struct arguments *a, int interval_flag, int failures_flag, struct health *ret, char message[FLAGS_MESSAGE_MAX])
{
    *ret = (struct health){ .interval_ns = CHECK_INTERVAL_NS, .failures_max = CHECK_FAILURES };
    if (!flags_read_duration(a, interval_flag, &ret->interval_ns, message))
        return false;
    if (ret->interval_ns < CHECK_INTERVAL_MIN_NS)
        return flags_error(message, "--check-interval '%s' must be at least 100 ms", a->values[interval_flag]);
    return flags_read_number(a, failures_flag, CHECK_FAILURES_MAX, &ret->failures_max, message);
}

void check_warn(const char *name, const char *option, const char *command)
{
    char path[PATH_MAX];
    if (access(SHELL, X_OK) != 0 && program_find(command, path, sizeof path) != 0)
        cli_log(name, "%s cannot run: there is no " SHELL "; use an image with a shell, or give the path of a program without arguments",
                option);
    cli_log_shell_fault(name, command);
}

struct check *check_open(const char *name, const char *command, const char *as, const struct health *health)
{
    check_warn(name, "--check", command);

    struct check *c = calloc(1, sizeof *c);
    /* The shell sends the output of the command to stderr, of which the last line is logged. */
    if (!c || asprintf(&c->script, "exec >&2\n%s", command) < 0 || loop_new(&c->loop) < 0) {
        cli_log(name, "cannot prepare --check: %m");
        return check_close(c);
    }
    c->name = name;
    c->health = *health;
    c->command = command;
    c->as = as;
    loop_timer_init(&c->timer, begin, c);
    return c;
}

struct check *check_close(struct check *c)
{
    if (!c)
        return NULL;
    if (c->loop) {
        subprocess_free(c->process);
        loop_timer_set(c->loop, &c->timer, LEASEHOLD_NEVER);
        loop_free(c->loop);
    }
    free(c->script);
    free(c);
    return NULL;
}

int check_fd(const struct check *c)
{
    return c ? loop_fd(c->loop) : -1;
}

void check_worker_started(struct check *c, const char *group, const char *slot)
{
    if (!c)
        return;
    snprintf(c->group, sizeof c->group, "LEASEHOLD_GROUP=%s", group);
    if (slot[0])
        snprintf(c->slot, sizeof c->slot, "LEASEHOLD_SLOT=%s", slot);
    health_started(&c->health);
    c->outdated = c->running;
    if (!c->running)
        loop_timer_set(c->loop, &c->timer, now_ns() + c->health.interval_ns);
}

void check_program(struct check *c, const char *group)
{
    c->is_elsewhere = true;
    check_worker_started(c, group, "");
    c->counts_ns = now_ns() + c->health.interval_ns;
    loop_timer_set(c->loop, &c->timer, 0);
}

int64_t check_defer(struct check *c, bool led)
{
    return c ? health_defer(&c->health, now_ns(), led) : 0;
}

void check_worker_ended(struct check *c)
{
    if (!c)
        return;
    health_ended(&c->health);
    if (c->health.state != HEALTH_IDLE)
        return;
    c->outdated = c->running;
    loop_timer_set(c->loop, &c->timer, LEASEHOLD_NEVER);
}

bool check_passes(const struct check *c)
{
    return !c || c->health.worker_passes;
}

enum health_verdict check_dispatch(struct check *c, bool led)
{
    if (!c)
        return HEALTH_SAME;
    c->led = led;
    c->verdict = HEALTH_SAME;
    if (loop_dispatch(c->loop) < 0)
        cli_log(c->name, "cannot follow --check: %m");
    return c->verdict;
}
