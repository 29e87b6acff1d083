/* The decisions of the keeper as a table: for each state and event, the next state and the orders to carry out. Pure; the test checks every
 * cell. Not here: the system calls (keeper.c, keeper_orders.c), times (stop_times.h) and messages. */
#ifndef LEASEHOLD_SUPERVISOR_KEEPER_STATES_H
#define LEASEHOLD_SUPERVISOR_KEEPER_STATES_H

#include <stdint.h>

#include "supervisor/stop_times.h"

enum keeper_state : uint8_t {
    KEEPER_WAITING = 0,   /* no work; the elector campaigns */
    KEEPER_STARTING,      /* CMD's process exists, but its exec is not confirmed yet */
    KEEPER_RUNNING,       /* CMD runs */
    KEEPER_PAUSED,        /* the work is frozen, or is being frozen at this moment; the elector tries to renew the lease */
    KEEPER_LOSING,        /* work was asked to stop; a later term may start new work */
    KEEPER_KILLING,       /* work is sent SIGKILL until nothing is left; a later term may start new work */
    KEEPER_DRAINING,      /* work was asked to stop, or CMD has ended and its descendants were asked; then the run ends */
    KEEPER_KILLING_LAST,  /* work is sent SIGKILL until nothing is left; then the run ends */
    KEEPER_CLEANING,      /* the work is gone, and the command of --cleanup runs; a later term may start new work */
    KEEPER_CLEANING_LAST, /* the same; then the run ends */
    KEEPER_RELEASING,     /* no work; the elector releases the lease; then the run ends */
    KEEPER_FINISHED,      /* the keeper exits */
    KEEPER_STATES
};

enum keeper_event {
    KEEPER_START = 0,      /* a START that is neither stale nor late */
    KEEPER_EXEC_OK,        /* CMD's exec succeeded */
    KEEPER_EXEC_LATE,      /* CMD's process did not exec, because latest_start had passed */
    KEEPER_EXEC_ERROR,     /* the timer, the fork or the exec failed */
    KEEPER_CMD_EXITED,     /* CMD itself has ended and was reaped */
    KEEPER_TREE_GONE,      /* no process of the work is left */
    KEEPER_TREE_GONE_ONCE, /* the same, after a loss with --once */
    KEEPER_CLEANUP_DUE,    /* no process of the work is left, and the command of --cleanup has to run */
    KEEPER_REQUEST,        /* the elector asks to stop the work, and keeps the lease meanwhile */
    KEEPER_LOSS,           /* the elector cannot keep the lease */
    KEEPER_MUST_KILL,      /* another leader may already work: kill at once */
    KEEPER_TERM_OVER,      /* stop_at has come, and the elector has not sent a STOP */
    KEEPER_GRACE_OVER,     /* the time to stop the work, or to release the lease, is over */
    KEEPER_KILL_AT,        /* kill_at is near */
    KEEPER_ASKED,          /* the user's first TERM or INT */
    KEEPER_ASKED_AGAIN,    /* the user's second one */
    KEEPER_ELECTOR_DONE,   /* the elector's function has returned */
    KEEPER_ELECTOR_LOST,   /* the elector died */
    KEEPER_PARENT_LOST,    /* the reaper died */
    KEEPER_PAUSE,          /* the lease was not renewed in time, with --on-outage=pause */
    KEEPER_FROZEN,         /* the whole work is frozen */
    KEEPER_NOT_FROZEN,     /* it cannot be frozen */
    KEEPER_RESUME,         /* the lease is renewed, and the kernel's timer is armed again */
    KEEPER_EVENTS
};

enum keeper_order {
    KEEPER_FORK = 1 << 0,          /* arm the kernel timer, start CMD */
    KEEPER_SIGNAL_CMD = 1 << 1,    /* run the preStop hook, and then send the stop signal to CMD or its process group */
    KEEPER_SIGNAL_REST = 1 << 2,   /* ask the descendants that are left to stop, see leftovers.h */
    KEEPER_SWEEP = 1 << 3,         /* send SIGKILL to the whole tree, repeatedly until it is gone */
    KEEPER_GRACE_RELEASE = 1 << 4, /* the elector has release_timeout to release the lease */
    KEEPER_REFUSE = 1 << 5,        /* answer START with NOT_STARTED_STALE */
    KEEPER_SEND_STARTED = 1 << 6,
    KEEPER_SEND_EXITED = 1 << 7,
    KEEPER_SEND_STOPPED = 1 << 8, /* send WORK_STOPPED with the outcome */
    KEEPER_SEND_ASKED = 1 << 9,
    KEEPER_FREEZE = 1 << 10,      /* freeze the work; FROZEN or NOT_FROZEN follows at once */
    KEEPER_THAW = 1 << 11,        /* let the frozen work continue */
    KEEPER_SEND_PAUSED = 1 << 12, /* send WORK_PAUSED */
    KEEPER_GRACE_PAUSE = 1 << 13, /* the grace period is pause_limit */
    KEEPER_CLEAN_UP = 1 << 14,    /* start the command of --cleanup; the grace period is cleanup_timeout */
};

/* Why the run ends; determines the exit code of `run`. */
enum keeper_ending : uint8_t {
    KEEPER_ENDING_NONE = 0,
    KEEPER_ENDING_STANDBY, /* asked to stop while no work was running: SUPERVISOR_EXIT_STANDBY */
    KEEPER_ENDING_CMD,     /* exit code of CMD */
    KEEPER_ENDING_ERROR,   /* CMD could not be started */
    KEEPER_ENDING_ONCE,    /* leadership was lost, with --once */
    KEEPER_ENDING_ELECTOR, /* the elector's function returned without being asked: its status */
    KEEPER_ENDING_AGAIN,   /* the elector died: the run does not end, the reaper restarts keeper and elector */
};

struct keeper_cell {
    uint32_t orders; /* bits of enum keeper_order */
    enum keeper_state next;
    enum supervisor_outcome outcome; /* 0: unchanged */
    enum keeper_ending ending;       /* 0: unchanged */
};

/* Returns the decision for an event in a state. If the event is ignored, the state stays, and the other fields are 0. */
struct keeper_cell keeper_cell(enum keeper_state state, enum keeper_event event);

/* Returns the cause that the event adds to a stop. `reason` is that of the elector's newest STOP. */
enum stop_cause keeper_states_cause(enum keeper_state state, enum keeper_event event, enum supervisor_reason reason);

/* Combines two outcomes of one term's work. The first one counts, with one exception: KILLED replaces STOPPED, since the work was asked to
 * stop but had to be killed. */
enum supervisor_outcome keeper_states_outcome(enum supervisor_outcome known, enum supervisor_outcome next);

/* Combines two reasons why the run ends. The first one counts, but KEEPER_ENDING_AGAIN is replaced by any later one. */
enum keeper_ending keeper_ending(enum keeper_ending known, enum keeper_ending next);

/* True while processes of the work, or of the command that cleans up after it, may live. */
bool keeper_states_has_work(enum keeper_state state);

/* True while the work may do something, so that stop_at and kill_at count. */
bool keeper_states_has_deadline(enum keeper_state state);

/* True while the work has time to stop, so that the times of stop_times.h count. */
bool keeper_states_is_stopping(enum keeper_state state);

/* True while the command of --cleanup runs. Only its own time limit ends it. */
bool keeper_states_is_cleaning(enum keeper_state state);

/* True while the work is being killed. */
bool keeper_states_is_killing(enum keeper_state state);

/* True if the keeper will start no more work. */
bool keeper_states_is_last(enum keeper_state state);

#endif
