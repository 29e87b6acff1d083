/* One copy of `leasehold run`: stands in for src/cli/run/loop.c, and for the processes of checks and probes. */
#include <leasehold/testing.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/options/flags_rules.h"
#include "cli/run/restart_file.h"
#include "stage.h"

/* ---- the command line ---- */

static void ignore_message(void *, bool, const char *)
{
}

static bool read_in_pod(struct command_line *line, const char *words, uint64_t pod)
{
    static const struct command run = { .name = "run",
                                        .usage = "run GROUP",
                                        .flags = run_flags,
                                        .settings = SETTING_FOR_GROUP | SETTING_FOR_CANDIDATE,
                                        .traits = COMMAND_RUNS_LONG | COMMAND_RUNS_CMD | COMMAND_IS_FOR_POD };
    char message[FLAGS_MESSAGE_MAX], *rest = NULL;
    int count = 0, code;

    *line = (struct command_line){ .text = "" };
    snprintf(line->text, sizeof line->text, "run %s -- work", words);
    for (char *word = strtok_r(line->text, " ", &rest); word && count < COMMAND_WORDS_MAX - 1; word = strtok_r(NULL, " ", &rest))
        line->words[count++] = word;

    if (!flags_parse(&run, run_flags, true, count, line->words, &line->arguments, &code))
        return false;
    line->arguments.options->traits.pod = pod;
    return flags_rules_apply(&line->arguments, ignore_message, NULL) && run_config_read(&line->arguments, &line->config, message) == 0;
}

bool command_line_read(struct command_line *line, const char *words)
{
    return read_in_pod(line, words, 0);
}

void command_line_free(struct command_line *line)
{
    run_config_free(&line->config);
    flags_free(&line->arguments);
}

/* ---- the trace ---- */

void copy_log(const struct copy *c, const char *line)
{
    if (stage_is_traced(c->stage))
        printf("%8lld %s: %s\n", (long long)c->stage->now_ms, c->name, line);
}

static void on_log(void *copy, int level, const char *line)
{
    const struct copy *c = copy;
    if (c->stage->on_log)
        c->stage->on_log(line);
    if (level > LEASEHOLD_LOG_WARNING)
        return;

    copy_log(c, line);
    if (c->stage->on_warning)
        c->stage->on_warning(line);
}

static void trace(struct copy *c, const char *word)
{
    size_t used = strlen(c->trace);
    snprintf(c->trace + used, sizeof c->trace - used, "%s%s", used ? " " : "", word);
    copy_log(c, word);
}

static void trace_message(struct copy *c, const struct supervisor_message *m)
{
    static const char *const kinds[SUPERVISOR_MESSAGE_KINDS] = {
        [SUPERVISOR_START] = "START",
        [SUPERVISOR_TURN] = "TURN",
        [SUPERVISOR_MUST_KILL] = "KILL",
        [SUPERVISOR_PAUSE] = "PAUSE",
        [SUPERVISOR_RESUME] = "RESUME",
        [SUPERVISOR_DONE] = "DONE",
        [SUPERVISOR_STOP_ASKED] = "asked",
        [SUPERVISOR_WORK_PAUSED] = "paused",
        [SUPERVISOR_WORK_STARTED] = "started",
        [SUPERVISOR_CMD_EXITED] = "exited",
        [SUPERVISOR_WORK_OUT_OF_REACH] = "out_of_reach",
    };
    static const char *const outcomes[SUPERVISOR_OUTCOMES] = {
        [SUPERVISOR_ENDED] = "ended",
        [SUPERVISOR_STOPPED] = "stopped",
        [SUPERVISOR_KILLED] = "killed",
        [SUPERVISOR_OVERDUE] = "overdue",
        [SUPERVISOR_NOT_STARTED_LATE] = "late",
        [SUPERVISOR_NOT_STARTED_STALE] = "stale",
        [SUPERVISOR_NOT_STARTED_ERROR] = "error",
        [SUPERVISOR_NOT_STARTED_CLEANED] = "cleaned",
    };

    if (m->kind == SUPERVISOR_STOP)
        trace(c, m->stop == SUPERVISOR_STOP_LOSS ? "STOP" : "DRAIN");
    else if (m->kind == SUPERVISOR_WORK_STOPPED)
        trace(c, outcomes[m->outcome]);
    else if (kinds[m->kind])
        trace(c, kinds[m->kind]);
}

/* ---- beginning and end ---- */

static void end(struct copy *c, int exit_code)
{
    if (!c->runs)
        return;
    copy_log(c, exit_code == COPY_KILLED ? "is killed" : "exits");
    c->runs = false;
    c->exit_code = exit_code;
    c->keeper.process = (struct fake_process){ .exists = false };
    elector_close(&c->elector);
    command_line_free(&c->line);
}

void copy_kill(struct copy *c)
{
    end(c, COPY_KILLED);
}

static void send_to_keeper(struct copy *c, const struct supervisor_message *m)
{
    trace_message(c, m);
    if (m->kind == SUPERVISOR_START)
        STAGE_EXPECT(c->stage, c->open_starts++ == 0);

    /* A full socket loses a DEADLINE. */
    if (m->kind != SUPERVISOR_DEADLINE || c->keeper.in.count < MAILBOX_MAX / 2)
        mailbox_put(&c->keeper.in, m);
}

/* Takes the way through a real file, so that the stories also show what that loses. */
static void remember(struct copy *c)
{
    char folder[] = "/tmp/leasehold-stage-XXXXXX", lock[sizeof folder + sizeof "/lock"];
    struct restart_file content = { .started_s = 0 };
    STAGE_EXPECT(c->stage, mkdtemp(folder) != NULL);
    snprintf(lock, sizeof lock, "%s/lock", folder);

    run_remember(c->elector.elections[0], &content.memory);
    STAGE_EXPECT(c->stage, restart_file_write(lock, &content) == 0);
    c->memory = restart_file_take(lock).memory;
    STAGE_EXPECT(c->stage, rmdir(folder) == 0);
}

/* Returns false if the elector has ended. */
static bool carry_out(struct copy *c, struct elector_orders orders)
{
    if (orders.message.kind != SUPERVISOR_MESSAGE_NONE)
        send_to_keeper(c, &orders.message);
    c->remarks |= orders.remarks;
    if (orders.remarks & ELECTOR_DROPS_OLD_FILES)
        remember(c);

    /* Otherwise the watch for a standstill would keep the old deadline. */
    bool extends_work = orders.message.kind == SUPERVISOR_DEADLINE || orders.message.kind == SUPERVISOR_RESUME;
    STAGE_EXPECT(c->stage, orders.is_renewed || !extends_work);

    if (orders.check == ELECTOR_CHECK_BEGIN && c->line.config.check) {
        health_started(&c->health);
        c->next_check_ns = stage_now_ns(c->stage) + c->health.interval_ns;
    } else if (orders.check == ELECTOR_CHECK_END) {
        health_ended(&c->health);
    }

    if (orders.gives_up_keeper) {
        trace(c, "GIVE_UP");
        copy_kill(c);
    } else if (orders.is_finished) {
        send_to_keeper(c, &(struct supervisor_message){ .kind = SUPERVISOR_DONE, .wait_status = elector_exit_code(&c->elector) });
        elector_close(&c->elector);
    }
    return c->elector.service != NULL;
}

void copy_configure(struct stage *s, struct copy *c, const char *name, const char *words)
{
    char text[COMMAND_LINE_MAX];
    STAGE_EXPECT(s, !c->runs);
    c->stage = s;
    snprintf(c->name, sizeof c->name, "%s", name);
    snprintf(text, sizeof text, "%s --identity %s", words, name);
    STAGE_EXPECT(s, read_in_pod(&c->line, text, c->pod));
    STAGE_EXPECT(s, c->line.config.group_count <= STAGE_GROUPS_MAX);
}

void copy_launch(struct copy *c)
{
    const struct run_config *config = &c->line.config;
    char message[MESSAGE_MAX] = "";
    struct world *w = host_enter(c->stage->server);
    leasehold_time now = world_now(w);
    host_leave(w);

    leasehold_options_set(config->options, "local-lock", ""); /* the stage has no files */
    leasehold_testing_share(config->options, c->stage->server);
    leasehold_options_set_log(config->options, on_log, c);
    struct job job = job_begin(config, c->pod_name ? c->pod_name : "", now.boot_ns, (now.wall_ns + c->wall_offset_ns) / NS_PER_US);
    stage_expect(c->stage, elector_open(&c->elector, config, &job, now.boot_ns, message), message, __LINE__);
    network_connect(c);
    stage_expect(c->stage, elector_open_elections(&c->elector, message), message, __LINE__);
    if (config->rollout.drops_old_files)
        run_recall(c->elector.elections[0], &c->memory);
    c->memory = (struct run_memory){ .is_proven = false };
    for (size_t i = 0; i < config->group_count; i++)
        c->places[i] = server_place(c->elector.elections[i]);
    if (c->elector.base_group)
        c->places[config->group_count] = server_place(c->elector.base_group);

    fake_keeper_open(&c->keeper, &config->supervisor, config->cleanup != NULL, &c->program);
    c->keeper.has_hook = run_config_has_hook(config);
    fake_keeper_advance(&c->keeper, now.boot_ns);
    c->health = config->health;
    c->open_starts = 0;
    c->runs = c->is_awake = true;
    c->is_keeper_stalled = c->is_elector_stalled = c->may_outrun_lease = false;
    carry_out(c, elector_begin(&c->elector));
}

void copy_start(struct stage *s, struct copy *c, const char *name, const char *words)
{
    copy_configure(s, c, name, words);
    copy_launch(c);
}

void copy_terminate(struct copy *c)
{
    if (c->runs)
        fake_keeper_ask(&c->keeper);
}

void copy_probe(struct copy *c)
{
    elector_on_kubelet(&c->elector, stage_now_ns(c->stage));
}

void copy_notice_standstill(struct copy *c)
{
    carry_out(c, elector_on_standstill(&c->elector, stage_now_ns(c->stage)));
}

size_t copy_group(const struct copy *c)
{
    size_t i = 0;
    while (i + 1 < c->line.config.group_count && strcmp(c->line.config.groups[i], c->keeper.start.group) != 0)
        i++;
    return i;
}

/* ---- checks and probes, which take no time ---- */

static bool passes_probe(const struct copy *c, enum vital_kind kind)
{
    const struct fake_keeper *k = &c->keeper;
    if (kind == VITAL_LIVENESS)
        return !c->program.fails_liveness;
    if (kind == VITAL_READINESS && c->program.fails_readiness)
        return false;
    return !c->program.is_never_ready && k->now_ns >= k->works_since_ns + c->program.ready_ms * NS_PER_MS;
}

static void run_probes(struct copy *c, int64_t now_ns)
{
    struct vitals *v = &c->elector.vitals;
    for (enum vital_kind kind = 0; kind < VITALS; kind++) {
        if (now_ns < vitals_due_ns(v, kind))
            continue;
        vitals_begin_attempt(v, kind, now_ns);
        vitals_end_attempt(v, kind, now_ns, passes_probe(c, kind) ? VITAL_SUCCESS : VITAL_FAILURE);
    }
}

static bool is_check_due(const struct copy *c, int64_t now_ns)
{
    return c->health.state != HEALTH_IDLE && now_ns >= c->next_check_ns;
}

static void run_check(struct copy *c, int64_t now_ns)
{
    enum health_verdict verdict = health_result(&c->health, now_ns, !c->program.fails_check, elector_others_lead(&c->elector));
    c->next_check_ns = now_ns + c->health.interval_ns;
    elector_on_check(&c->elector, verdict, c->health.worker_passes);
}

/* ---- the loop ---- */

/* True if poll(2) would return. */
static bool has_input(const struct copy *c, int64_t now_ns)
{
    int64_t wake_ns = elector_deadline(&c->elector);
    for (enum vital_kind kind = 0; kind < VITALS; kind++)
        wake_ns = time_min(wake_ns, vitals_due_ns(&c->elector.vitals, kind));
    return c->elector.service->host_notified || c->keeper.out.count > 0 || is_check_due(c, now_ns) || now_ns >= wake_ns;
}

static void count_answer(struct copy *c, const struct supervisor_message *m)
{
    /* With --warm, "late" answers a TURN, and so does "stale" if the program has already ended. */
    bool is_refusal = m->outcome == SUPERVISOR_NOT_STARTED_LATE || (m->outcome == SUPERVISOR_NOT_STARTED_STALE && c->open_starts == 0);
    bool answers_turn = c->line.config.supervisor.warm && is_refusal;
    if (m->kind == SUPERVISOR_WORK_STOPPED && !answers_turn)
        STAGE_EXPECT(c->stage, c->open_starts-- == 1);
    STAGE_EXPECT(c->stage, m->outcome != SUPERVISOR_NOT_STARTED_STALE || m->run_ends);
}

static void turn_elector(struct copy *c, int64_t now_ns)
{
    struct elector *x = &c->elector;
    const leasehold_event *e;
    struct supervisor_message m;

    while (leasehold_service_next_event(x->service, &e) == 1)
        if (!carry_out(c, elector_on_event(x, e, now_ns)))
            return;
    run_probes(c, now_ns);
    carry_out(c, elector_on_probes(x));

    while (mailbox_take(&c->keeper.out, &m)) {
        trace_message(c, &m);
        count_answer(c, &m);
        carry_out(c, elector_on_message(x, &m, now_ns));
    }
    if (is_check_due(c, now_ns))
        run_check(c, now_ns);
    if (!carry_out(c, elector_on_time(x, now_ns)))
        return;

    leasehold_service_dispatch(x->service);
    carry_out(c, elector_on_dispatch(x));
}

void copy_advance(struct copy *c)
{
    fake_keeper_advance(&c->keeper, stage_now_ns(c->stage));
    if (rollout_needs_restart(&c->elector.rollout)) /* a real elector wakes for each record, but here only for an event */
        c->is_awake = true;
    if (c->is_keeper_stalled && c->keeper.now_ns >= c->keeper.kill_timer_ns)
        copy_kill(c);
}

bool copy_turn(struct copy *c)
{
    struct fake_keeper *k = &c->keeper;
    bool has_happened = false;

    if (c->elector.service && !c->is_elector_stalled) {
        bool is_woken = has_input(c, k->now_ns);
        has_happened = is_woken || c->is_awake;
        c->is_awake = is_woken;
        if (has_happened)
            turn_elector(c, k->now_ns);
    }
    if (!c->runs || c->is_keeper_stalled)
        return has_happened;

    enum keeper_state state = k->state;
    int answers = k->out.count;
    fake_keeper_turn(k);
    has_happened = has_happened || k->state != state || k->out.count != answers;
    if (k->state == KEEPER_FINISHED)
        end(c, fake_keeper_exit_code(k));
    return has_happened;
}
