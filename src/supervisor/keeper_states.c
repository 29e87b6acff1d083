/* The table of the keeper's decisions. Each state has one line per event, in the order of enum keeper_event. ROW and TABLE take exactly
 * that many arguments, so a missing line or state does not compile. */
#include "supervisor/keeper_states.h"

#include "base/bug.h"

#define ROW(start, exec_ok, exec_late, exec_error, cmd_exited, tree_gone, tree_gone_once, cleanup_due, request, loss, must_kill,           \
            term_over, grace_over, kill_at, asked, asked_again, elector_done, elector_lost, parent_lost, pause, frozen, not_frozen,        \
            resume)                                                                                                                        \
    {                                                                                                                                      \
        start, exec_ok, exec_late, exec_error, cmd_exited, tree_gone, tree_gone_once, cleanup_due, request, loss, must_kill, term_over,    \
            grace_over, kill_at, asked, asked_again, elector_done, elector_lost, parent_lost, pause, frozen, not_frozen, resume            \
    }
#define TABLE(waiting, starting, running, paused, losing, killing, draining, killing_last, cleaning, cleaning_last, releasing, finished)   \
    {                                                                                                                                      \
        waiting, starting, running, paused, losing, killing, draining, killing_last, cleaning, cleaning_last, releasing, finished          \
    }

/* CELL(next, orders, outcome, ending); the names are given without their prefixes */
#define CELL(next_state, orders_given, outcome_known, ending_known)                                                                        \
    (struct keeper_cell)                                                                                                                   \
    {                                                                                                                                      \
        .orders = (orders_given), .next = KEEPER_##next_state, .outcome = (outcome_known), .ending = (ending_known)                        \
    }
#define GO(next_state, orders_given) CELL(next_state, orders_given, 0, 0)

enum {
    FORK = KEEPER_FORK,
    SIGNAL_CMD = KEEPER_SIGNAL_CMD,
    SIGNAL_REST = KEEPER_SIGNAL_REST,
    SWEEP = KEEPER_SWEEP,
    GRACE_STOP = KEEPER_GRACE_STOP,
    GRACE_DRAIN = KEEPER_GRACE_DRAIN,
    GRACE_RELEASE = KEEPER_GRACE_RELEASE,
    REFUSE = KEEPER_REFUSE,
    SEND_STARTED = KEEPER_SEND_STARTED,
    SEND_EXITED = KEEPER_SEND_EXITED,
    SEND_STOPPED = KEEPER_SEND_STOPPED,
    SEND_ASKED = KEEPER_SEND_ASKED,
    FREEZE = KEEPER_FREEZE,
    THAW = KEEPER_THAW,
    SEND_PAUSED = KEEPER_SEND_PAUSED,
    GRACE_PAUSE = KEEPER_GRACE_PAUSE,
    CLEAN_UP = KEEPER_CLEAN_UP,
};
enum {
    ENDED = SUPERVISOR_ENDED,
    STOPPED = SUPERVISOR_STOPPED,
    KILLED = SUPERVISOR_KILLED,
    OVERDUE = SUPERVISOR_OVERDUE,
    LATE = SUPERVISOR_NOT_STARTED_LATE,
    CLEANED = SUPERVISOR_NOT_STARTED_CLEANED,
    FAILED = SUPERVISOR_NOT_STARTED_ERROR,
};
enum {
    STANDBY = KEEPER_ENDING_STANDBY,
    OF_CMD = KEEPER_ENDING_CMD,
    OF_ERROR = KEEPER_ENDING_ERROR,
    ONCE = KEEPER_ENDING_ONCE,
    OF_ELECTOR = KEEPER_ENDING_ELECTOR,
    AGAIN = KEEPER_ENDING_AGAIN,
};

/* clang-format off */
#define WAITING_ROW ROW( \
    /* start        */ GO(STARTING, FORK), \
    /* exec ok      */ GO(WAITING, 0), \
    /* exec late    */ GO(WAITING, 0), \
    /* exec error   */ GO(WAITING, 0), \
    /* cmd exited   */ GO(WAITING, 0), \
    /* tree gone    */ GO(WAITING, 0), \
    /* ... once     */ GO(WAITING, 0), \
    /* cleanup due  */ CELL(CLEANING, CLEAN_UP, CLEANED, 0), \
    /* request      */ GO(WAITING, 0), \
    /* loss         */ GO(WAITING, 0), \
    /* must kill    */ GO(WAITING, 0), \
    /* term over    */ GO(WAITING, 0), \
    /* grace over   */ GO(WAITING, 0), \
    /* kill at      */ GO(WAITING, 0), \
    /* asked        */ CELL(RELEASING, SEND_ASKED | GRACE_RELEASE, 0, STANDBY), \
    /* asked again  */ CELL(RELEASING, SEND_ASKED | GRACE_RELEASE, 0, STANDBY), \
    /* elector done */ CELL(FINISHED, 0, 0, OF_ELECTOR), \
    /* elector lost */ CELL(FINISHED, 0, 0, AGAIN), \
    /* parent lost  */ CELL(RELEASING, SEND_ASKED | GRACE_RELEASE, 0, STANDBY), \
    /* pause        */ GO(WAITING, 0), \
    /* frozen       */ GO(WAITING, 0), \
    /* not frozen   */ GO(WAITING, 0), \
    /* resume       */ GO(WAITING, 0))

/* "cmd exited" cannot come before "exec ok": a child that exits has closed its end of the exec pipe, and the keeper reads that first. The
 * line is still the same as in RUNNING. */
#define STARTING_ROW ROW( \
    /* start        */ GO(STARTING, REFUSE), \
    /* exec ok      */ GO(RUNNING, SEND_STARTED), \
    /* exec late    */ CELL(KILLING, SWEEP, LATE, 0), \
    /* exec error   */ CELL(KILLING_LAST, SWEEP, FAILED, OF_ERROR), \
    /* cmd exited   */ CELL(DRAINING, SEND_EXITED | SIGNAL_REST | GRACE_STOP, ENDED, OF_CMD), \
    /* tree gone    */ CELL(RELEASING, SEND_STOPPED | GRACE_RELEASE, ENDED, OF_CMD), \
    /* ... once     */ CELL(RELEASING, SEND_STOPPED | GRACE_RELEASE, ENDED, OF_CMD), \
    /* cleanup due  */ CELL(CLEANING_LAST, CLEAN_UP, ENDED, OF_CMD), \
    /* request      */ CELL(LOSING, SIGNAL_CMD | GRACE_DRAIN, STOPPED, 0), \
    /* loss         */ CELL(LOSING, SIGNAL_CMD | GRACE_STOP, STOPPED, 0), \
    /* must kill    */ CELL(KILLING, SWEEP, KILLED, 0), \
    /* term over    */ CELL(LOSING, SIGNAL_CMD | GRACE_STOP, OVERDUE, 0), \
    /* grace over   */ GO(STARTING, 0), \
    /* kill at      */ CELL(KILLING, SWEEP, OVERDUE, 0), \
    /* asked        */ CELL(DRAINING, SIGNAL_CMD | GRACE_DRAIN | SEND_ASKED, STOPPED, OF_CMD), \
    /* asked again  */ CELL(KILLING_LAST, SWEEP | SEND_ASKED, KILLED, OF_CMD), \
    /* elector done */ CELL(DRAINING, SIGNAL_CMD | GRACE_STOP, STOPPED, OF_ELECTOR), \
    /* elector lost */ CELL(DRAINING, SIGNAL_CMD | GRACE_STOP, STOPPED, AGAIN), \
    /* parent lost  */ CELL(KILLING_LAST, SWEEP, KILLED, OF_CMD), \
    /* pause        */ CELL(LOSING, SIGNAL_CMD | GRACE_STOP, STOPPED, 0), \
    /* frozen       */ GO(STARTING, 0), \
    /* not frozen   */ GO(STARTING, 0), \
    /* resume       */ GO(STARTING, 0))

#define RUNNING_ROW ROW( \
    /* start        */ GO(RUNNING, REFUSE), \
    /* exec ok      */ GO(RUNNING, 0), \
    /* exec late    */ GO(RUNNING, 0), \
    /* exec error   */ GO(RUNNING, 0), \
    /* cmd exited   */ CELL(DRAINING, SEND_EXITED | SIGNAL_REST | GRACE_STOP, ENDED, OF_CMD), \
    /* tree gone    */ CELL(RELEASING, SEND_STOPPED | GRACE_RELEASE, ENDED, OF_CMD), \
    /* ... once     */ CELL(RELEASING, SEND_STOPPED | GRACE_RELEASE, ENDED, OF_CMD), \
    /* cleanup due  */ CELL(CLEANING_LAST, CLEAN_UP, ENDED, OF_CMD), \
    /* request      */ CELL(LOSING, SIGNAL_CMD | GRACE_DRAIN, STOPPED, 0), \
    /* loss         */ CELL(LOSING, SIGNAL_CMD | GRACE_STOP, STOPPED, 0), \
    /* must kill    */ CELL(KILLING, SWEEP, KILLED, 0), \
    /* term over    */ CELL(LOSING, SIGNAL_CMD | GRACE_STOP, OVERDUE, 0), \
    /* grace over   */ GO(RUNNING, 0), \
    /* kill at      */ CELL(KILLING, SWEEP, OVERDUE, 0), \
    /* asked        */ CELL(DRAINING, SIGNAL_CMD | GRACE_DRAIN | SEND_ASKED, STOPPED, OF_CMD), \
    /* asked again  */ CELL(KILLING_LAST, SWEEP | SEND_ASKED, KILLED, OF_CMD), \
    /* elector done */ CELL(DRAINING, SIGNAL_CMD | GRACE_STOP, STOPPED, OF_ELECTOR), \
    /* elector lost */ CELL(DRAINING, SIGNAL_CMD | GRACE_STOP, STOPPED, AGAIN), \
    /* parent lost  */ CELL(KILLING_LAST, SWEEP, KILLED, OF_CMD), \
    /* pause        */ GO(PAUSED, FREEZE), \
    /* frozen       */ GO(RUNNING, 0), \
    /* not frozen   */ GO(RUNNING, 0), \
    /* resume       */ GO(RUNNING, 0))

/* Frozen work cannot act on a stop signal, so every end of a pause but RESUME is a SIGKILL. Its lease may have expired, so kill_at no longer
 * counts: frozen work does no harm. */
#define PAUSED_ROW ROW( \
    /* start        */ GO(PAUSED, REFUSE), \
    /* exec ok      */ GO(PAUSED, 0), \
    /* exec late    */ GO(PAUSED, 0), \
    /* exec error   */ GO(PAUSED, 0), \
    /* cmd exited   */ CELL(KILLING_LAST, SEND_EXITED | SWEEP, ENDED, OF_CMD), \
    /* tree gone    */ CELL(RELEASING, SEND_STOPPED | GRACE_RELEASE, ENDED, OF_CMD), \
    /* ... once     */ CELL(RELEASING, SEND_STOPPED | GRACE_RELEASE, ENDED, OF_CMD), \
    /* cleanup due  */ CELL(CLEANING_LAST, CLEAN_UP, ENDED, OF_CMD), \
    /* request      */ CELL(KILLING, SWEEP, KILLED, 0), \
    /* loss         */ CELL(KILLING, SWEEP, KILLED, 0), \
    /* must kill    */ CELL(KILLING, SWEEP, KILLED, 0), \
    /* term over    */ GO(PAUSED, 0), \
    /* grace over   */ CELL(KILLING, SWEEP, KILLED, 0), \
    /* kill at      */ CELL(KILLING, SWEEP, OVERDUE, 0), \
    /* asked        */ CELL(KILLING_LAST, SWEEP | SEND_ASKED, KILLED, OF_CMD), \
    /* asked again  */ CELL(KILLING_LAST, SWEEP | SEND_ASKED, KILLED, OF_CMD), \
    /* elector done */ CELL(KILLING_LAST, SWEEP, KILLED, OF_ELECTOR), \
    /* elector lost */ CELL(KILLING_LAST, SWEEP, KILLED, AGAIN), \
    /* parent lost  */ CELL(KILLING_LAST, SWEEP, KILLED, OF_CMD), \
    /* pause        */ GO(PAUSED, SEND_PAUSED), \
    /* frozen       */ GO(PAUSED, SEND_PAUSED | GRACE_PAUSE), \
    /* not frozen   */ CELL(LOSING, SIGNAL_CMD | GRACE_STOP, STOPPED, 0), \
    /* resume       */ GO(RUNNING, THAW))

#define LOSING_ROW ROW( \
    /* start        */ GO(LOSING, REFUSE), \
    /* exec ok      */ GO(LOSING, 0), \
    /* exec late    */ GO(LOSING, 0), \
    /* exec error   */ CELL(KILLING_LAST, SWEEP, FAILED, OF_ERROR), \
    /* cmd exited   */ GO(LOSING, SIGNAL_REST), \
    /* tree gone    */ GO(WAITING, SEND_STOPPED), \
    /* ... once     */ CELL(RELEASING, SEND_STOPPED | GRACE_RELEASE, 0, ONCE), \
    /* cleanup due  */ GO(CLEANING, CLEAN_UP), \
    /* request      */ GO(LOSING, 0), \
    /* loss         */ GO(LOSING, GRACE_STOP), \
    /* must kill    */ CELL(KILLING, SWEEP, KILLED, 0), \
    /* term over    */ GO(LOSING, GRACE_STOP), \
    /* grace over   */ CELL(KILLING, SWEEP, KILLED, 0), \
    /* kill at      */ CELL(KILLING, SWEEP, KILLED, 0), \
    /* asked        */ CELL(DRAINING, SEND_ASKED, 0, OF_CMD), \
    /* asked again  */ CELL(KILLING_LAST, SWEEP | SEND_ASKED, KILLED, OF_CMD), \
    /* elector done */ CELL(DRAINING, GRACE_STOP, 0, OF_ELECTOR), \
    /* elector lost */ CELL(DRAINING, GRACE_STOP, 0, AGAIN), \
    /* parent lost  */ CELL(KILLING_LAST, SWEEP, KILLED, OF_CMD), \
    /* pause        */ GO(LOSING, GRACE_STOP), \
    /* frozen       */ GO(LOSING, 0), \
    /* not frozen   */ GO(LOSING, 0), \
    /* resume       */ GO(LOSING, 0))

#define KILLING_ROW ROW( \
    /* start        */ GO(KILLING, REFUSE), \
    /* exec ok      */ GO(KILLING, 0), \
    /* exec late    */ GO(KILLING, 0), \
    /* exec error   */ GO(KILLING, 0), \
    /* cmd exited   */ GO(KILLING, 0), \
    /* tree gone    */ GO(WAITING, SEND_STOPPED), \
    /* ... once     */ CELL(RELEASING, SEND_STOPPED | GRACE_RELEASE, 0, ONCE), \
    /* cleanup due  */ GO(CLEANING, CLEAN_UP), \
    /* request      */ GO(KILLING, 0), \
    /* loss         */ GO(KILLING, 0), \
    /* must kill    */ GO(KILLING, 0), \
    /* term over    */ GO(KILLING, 0), \
    /* grace over   */ GO(KILLING, 0), \
    /* kill at      */ GO(KILLING, 0), \
    /* asked        */ CELL(KILLING_LAST, SEND_ASKED, 0, OF_CMD), \
    /* asked again  */ CELL(KILLING_LAST, SEND_ASKED, 0, OF_CMD), \
    /* elector done */ CELL(KILLING_LAST, 0, 0, OF_ELECTOR), \
    /* elector lost */ CELL(KILLING_LAST, 0, 0, AGAIN), \
    /* parent lost  */ CELL(KILLING_LAST, 0, 0, OF_CMD), \
    /* pause        */ GO(KILLING, 0), \
    /* frozen       */ GO(KILLING, 0), \
    /* not frozen   */ GO(KILLING, 0), \
    /* resume       */ GO(KILLING, 0))

#define DRAINING_ROW ROW( \
    /* start        */ GO(DRAINING, REFUSE), \
    /* exec ok      */ GO(DRAINING, 0), \
    /* exec late    */ GO(DRAINING, 0), \
    /* exec error   */ CELL(KILLING_LAST, SWEEP, FAILED, OF_ERROR), \
    /* cmd exited   */ GO(DRAINING, SIGNAL_REST), \
    /* tree gone    */ GO(RELEASING, SEND_STOPPED | GRACE_RELEASE), \
    /* ... once     */ GO(RELEASING, SEND_STOPPED | GRACE_RELEASE), \
    /* cleanup due  */ GO(CLEANING_LAST, CLEAN_UP), \
    /* request      */ GO(DRAINING, 0), \
    /* loss         */ GO(DRAINING, GRACE_STOP), \
    /* must kill    */ CELL(KILLING_LAST, SWEEP, KILLED, 0), \
    /* term over    */ GO(DRAINING, GRACE_STOP), \
    /* grace over   */ CELL(KILLING_LAST, SWEEP, KILLED, 0), \
    /* kill at      */ CELL(KILLING_LAST, SWEEP, KILLED, 0), \
    /* asked        */ CELL(DRAINING, SEND_ASKED, 0, OF_CMD), \
    /* asked again  */ CELL(KILLING_LAST, SWEEP, KILLED, OF_CMD), \
    /* elector done */ CELL(DRAINING, GRACE_STOP, 0, OF_ELECTOR), \
    /* elector lost */ CELL(DRAINING, GRACE_STOP, 0, AGAIN), \
    /* parent lost  */ CELL(KILLING_LAST, SWEEP, KILLED, OF_CMD), \
    /* pause        */ GO(DRAINING, GRACE_STOP), \
    /* frozen       */ GO(DRAINING, 0), \
    /* not frozen   */ GO(DRAINING, 0), \
    /* resume       */ GO(DRAINING, 0))

#define KILLING_LAST_ROW ROW( \
    /* start        */ GO(KILLING_LAST, REFUSE), \
    /* exec ok      */ GO(KILLING_LAST, 0), \
    /* exec late    */ GO(KILLING_LAST, 0), \
    /* exec error   */ GO(KILLING_LAST, 0), \
    /* cmd exited   */ GO(KILLING_LAST, 0), \
    /* tree gone    */ GO(RELEASING, SEND_STOPPED | GRACE_RELEASE), \
    /* ... once     */ GO(RELEASING, SEND_STOPPED | GRACE_RELEASE), \
    /* cleanup due  */ GO(CLEANING_LAST, CLEAN_UP), \
    /* request      */ GO(KILLING_LAST, 0), \
    /* loss         */ GO(KILLING_LAST, 0), \
    /* must kill    */ GO(KILLING_LAST, 0), \
    /* term over    */ GO(KILLING_LAST, 0), \
    /* grace over   */ GO(KILLING_LAST, 0), \
    /* kill at      */ GO(KILLING_LAST, 0), \
    /* asked        */ CELL(KILLING_LAST, SEND_ASKED, 0, OF_CMD), \
    /* asked again  */ CELL(KILLING_LAST, 0, 0, OF_CMD), \
    /* elector done */ CELL(KILLING_LAST, 0, 0, OF_ELECTOR), \
    /* elector lost */ CELL(KILLING_LAST, 0, 0, AGAIN), \
    /* parent lost  */ GO(KILLING_LAST, 0), \
    /* pause        */ GO(KILLING_LAST, 0), \
    /* frozen       */ GO(KILLING_LAST, 0), \
    /* not frozen   */ GO(KILLING_LAST, 0), \
    /* resume       */ GO(KILLING_LAST, 0))

/* Nothing but its time limit ends a clean-up: neither the loss of the lease nor a signal, since the next worker may need a clean machine. */
#define CLEANING_ROW ROW( \
    /* start        */ GO(CLEANING, REFUSE), \
    /* exec ok      */ GO(CLEANING, 0), \
    /* exec late    */ GO(CLEANING, 0), \
    /* exec error   */ GO(CLEANING, 0), \
    /* cmd exited   */ GO(CLEANING, 0), \
    /* tree gone    */ GO(WAITING, SEND_STOPPED), \
    /* ... once     */ CELL(RELEASING, SEND_STOPPED | GRACE_RELEASE, 0, ONCE), \
    /* cleanup due  */ GO(CLEANING, 0), \
    /* request      */ GO(CLEANING, 0), \
    /* loss         */ GO(CLEANING, 0), \
    /* must kill    */ GO(CLEANING, 0), \
    /* term over    */ GO(CLEANING, 0), \
    /* grace over   */ GO(KILLING, SWEEP), \
    /* kill at      */ GO(CLEANING, 0), \
    /* asked        */ CELL(CLEANING_LAST, SEND_ASKED, 0, OF_CMD), \
    /* asked again  */ CELL(CLEANING_LAST, SEND_ASKED, 0, OF_CMD), \
    /* elector done */ CELL(CLEANING_LAST, 0, 0, OF_ELECTOR), \
    /* elector lost */ CELL(CLEANING_LAST, 0, 0, AGAIN), \
    /* parent lost  */ CELL(CLEANING_LAST, 0, 0, OF_CMD), \
    /* pause        */ GO(CLEANING, 0), \
    /* frozen       */ GO(CLEANING, 0), \
    /* not frozen   */ GO(CLEANING, 0), \
    /* resume       */ GO(CLEANING, 0))

#define CLEANING_LAST_ROW ROW( \
    /* start        */ GO(CLEANING_LAST, REFUSE), \
    /* exec ok      */ GO(CLEANING_LAST, 0), \
    /* exec late    */ GO(CLEANING_LAST, 0), \
    /* exec error   */ GO(CLEANING_LAST, 0), \
    /* cmd exited   */ GO(CLEANING_LAST, 0), \
    /* tree gone    */ GO(RELEASING, SEND_STOPPED | GRACE_RELEASE), \
    /* ... once     */ GO(RELEASING, SEND_STOPPED | GRACE_RELEASE), \
    /* cleanup due  */ GO(CLEANING_LAST, 0), \
    /* request      */ GO(CLEANING_LAST, 0), \
    /* loss         */ GO(CLEANING_LAST, 0), \
    /* must kill    */ GO(CLEANING_LAST, 0), \
    /* term over    */ GO(CLEANING_LAST, 0), \
    /* grace over   */ GO(KILLING_LAST, SWEEP), \
    /* kill at      */ GO(CLEANING_LAST, 0), \
    /* asked        */ CELL(CLEANING_LAST, SEND_ASKED, 0, OF_CMD), \
    /* asked again  */ CELL(CLEANING_LAST, 0, 0, OF_CMD), \
    /* elector done */ CELL(CLEANING_LAST, 0, 0, OF_ELECTOR), \
    /* elector lost */ CELL(CLEANING_LAST, 0, 0, AGAIN), \
    /* parent lost  */ GO(CLEANING_LAST, 0), \
    /* pause        */ GO(CLEANING_LAST, 0), \
    /* frozen       */ GO(CLEANING_LAST, 0), \
    /* not frozen   */ GO(CLEANING_LAST, 0), \
    /* resume       */ GO(CLEANING_LAST, 0))

#define RELEASING_ROW ROW( \
    /* start        */ GO(RELEASING, REFUSE), \
    /* exec ok      */ GO(RELEASING, 0), \
    /* exec late    */ GO(RELEASING, 0), \
    /* exec error   */ GO(RELEASING, 0), \
    /* cmd exited   */ GO(RELEASING, 0), \
    /* tree gone    */ GO(RELEASING, 0), \
    /* ... once     */ GO(RELEASING, 0), \
    /* cleanup due  */ GO(RELEASING, 0), \
    /* request      */ GO(RELEASING, 0), \
    /* loss         */ GO(RELEASING, 0), \
    /* must kill    */ GO(RELEASING, 0), \
    /* term over    */ GO(RELEASING, 0), \
    /* grace over   */ GO(FINISHED, 0), \
    /* kill at      */ GO(RELEASING, 0), \
    /* asked        */ CELL(RELEASING, 0, 0, OF_CMD), \
    /* asked again  */ CELL(FINISHED, 0, 0, OF_CMD), \
    /* elector done */ CELL(FINISHED, 0, 0, OF_ELECTOR), \
    /* elector lost */ CELL(FINISHED, 0, 0, AGAIN), \
    /* parent lost  */ GO(RELEASING, 0), \
    /* pause        */ GO(RELEASING, 0), \
    /* frozen       */ GO(RELEASING, 0), \
    /* not frozen   */ GO(RELEASING, 0), \
    /* resume       */ GO(RELEASING, 0))

#define FINISHED_ROW ROW( \
    /* start        */ GO(FINISHED, REFUSE), \
    /* exec ok      */ GO(FINISHED, 0), \
    /* exec late    */ GO(FINISHED, 0), \
    /* exec error   */ GO(FINISHED, 0), \
    /* cmd exited   */ GO(FINISHED, 0), \
    /* tree gone    */ GO(FINISHED, 0), \
    /* ... once     */ GO(FINISHED, 0), \
    /* cleanup due  */ GO(FINISHED, 0), \
    /* request      */ GO(FINISHED, 0), \
    /* loss         */ GO(FINISHED, 0), \
    /* must kill    */ GO(FINISHED, 0), \
    /* term over    */ GO(FINISHED, 0), \
    /* grace over   */ GO(FINISHED, 0), \
    /* kill at      */ GO(FINISHED, 0), \
    /* asked        */ GO(FINISHED, 0), \
    /* asked again  */ GO(FINISHED, 0), \
    /* elector done */ GO(FINISHED, 0), \
    /* elector lost */ GO(FINISHED, 0), \
    /* parent lost  */ GO(FINISHED, 0), \
    /* pause        */ GO(FINISHED, 0), \
    /* frozen       */ GO(FINISHED, 0), \
    /* not frozen   */ GO(FINISHED, 0), \
    /* resume       */ GO(FINISHED, 0))
/* clang-format on */

static const struct keeper_cell cells[KEEPER_STATES][KEEPER_EVENTS] =
    TABLE(WAITING_ROW, STARTING_ROW, RUNNING_ROW, PAUSED_ROW, LOSING_ROW, KILLING_ROW, DRAINING_ROW, KILLING_LAST_ROW, CLEANING_ROW,
          CLEANING_LAST_ROW, RELEASING_ROW, FINISHED_ROW);

/* If a state or an event is added to its enum, but not to the table, this does not compile. */
_Static_assert(KEEPER_STATES == 12, "a state without a row in TABLE");
_Static_assert(KEEPER_EVENTS == 23, "an event without a column in ROW");

const struct keeper_cell *keeper_cell(enum keeper_state state, enum keeper_event event)
{
    BUG_UNLESS(state < KEEPER_STATES && event < KEEPER_EVENTS);
    return &cells[state][event];
}

enum supervisor_outcome keeper_states_outcome(enum supervisor_outcome known, enum supervisor_outcome next)
{
    if (known == SUPERVISOR_OUTCOME_NONE || (known == SUPERVISOR_STOPPED && next == SUPERVISOR_KILLED))
        return next;
    return known;
}

enum keeper_ending keeper_ending(enum keeper_ending known, enum keeper_ending next)
{
    if (next == KEEPER_ENDING_NONE)
        return known;
    return known == KEEPER_ENDING_NONE || known == KEEPER_ENDING_AGAIN ? next : known;
}

bool keeper_states_has_work(enum keeper_state state)
{
    return keeper_states_has_deadline(state) || state == KEEPER_PAUSED || keeper_states_is_killing(state) ||
           keeper_states_is_cleaning(state);
}

bool keeper_states_has_deadline(enum keeper_state state)
{
    return state == KEEPER_STARTING || state == KEEPER_RUNNING || state == KEEPER_LOSING || state == KEEPER_DRAINING;
}

bool keeper_states_is_cleaning(enum keeper_state state)
{
    return state == KEEPER_CLEANING || state == KEEPER_CLEANING_LAST;
}

bool keeper_states_is_killing(enum keeper_state state)
{
    return state == KEEPER_KILLING || state == KEEPER_KILLING_LAST;
}

bool keeper_states_is_last(enum keeper_state state)
{
    return state == KEEPER_DRAINING || state == KEEPER_KILLING_LAST || state == KEEPER_CLEANING_LAST || state == KEEPER_RELEASING ||
           state == KEEPER_FINISHED;
}
