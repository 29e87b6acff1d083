#include "fake_keeper.h"

#include <signal.h>
#include <sys/wait.h>

#include "base/bug.h"

void mailbox_put(struct mailbox *box, const struct supervisor_message *m)
{
    BUG_UNLESS(box->count < MAILBOX_MAX);
    box->messages[(box->first + box->count++) % MAILBOX_MAX] = *m;
}

bool mailbox_take(struct mailbox *box, struct supervisor_message *ret)
{
    if (box->count == 0)
        return false;
    *ret = box->messages[box->first];
    box->first = (box->first + 1) % MAILBOX_MAX;
    box->count--;
    return true;
}

static void send(struct fake_keeper *k, enum supervisor_message_kind kind, uint64_t term, enum supervisor_outcome outcome)
{
    struct supervisor_message m = { .kind = kind, .term = term, .outcome = outcome, .run_ends = keeper_states_is_last(k->state) };
    m.wait_status = k->executed && outcome < SUPERVISOR_NOT_STARTED_LATE ? k->wait_status : 0;
    m.is_unfinished = k->is_cut_off || (kind == SUPERVISOR_CMD_EXITED && k->options->once);
    mailbox_put(&k->out, &m);
}

/* ---- the processes ---- */

static int64_t after_ms(const struct fake_keeper *k, int ms)
{
    return k->now_ns + ms * NS_PER_MS;
}

static void plan_end(struct fake_keeper *k, int64_t exit_ns, int descendants_ms, int wait_status)
{
    struct fake_process *p = &k->process;
    if (exit_ns < p->exit_ns) {
        p->exit_ns = exit_ns;
        p->wait_status = wait_status;
    }
    p->end_ns = time_min(p->end_ns, exit_ns + descendants_ms * NS_PER_MS);
}

static bool is_out_of_reach(const struct fake_keeper *k)
{
    return k->program->is_out_of_reach && k->process.is_alive && k->process.is_executed && !k->process.is_frozen && !k->cleans;
}

static void check_reach(struct fake_keeper *k)
{
    if (!is_out_of_reach(k) || k->has_reported_refusal)
        return;
    k->has_reported_refusal = true;
    send(k, SUPERVISOR_WORK_OUT_OF_REACH, k->term, 0);
}

void fake_keeper_advance(struct fake_keeper *k, int64_t now_ns)
{
    const struct program *program = k->program;
    k->now_ns = now_ns;
    if (k->opened_ns == 0)
        k->opened_ns = now_ns;
    if (fake_keeper_works(k) && program->exits && now_ns >= k->works_since_ns + program->work_ms * NS_PER_MS)
        plan_end(k, now_ns, program->descendants_ms, W_EXITCODE(program->status, 0));

    bool can_end = !k->process.is_frozen && !is_out_of_reach(k);
    if (can_end && now_ns >= k->process.end_ns)
        k->process.is_alive = false;
}

static void kill_all(struct fake_keeper *k)
{
    check_reach(k);
    k->is_survivor = is_out_of_reach(k);
    k->kill_timer_ns = k->is_survivor ? INT64_MAX : k->kill_timer_ns;
    k->was_frozen = k->was_frozen || k->process.is_frozen;
    k->process.is_frozen = false;
    k->process.is_alive = k->is_survivor;
    plan_end(k, k->now_ns, 0, SIGKILL);
}

static void begin_work(struct fake_keeper *k)
{
    k->had_turn = true;
    k->works_since_ns = k->now_ns;
    k->starts++;
}

static bool can_freeze(struct fake_keeper *k)
{
    if (!k->program->cannot_freeze && !is_out_of_reach(k))
        return true;
    k->lost = true;
    k->spent_term = k->term;
    return false;
}

/* ---- orders of the table ---- */

static void give_grace(struct fake_keeper *k, int64_t duration_ns)
{
    k->grace_at = time_min(k->grace_at, k->now_ns + duration_ns);
}

static void set_kill_at(struct fake_keeper *k, int64_t kill_at)
{
    k->kill_at = kill_at;
    k->try_at = k->options->pause ? kill_at - k->options->stop_timeout_ns : INT64_MAX;
    k->kill_timer_ns = kill_at - SUPERVISOR_KILL_TIMER_LEAD_NS;
}

static void fork_cmd(struct fake_keeper *k, const struct supervisor_message *m)
{
    k->term = m->term;
    k->start = m->start;
    set_kill_at(k, m->kill_at_boot_ns);
    k->stop_at = m->stop_at_boot_ns > 0 ? m->stop_at_boot_ns : INT64_MAX;
    k->latest_exec = time_min(k->kill_at - SUPERVISOR_KILL_LEAD_NS, m->latest_start_boot_ns > 0 ? m->latest_start_boot_ns : INT64_MAX);
    k->grace_at = INT64_MAX;
    k->stop = (struct stop_facts){ .awaits_turn = k->options->warm, .run_began_at = k->opened_ns };
    stop_note_term(&k->stop, m->stop_at_boot_ns, m->kill_at_boot_ns);
    k->outcome = SUPERVISOR_OUTCOME_NONE;
    k->reason = SUPERVISOR_REASON_NONE;
    k->wait_status = 0;
    k->executed = k->lost = k->has_result = k->has_reported_refusal = k->cleans = false;
    k->had_turn = k->was_frozen = k->is_survivor = k->has_reported_exit = false;
    k->has_announced = k->has_read_turn = k->is_cut_off = k->has_only_strays = false;
    k->process = (struct fake_process){
        .exists = true, .is_alive = true, .exec_ns = after_ms(k, k->program->exec_ms), .exit_ns = INT64_MAX, .end_ns = INT64_MAX
    };
}

static void end_program(struct fake_keeper *k)
{
    k->process = (struct fake_process){ .exists = false };
    k->grace_at = k->stop_at = k->try_at = k->kill_timer_ns = INT64_MAX;
    k->is_survivor = false;
}

static void clean_up(struct fake_keeper *k)
{
    int64_t end_ns = after_ms(k, k->program->cleanup_ms);
    end_program(k);
    k->process = (struct fake_process){ .exists = true, .is_alive = true, .is_executed = true, .exit_ns = end_ns, .end_ns = end_ns };
    k->cleans = true;
    k->cleanups++;
    k->kill_at = k->now_ns + k->options->cleanup_timeout_ns + SUPERVISOR_KILL_LEAD_NS;
    k->kill_timer_ns = k->kill_at - SUPERVISOR_KILL_TIMER_LEAD_NS;
    give_grace(k, k->options->cleanup_timeout_ns);
}

static void run_hook(struct fake_keeper *k)
{
    int64_t end_ns = after_ms(k, k->program->hook_ms);
    k->hooks++;
    k->hook_ends_ns = end_ns;
    k->stop.hook_began_at = k->now_ns;
    if (k->program->hook_ends_it)
        plan_end(k, end_ns, k->program->descendants_ms, 0);
}

static struct stop_times times_of(const struct fake_keeper *k)
{
    return stop_times_of(k->options, &k->stop, k->kill_at);
}

static void signal_cmd(struct fake_keeper *k)
{
    k->signals++;
    check_reach(k);
    if (k->program->ignores_stop_signal && k->process.is_executed)
        return;

    k->is_cut_off = k->is_cut_off || k->options->interval_ns != 0;
    plan_end(k, after_ms(k, k->process.is_executed ? k->program->stop_ms : 0), k->program->descendants_ms, SIGTERM);
}

static void begin_stop(struct fake_keeper *k)
{
    if (k->has_hook && k->executed && stop_runs_hook(&k->stop, k->pod_ends))
        run_hook(k);
    else
        signal_cmd(k);
}

static void follow_hook(struct fake_keeper *k)
{
    bool awaits_hook = k->stop.hook_began_at != 0 && k->stop.withheld_until == 0;
    if (!awaits_hook || !keeper_states_is_stopping(k->state))
        return;

    if (k->now_ns >= k->hook_ends_ns)
        k->stop.hook_ended_at = k->hook_ends_ns;
    bool has_cmd = k->now_ns < k->process.exit_ns;
    if (has_cmd && k->now_ns < times_of(k).hook_until)
        return;

    k->stop.withheld_until = k->now_ns;
    if (has_cmd)
        signal_cmd(k);
}

static void end_term(struct fake_keeper *k)
{
    enum supervisor_outcome outcome = k->outcome ? k->outcome : SUPERVISOR_STOPPED;
    if (k->executed) {
        k->spent_term = k->term;
        k->has_result = k->had_turn || outcome == SUPERVISOR_ENDED;
    }
    end_program(k);
    send(k, SUPERVISOR_WORK_STOPPED, k->term, outcome);
}

static void send_answers(struct fake_keeper *k, unsigned orders)
{
    if (orders & KEEPER_SEND_PAUSED)
        send(k, SUPERVISOR_WORK_PAUSED, k->term, 0);
    if ((orders & KEEPER_SEND_STARTED) && !k->options->warm)
        send(k, SUPERVISOR_WORK_STARTED, k->term, 0);
    if (orders & KEEPER_SEND_EXITED)
        send(k, SUPERVISOR_CMD_EXITED, k->term, 0);
    if (orders & KEEPER_SEND_ASKED)
        send(k, SUPERVISOR_STOP_ASKED, k->term, 0);
    if (orders & KEEPER_SEND_STOPPED)
        end_term(k);
}

static void note_end_of_cmd(struct fake_keeper *k)
{
    k->stop.ended_at = k->now_ns;
    k->stop.job_has_exited = k->options->once && WIFEXITED(k->wait_status);
    k->stop.job_finishes = k->stop.job_has_exited && k->stop.first == STOP_BY_EXIT;
}

static void set_grace(struct fake_keeper *k, unsigned orders)
{
    const struct supervisor_options *o = k->options;
    if (orders & KEEPER_GRACE_PAUSE)
        give_grace(k, o->pause_limit_ns);
    if (orders & KEEPER_GRACE_RELEASE)
        give_grace(k, o->release_timeout_ns + o->record_timeout_ns);
    if (k->state == KEEPER_RELEASING && k->asked)
        give_grace(k, o->release_timeout_ns);
}

/* Returns the orders. The caller carries out those that need a message: KEEPER_FORK and KEEPER_REFUSE. */
static unsigned step(struct fake_keeper *k, enum keeper_event event)
{
    struct keeper_cell cell = keeper_cell(k->state, event);
    stop_note_cause(&k->stop, keeper_states_cause(k->state, event, k->reason), k->now_ns);
    k->state = cell.next;
    k->outcome = keeper_states_outcome(k->outcome, cell.outcome);
    k->ending = keeper_ending(k->ending, cell.ending);

    if ((cell.orders & (KEEPER_SIGNAL_CMD | KEEPER_SWEEP)) && k->options->once && !k->cleans && !k->has_only_strays)
        k->is_cut_off = k->is_cut_off || k->lost || k->process.is_frozen;
    follow_hook(k);
    if (cell.orders & KEEPER_SIGNAL_CMD)
        begin_stop(k);
    if (cell.orders & KEEPER_SIGNAL_REST)
        note_end_of_cmd(k);
    if (cell.orders & KEEPER_SWEEP)
        kill_all(k);
    if (cell.orders & KEEPER_CLEAN_UP)
        clean_up(k);
    if (cell.orders & KEEPER_FREEZE) {
        k->stop_at = k->try_at = INT64_MAX;
        k->process.is_frozen = can_freeze(k);
        k->kill_timer_ns = k->process.is_frozen ? INT64_MAX : k->kill_timer_ns;
        step(k, k->process.is_frozen ? KEEPER_FROZEN : KEEPER_NOT_FROZEN);
    }
    if (cell.orders & KEEPER_THAW)
        k->process.is_frozen = false;
    send_answers(k, cell.orders);
    set_grace(k, cell.orders);

    if (k->state == KEEPER_RELEASING && k->elector_done)
        step(k, KEEPER_ELECTOR_DONE);
    return cell.orders;
}

/* ---- messages of the elector ---- */

static void on_start(struct fake_keeper *k, const struct supervisor_message *m)
{
    bool is_past_latest = m->latest_start_boot_ns > 0 && k->now_ns > m->latest_start_boot_ns;
    if (m->term <= k->spent_term) {
        send(k, SUPERVISOR_WORK_STOPPED, m->term, SUPERVISOR_NOT_STARTED_STALE);
    } else if (is_past_latest || k->now_ns >= m->kill_at_boot_ns - SUPERVISOR_KILL_LEAD_NS) {
        send(k, SUPERVISOR_WORK_STOPPED, m->term, SUPERVISOR_NOT_STARTED_LATE);
    } else if (k->options->cleans_as_leader && k->term == 0 && k->state == KEEPER_WAITING) {
        k->term = m->term;
        k->start = m->start;
        k->had_turn = true;
        step(k, KEEPER_CLEANUP_DUE);
    } else if (step(k, KEEPER_START) & KEEPER_FORK) {
        fork_cmd(k, m);
    } else {
        send(k, SUPERVISOR_WORK_STOPPED, m->term, SUPERVISOR_NOT_STARTED_STALE);
    }
}

static void on_deadline(struct fake_keeper *k, int64_t kill_at, int64_t stop_at)
{
    bool shrink_only = keeper_states_is_killing(k->state);
    if (keeper_states_is_cleaning(k->state) || k->is_survivor)
        return;

    if (kill_at > 0 && (!shrink_only || kill_at < k->kill_at))
        set_kill_at(k, kill_at);
    if (stop_at > 0 && (!shrink_only || stop_at < k->stop_at))
        k->stop_at = stop_at;
}

static void on_renewal(struct fake_keeper *k, const struct supervisor_message *m)
{
    bool is_in_stop = stop_outlasts_term(&k->stop) && keeper_states_has_deadline(k->state);
    if (is_in_stop && m->kill_at_boot_ns > k->kill_at)
        stop_note_renewal(&k->stop, k->kill_at);
    on_deadline(k, m->kill_at_boot_ns, is_in_stop ? INT64_MAX : m->stop_at_boot_ns);
}

static void on_turn(struct fake_keeper *k, const struct supervisor_message *m)
{
    if (k->state == KEEPER_STARTING) {
        k->turn = *m;
    } else if (k->state != KEEPER_RUNNING) {
        send(k, SUPERVISOR_WORK_STARTED, k->term, 0);
    } else if (k->now_ns > m->latest_start_boot_ns) {
        on_deadline(k, SUPERVISOR_NO_DEADLINE_NS, INT64_MAX);
        send(k, SUPERVISOR_WORK_STOPPED, m->term, SUPERVISOR_NOT_STARTED_LATE);
    } else {
        on_deadline(k, m->kill_at_boot_ns, m->stop_at_boot_ns);
        k->start = m->start;
        k->stop.awaits_turn = false;
        stop_note_term(&k->stop, m->stop_at_boot_ns, m->kill_at_boot_ns);
        begin_work(k);
        send(k, SUPERVISOR_WORK_STARTED, k->term, 0);
    }
}

static void on_stop(struct fake_keeper *k, const struct supervisor_message *m)
{
    bool is_loss = m->stop == SUPERVISOR_STOP_LOSS;
    k->lost = k->lost || is_loss;
    if (m->kill_at_boot_ns > 0 && m->kill_at_boot_ns < k->kill_at)
        on_deadline(k, m->kill_at_boot_ns, 0);
    if (m->grace_ns > 0)
        k->stop.probe_grace_ns = m->grace_ns;

    step(k, is_loss ? KEEPER_LOSS : KEEPER_REQUEST);
}

static void on_resume(struct fake_keeper *k, const struct supervisor_message *m)
{
    if (k->state != KEEPER_PAUSED)
        return;
    if (k->now_ns >= m->stop_at_boot_ns || m->stop_at_boot_ns > m->kill_at_boot_ns - SUPERVISOR_KILL_LEAD_NS) {
        step(k, KEEPER_PAUSE);
        return;
    }

    set_kill_at(k, m->kill_at_boot_ns);
    k->stop_at = m->stop_at_boot_ns;
    k->grace_at = INT64_MAX;
    step(k, KEEPER_RESUME);
}

static void on_message_for_work(struct fake_keeper *k, const struct supervisor_message *m)
{
    switch (m->kind) {
    case SUPERVISOR_TURN:
        on_turn(k, m);
        break;
    case SUPERVISOR_DEADLINE:
        if (k->state != KEEPER_PAUSED && (k->had_turn || !k->options->warm))
            on_renewal(k, m);
        check_reach(k);
        break;
    case SUPERVISOR_HAS_STARTED: /* these programs have a handler, so their signal is never withheld */
        break;
    case SUPERVISOR_PAUSE:
        step(k, KEEPER_PAUSE);
        break;
    case SUPERVISOR_RESUME:
        on_resume(k, m);
        break;
    case SUPERVISOR_STOP:
        k->reason = m->reason;
        if (k->reason == SUPERVISOR_REASON_CHECK_FAILED || k->reason == SUPERVISOR_REASON_PROBE_FAILED)
            k->is_cut_off = k->is_cut_off || (k->options->once && k->outcome == SUPERVISOR_OUTCOME_NONE);
        on_stop(k, m);
        break;
    default:
        BUG_UNLESS(m->kind == SUPERVISOR_MUST_KILL);
        k->reason = m->reason;
        k->lost = true;
        step(k, KEEPER_MUST_KILL);
        break;
    }
}

static void on_message(struct fake_keeper *k, struct supervisor_message *m)
{
    bool has_room_to_freeze = k->options->pause && k->options->stop_timeout_ns >= SUPERVISOR_FREEZE_LEAD_NS;
    if (has_room_to_freeze && m->kill_at_boot_ns > 0)
        m->kill_at_boot_ns -= SUPERVISOR_FREEZE_ADVANCE_NS;
    if ((m->kind == SUPERVISOR_STOP || m->kind == SUPERVISOR_MUST_KILL) && m->term > k->spent_term)
        k->spent_term = m->term;

    if (m->kind == SUPERVISOR_START) {
        on_start(k, m);
    } else if (m->kind == SUPERVISOR_DONE) {
        k->elector_done = true;
        k->elector_status = m->wait_status;
        step(k, KEEPER_ELECTOR_DONE);
    } else if (keeper_states_has_work(k->state) && m->term == k->term) {
        on_message_for_work(k, m);
    } else if (m->kind == SUPERVISOR_TURN) {
        send(k, SUPERVISOR_WORK_STOPPED, m->term, SUPERVISOR_NOT_STARTED_STALE);
    }
}

/* ---- times, and ends of processes ---- */

static void expire_deadlines(struct fake_keeper *k)
{
    bool is_too_late = k->now_ns >= k->kill_at - SUPERVISOR_KILL_LEAD_NS, runs = !is_too_late && k->state == KEEPER_RUNNING;
    if (runs && k->now_ns >= k->stop_at && k->options->pause) {
        step(k, KEEPER_PAUSE);
    } else if (runs && k->now_ns >= k->try_at) {
        k->try_at = INT64_MAX;
        if (can_freeze(k))
            return;
        k->stop_at = INT64_MAX;
        step(k, KEEPER_TERM_OVER);
    } else if (is_too_late || k->now_ns >= k->stop_at) {
        k->stop_at = INT64_MAX;
        k->lost = true;
        k->spent_term = k->term;
        step(k, is_too_late ? KEEPER_KILL_AT : KEEPER_TERM_OVER);
    }
}

static void expire(struct fake_keeper *k)
{
    if (keeper_states_has_deadline(k->state))
        expire_deadlines(k);
    follow_hook(k);
    if (k->now_ns >= (keeper_states_is_stopping(k->state) ? times_of(k).kill_by : k->grace_at)) {
        k->grace_at = INT64_MAX;
        k->lost = k->lost || k->state == KEEPER_PAUSED;
        step(k, KEEPER_GRACE_OVER);
    }
}

static void execute(struct fake_keeper *k)
{
    if (k->now_ns > k->latest_exec) {
        k->process.is_alive = false;
        step(k, KEEPER_EXEC_LATE);
        return;
    }

    k->executed = k->process.is_executed = true;
    if (!k->options->warm)
        begin_work(k);
    step(k, KEEPER_EXEC_OK);
    if (k->state == KEEPER_RUNNING && k->turn.term == k->term)
        on_turn(k, &k->turn);
}

static void follow_warm_program(struct fake_keeper *k)
{
    const struct program *program = k->program;
    bool runs = k->process.is_alive && k->process.is_executed && !k->process.is_frozen && !k->cleans;
    if (!k->options->warm || !runs || k->now_ns < k->process.exec_ns + program->load_ms * NS_PER_MS)
        return;

    if (!k->has_announced && !program->is_silent) {
        k->has_announced = true;
        send(k, SUPERVISOR_WORK_PREPARED, k->term, 0);
    }
    if (k->had_turn && !k->has_read_turn && !program->ignores_turn) {
        k->has_read_turn = true;
        send(k, SUPERVISOR_TURN_READ, k->term, 0);
    }
}

static void reap(struct fake_keeper *k)
{
    const struct fake_process *p = &k->process;
    bool has_cmd_ended = k->executed && !k->cleans && k->now_ns >= p->exit_ns && !p->is_frozen && !is_out_of_reach(k);
    if (has_cmd_ended)
        k->wait_status = p->wait_status;

    if (!p->is_alive && k->has_cleanup && k->executed && !k->cleans) {
        step(k, KEEPER_CLEANUP_DUE);
    } else if (!p->is_alive) {
        step(k, k->options->once && (k->lost || k->reason == SUPERVISOR_REASON_CHECK_FAILED) ? KEEPER_TREE_GONE_ONCE : KEEPER_TREE_GONE);
    } else if (has_cmd_ended && !k->has_reported_exit) {
        k->has_reported_exit = true;
        step(k, KEEPER_CMD_EXITED);
    }
}

static void follow_strays(struct fake_keeper *k)
{
    bool has_succeeded = k->options->interval_ns != 0 && k->wait_status == 0 && !k->is_cut_off;
    bool is_finishing = k->state == KEEPER_DRAINING && k->stop.job_finishes;
    if (!has_succeeded || !is_finishing || !k->program->leaves_strays || k->has_only_strays)
        return;

    k->has_only_strays = true;
    send(k, SUPERVISOR_FILTERS_ENDED, k->term, 0);
}

void fake_keeper_turn(struct fake_keeper *k)
{
    struct supervisor_message m;
    while (mailbox_take(&k->in, &m))
        on_message(k, &m);
    expire(k);

    fake_keeper_advance(k, k->now_ns);
    if (k->process.is_alive && !k->process.is_executed && k->now_ns >= k->process.exec_ns)
        execute(k);
    follow_warm_program(k);
    if (k->process.exists)
        reap(k);
    follow_strays(k);
}

/* ---- the whole ---- */

void fake_keeper_open(struct fake_keeper *k, const struct supervisor_options *options, bool has_cleanup, const struct program *program)
{
    *k = (struct fake_keeper){ .options = options, .program = program, .has_cleanup = has_cleanup, .kill_at = INT64_MAX };
    end_program(k);
}

void fake_keeper_ask(struct fake_keeper *k)
{
    bool again = k->asked;
    if (k->stop.hook_began_at != 0)
        k->stop.hook_cut_at = k->now_ns;
    if (again && k->pod_ends)
        return;
    k->asked = true;
    step(k, again ? KEEPER_ASKED_AGAIN : KEEPER_ASKED);
}

void fake_keeper_announce_end(struct fake_keeper *k)
{
    k->pod_ends = true;
    if (k->process.is_alive && !k->asked) {
        k->asked = true;
        step(k, KEEPER_ASKED);
    }
}

bool fake_keeper_needs_lease(const struct fake_keeper *k)
{
    return k->had_turn && k->process.is_alive && !k->process.is_frozen && !k->was_frozen;
}

bool fake_keeper_works(const struct fake_keeper *k)
{
    return fake_keeper_needs_lease(k) && !k->cleans;
}

bool fake_keeper_serves(const struct fake_keeper *k)
{
    return fake_keeper_works(k) && (k->has_read_turn || !k->options->warm);
}

int fake_keeper_exit_code(const struct fake_keeper *k)
{
    switch (k->ending) {
    case KEEPER_ENDING_CMD:
        if (k->has_result && k->is_cut_off && k->wait_status == 0)
            return SUPERVISOR_EXIT_LOST;
        return k->has_result ? supervisor_exit_code(k->wait_status) : supervisor_exit_code_without_work(k->options);
    case KEEPER_ENDING_ONCE:
        return SUPERVISOR_EXIT_LOST;
    case KEEPER_ENDING_ELECTOR:
        return k->elector_status;
    default:
        return k->options->once && k->elector_done ? k->elector_status : supervisor_exit_code_without_work(k->options);
    }
}
