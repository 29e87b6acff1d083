/* The keeper's decisions, as rules by event. In a state that no rule of an event names, the event is ignored. test_keeper_states.c lists
 * all pairs of state and event, so it fails if a rule is missing. */
#include "supervisor/keeper_states.h"

#include <stddef.h>

#include "base/bug.h"

/* Sets of states. */
enum {
    WAITING = 1 << KEEPER_WAITING,
    STARTING = 1 << KEEPER_STARTING,
    RUNNING = 1 << KEEPER_RUNNING,
    PAUSED = 1 << KEEPER_PAUSED,
    LOSING = 1 << KEEPER_LOSING,
    KILLING = 1 << KEEPER_KILLING,
    DRAINING = 1 << KEEPER_DRAINING,
    KILLING_LAST = 1 << KEEPER_KILLING_LAST,
    CLEANING = 1 << KEEPER_CLEANING,
    CLEANING_LAST = 1 << KEEPER_CLEANING_LAST,
    RELEASING = 1 << KEEPER_RELEASING,

    WORKING = STARTING | RUNNING,
    ENDING_TERM = LOSING | KILLING | CLEANING,
    ENDING_RUN = DRAINING | KILLING_LAST | CLEANING_LAST,
};

/* Short names of orders, outcomes and endings. */
enum {
    FORK = KEEPER_FORK,
    SIGNAL_CMD = KEEPER_SIGNAL_CMD,
    SIGNAL_REST = KEEPER_SIGNAL_REST,
    SWEEP = KEEPER_SWEEP,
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

constexpr enum supervisor_outcome ENDED = SUPERVISOR_ENDED;
constexpr enum supervisor_outcome STOPPED = SUPERVISOR_STOPPED;
constexpr enum supervisor_outcome KILLED = SUPERVISOR_KILLED;
constexpr enum supervisor_outcome OVERDUE = SUPERVISOR_OVERDUE;
constexpr enum supervisor_outcome LATE = SUPERVISOR_NOT_STARTED_LATE;
constexpr enum supervisor_outcome CLEANED = SUPERVISOR_NOT_STARTED_CLEANED;
constexpr enum supervisor_outcome FAILED = SUPERVISOR_NOT_STARTED_ERROR;

constexpr enum keeper_ending STANDBY = KEEPER_ENDING_STANDBY;
constexpr enum keeper_ending OF_CMD = KEEPER_ENDING_CMD;
constexpr enum keeper_ending OF_ERROR = KEEPER_ENDING_ERROR;
constexpr enum keeper_ending ONCE = KEEPER_ENDING_ONCE;
constexpr enum keeper_ending OF_ELECTOR = KEEPER_ENDING_ELECTOR;
constexpr enum keeper_ending AGAIN = KEEPER_ENDING_AGAIN;

/* As the next state of a rule: the state does not change. */
constexpr enum keeper_state KEEPER_SAME = KEEPER_STATES;

struct rule {
    enum keeper_event event;
    int states;
    struct keeper_cell cell;
};

/* clang-format off */
#define ON(event, states, next, orders, outcome, ending) { KEEPER_##event, (states), { (orders), KEEPER_##next, (outcome), (ending) } }

static const struct rule rules[] = {
    /* event           in these states                       next state     orders                                  outcome  ending */

    /* Only one worker runs at a time. */
    ON(START,          WAITING,                              STARTING,      FORK,                                   0,       0),
    ON(START,          ~WAITING,                             SAME,          REFUSE,                                 0,       0),

    ON(EXEC_OK,        STARTING,                             RUNNING,       SEND_STARTED,                           0,       0),
    ON(EXEC_LATE,      STARTING,                             KILLING,       SWEEP,                                  LATE,    0),
    ON(EXEC_ERROR,     STARTING | LOSING | DRAINING,         KILLING_LAST,  SWEEP,                                  FAILED,  OF_ERROR),

    /* Work that ends by itself ends the run. */
    ON(CMD_EXITED,     WORKING,                              DRAINING,      SEND_EXITED | SIGNAL_REST,              ENDED,   OF_CMD),
    ON(CMD_EXITED,     PAUSED,                               KILLING_LAST,  SEND_EXITED | SWEEP,                    ENDED,   OF_CMD),
    ON(CMD_EXITED,     LOSING | DRAINING,                    SAME,          SIGNAL_REST,                            0,       0),

    ON(TREE_GONE,      WORKING | PAUSED,                     RELEASING,     SEND_STOPPED | GRACE_RELEASE,           ENDED,   OF_CMD),
    ON(TREE_GONE,      ENDING_TERM,                          WAITING,       SEND_STOPPED,                           0,       0),
    ON(TREE_GONE,      ENDING_RUN,                           RELEASING,     SEND_STOPPED | GRACE_RELEASE,           0,       0),

    ON(TREE_GONE_ONCE, WORKING | PAUSED,                     RELEASING,     SEND_STOPPED | GRACE_RELEASE,           ENDED,   OF_CMD),
    ON(TREE_GONE_ONCE, ENDING_TERM,                          RELEASING,     SEND_STOPPED | GRACE_RELEASE,           0,       ONCE),
    ON(TREE_GONE_ONCE, ENDING_RUN,                           RELEASING,     SEND_STOPPED | GRACE_RELEASE,           0,       0),

    ON(CLEANUP_DUE,    WAITING,                              CLEANING,      CLEAN_UP,                               CLEANED, 0),
    ON(CLEANUP_DUE,    WORKING | PAUSED,                     CLEANING_LAST, CLEAN_UP,                               ENDED,   OF_CMD),
    ON(CLEANUP_DUE,    LOSING | KILLING,                     CLEANING,      CLEAN_UP,                               0,       0),
    ON(CLEANUP_DUE,    DRAINING | KILLING_LAST,              CLEANING_LAST, CLEAN_UP,                               0,       0),

    /* Frozen work cannot act on a stop signal, so here and below it is killed instead. */
    ON(REQUEST,        WORKING,                              LOSING,        SIGNAL_CMD,                             STOPPED, 0),
    ON(REQUEST,        PAUSED,                               KILLING,       SWEEP,                                  KILLED,  0),

    ON(LOSS,           WORKING,                              LOSING,        SIGNAL_CMD,                             STOPPED, 0),
    ON(LOSS,           PAUSED,                               KILLING,       SWEEP,                                  KILLED,  0),

    ON(MUST_KILL,      WORKING | PAUSED | LOSING,            KILLING,       SWEEP,                                  KILLED,  0),
    ON(MUST_KILL,      DRAINING,                             KILLING_LAST,  SWEEP,                                  KILLED,  0),

    ON(TERM_OVER,      WORKING,                              LOSING,        SIGNAL_CMD,                             OVERDUE, 0),

    /* Only this event cuts a cleanup short. A lost lease or a signal does not, since the next worker may need a clean machine. */
    ON(GRACE_OVER,     PAUSED | LOSING,                      KILLING,       SWEEP,                                  KILLED,  0),
    ON(GRACE_OVER,     DRAINING,                             KILLING_LAST,  SWEEP,                                  KILLED,  0),
    ON(GRACE_OVER,     CLEANING,                             KILLING,       SWEEP,                                  0,       0),
    ON(GRACE_OVER,     CLEANING_LAST,                        KILLING_LAST,  SWEEP,                                  0,       0),
    ON(GRACE_OVER,     RELEASING,                            FINISHED,      0,                                      0,       0),

    /* Frozen work does no harm, so its kill_at does not count. It gets this event only if one of its processes runs nevertheless. */
    ON(KILL_AT,        WORKING | PAUSED,                     KILLING,       SWEEP,                                  OVERDUE, 0),
    ON(KILL_AT,        LOSING,                               KILLING,       SWEEP,                                  KILLED,  0),
    ON(KILL_AT,        DRAINING,                             KILLING_LAST,  SWEEP,                                  KILLED,  0),

    ON(ASKED,          WAITING,                              RELEASING,     SEND_ASKED | GRACE_RELEASE,             0,       STANDBY),
    ON(ASKED,          WORKING,                              DRAINING,      SEND_ASKED | SIGNAL_CMD,                STOPPED, OF_CMD),
    ON(ASKED,          PAUSED,                               KILLING_LAST,  SEND_ASKED | SWEEP,                     KILLED,  OF_CMD),
    ON(ASKED,          LOSING,                               DRAINING,      SEND_ASKED,                             0,       OF_CMD),
    ON(ASKED,          KILLING,                              KILLING_LAST,  SEND_ASKED,                             0,       OF_CMD),
    ON(ASKED,          CLEANING,                             CLEANING_LAST, SEND_ASKED,                             0,       OF_CMD),
    ON(ASKED,          ENDING_RUN,                           SAME,          SEND_ASKED,                             0,       OF_CMD),
    ON(ASKED,          RELEASING,                            SAME,          0,                                      0,       OF_CMD),

    ON(ASKED_AGAIN,    WAITING,                              RELEASING,     SEND_ASKED | GRACE_RELEASE,             0,       STANDBY),
    ON(ASKED_AGAIN,    WORKING | PAUSED | LOSING,            KILLING_LAST,  SEND_ASKED | SWEEP,                     KILLED,  OF_CMD),
    ON(ASKED_AGAIN,    KILLING,                              KILLING_LAST,  SEND_ASKED,                             0,       OF_CMD),
    ON(ASKED_AGAIN,    CLEANING,                             CLEANING_LAST, SEND_ASKED,                             0,       OF_CMD),
    ON(ASKED_AGAIN,    DRAINING,                             KILLING_LAST,  SWEEP,                                  KILLED,  OF_CMD),
    ON(ASKED_AGAIN,    KILLING_LAST | CLEANING_LAST,         SAME,          0,                                      0,       OF_CMD),
    ON(ASKED_AGAIN,    RELEASING,                            FINISHED,      0,                                      0,       OF_CMD),

    ON(ELECTOR_DONE,   WAITING | RELEASING,                  FINISHED,      0,                                      0,       OF_ELECTOR),
    ON(ELECTOR_DONE,   WORKING,                              DRAINING,      SIGNAL_CMD,                             STOPPED, OF_ELECTOR),
    ON(ELECTOR_DONE,   PAUSED,                               KILLING_LAST,  SWEEP,                                  KILLED,  OF_ELECTOR),
    ON(ELECTOR_DONE,   LOSING | DRAINING,                    DRAINING,      0,                                      0,       OF_ELECTOR),
    ON(ELECTOR_DONE,   KILLING | KILLING_LAST,               KILLING_LAST,  0,                                      0,       OF_ELECTOR),
    ON(ELECTOR_DONE,   CLEANING | CLEANING_LAST,             CLEANING_LAST, 0,                                      0,       OF_ELECTOR),

    ON(ELECTOR_LOST,   WAITING | RELEASING,                  FINISHED,      0,                                      0,       AGAIN),
    ON(ELECTOR_LOST,   WORKING,                              DRAINING,      SIGNAL_CMD,                             STOPPED, AGAIN),
    ON(ELECTOR_LOST,   PAUSED,                               KILLING_LAST,  SWEEP,                                  KILLED,  AGAIN),
    ON(ELECTOR_LOST,   LOSING | DRAINING,                    DRAINING,      0,                                      0,       AGAIN),
    ON(ELECTOR_LOST,   KILLING | KILLING_LAST,               KILLING_LAST,  0,                                      0,       AGAIN),
    ON(ELECTOR_LOST,   CLEANING | CLEANING_LAST,             CLEANING_LAST, 0,                                      0,       AGAIN),

    ON(PARENT_LOST,    WAITING,                              RELEASING,     SEND_ASKED | GRACE_RELEASE,             0,       STANDBY),
    ON(PARENT_LOST,    WORKING | PAUSED | LOSING | DRAINING, KILLING_LAST,  SWEEP,                                  KILLED,  OF_CMD),
    ON(PARENT_LOST,    KILLING,                              KILLING_LAST,  0,                                      0,       OF_CMD),
    ON(PARENT_LOST,    CLEANING,                             CLEANING_LAST, 0,                                      0,       OF_CMD),

    ON(PAUSE,          STARTING,                             LOSING,        SIGNAL_CMD,                             STOPPED, 0),
    ON(PAUSE,          RUNNING,                              PAUSED,        FREEZE,                                 0,       0),
    ON(PAUSE,          PAUSED,                               SAME,          SEND_PAUSED,                            0,       0),

    ON(FROZEN,         PAUSED,                               SAME,          SEND_PAUSED | GRACE_PAUSE,              0,       0),
    ON(NOT_FROZEN,     PAUSED,                               LOSING,        SIGNAL_CMD,                             STOPPED, 0),
    ON(RESUME,         PAUSED,                               RUNNING,       THAW,                                   0,       0),
};
/* clang-format on */

/* Returns NULL if the event is ignored in this state. */
static const struct rule *find_rule(enum keeper_state state, enum keeper_event event)
{
    const struct rule *found = NULL;

    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        if (rules[i].event != event || !(rules[i].states & (1 << state)))
            continue;
        BUG_UNLESS(!found); /* rules do not overlap, so their order does not matter */
        found = &rules[i];
    }
    return found;
}

struct keeper_cell keeper_cell(enum keeper_state state, enum keeper_event event)
{
    BUG_UNLESS(state < KEEPER_STATES && event < KEEPER_EVENTS);

    const struct rule *rule = find_rule(state, event);
    if (!rule)
        return (struct keeper_cell){ .next = state };

    struct keeper_cell cell = rule->cell;
    if (cell.next == KEEPER_SAME)
        cell.next = state;
    return cell;
}

static enum stop_cause cause_of(enum keeper_event event, enum supervisor_reason reason)
{
    bool has_failed = reason == SUPERVISOR_REASON_CHECK_FAILED || reason == SUPERVISOR_REASON_PROBE_FAILED;

    switch (event) {
    case KEEPER_ASKED:
        return STOP_BY_TERM;
    case KEEPER_REQUEST:
        return has_failed ? STOP_BY_FAILURE : STOP_BY_HANDOVER;
    case KEEPER_LOSS:
    case KEEPER_TERM_OVER:
    case KEEPER_PAUSE:
    case KEEPER_NOT_FROZEN:
        return STOP_BY_OUTAGE;
    case KEEPER_ELECTOR_DONE:
    case KEEPER_ELECTOR_LOST:
        return STOP_BY_ELECTOR_END;
    case KEEPER_CMD_EXITED:
        return STOP_BY_EXIT;
    default:
        return STOP_NO_CAUSE;
    }
}

enum stop_cause keeper_states_cause(enum keeper_state state, enum keeper_event event, enum supervisor_reason reason)
{
    bool was_stopped = event == KEEPER_CMD_EXITED && keeper_states_is_stopping(state);
    return keeper_states_is_stopping(keeper_cell(state, event).next) && !was_stopped ? cause_of(event, reason) : STOP_NO_CAUSE;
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
    return state == KEEPER_STARTING || state == KEEPER_RUNNING || keeper_states_is_stopping(state);
}

bool keeper_states_is_stopping(enum keeper_state state)
{
    return state == KEEPER_LOSING || state == KEEPER_DRAINING;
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
