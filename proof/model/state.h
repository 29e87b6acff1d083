/* The world of the model check as one plain value: a lock, a few elections, their requests under way, their workers.
 *
 * Here: the state, the settings of a search, and what each file of the module does. Not here: the rules of an election; they are the
 * object file of src/election, linked unchanged. Time is counted in ticks; a state holds no pointers and is copied whole. */
#ifndef LEASEHOLD_MODEL_STATE_H
#define LEASEHOLD_MODEL_STATE_H

#define ELECTION_INTERNALS
#include "election/election.h"
#include "witness/limit.h"

#define MODEL_TICK_NS INT64_C(500000000)

enum { MODEL_CANDIDATES_MAX = 3, MODEL_ORPHANS_MAX = 2, MODEL_MOVES_MAX = 96, MODEL_CANON_MAX = 4096 };

enum model_fault {
    MODEL_LOSS = 0,  /* a request or its answer is lost; the client gives up at its limit */
    MODEL_LATE,      /* a request times out, and the server may still apply the write at any later time */
    MODEL_DUPLICATE, /* a write arrives twice: it is applied, but the answer is 409 */
    MODEL_FREEZE,    /* a process is frozen for any number of ticks */
    MODEL_CRASH,     /* a process ends without a release; its worker runs on until the keeper kills it */
    MODEL_RESIGN,    /* a leader is asked to resign: not a fault, but counted like one */
    MODEL_DELETE,    /* the operator deletes the lock */
    MODEL_SHORTEN,   /* the operator writes a lease duration of 1 s */
    MODEL_LENGTHEN,  /* the operator writes twice the longest lease duration, and may correct it */
    MODEL_CLEAR,     /* the operator removes the holder, and nothing else */
    MODEL_RESTORE,   /* the operator restores the last record of an earlier term */
    MODEL_DEPLOY,    /* a tool writes an empty lock or an old release, perhaps after it has deleted the lock */
    MODEL_CUT,       /* a process is cut off from the server for any number of ticks */
    MODEL_NAME,      /* a leader names other heirs: not a fault, but counted like one */
    MODEL_WITHDRAW,  /* a candidate withdraws its seat: the same */
    MODEL_NOTE,      /* a withdrawal is written into the lock: the same */
    MODEL_FAULTS
};

enum model_stage { MODEL_NONE = 0, MODEL_SENT, MODEL_ANSWERED };

struct model_request {
    enum model_stage stage;
    int32_t code; /* ANSWERED: the HTTP status */
    int64_t give_up_ns;
    struct testimony knew; /* when the request was sent; only beside an operator */
    struct election_write write;
    struct record record;
    struct record_version version;
};

struct model_work {
    bool running;
    bool stopping;    /* it was asked to stop, and ends at any time until kill_ns */
    bool must_report; /* it has ended, but the election has not received that yet */
    bool locks;       /* it holds the local lock of its place while it runs */
    uint64_t term;
    int64_t kill_ns; /* on the clock of its process */
};

/* A place where a process runs. After a crash a new process can start in it. */
struct model_process {
    bool alive, frozen, cut;
    bool resets; /* the election gave up its write, and must receive next that the write has ended */
    struct election e;
    struct witness witness; /* only beside an operator */
    struct model_request read, write;
    struct model_work work;
    struct model_work old; /* the work of the process that crashed in this place */
    bool locks;            /* it holds the local lock of its place */
    /* By candidate: it has promised what this process has asked for at this time, on our clock, and the answer is late. 0: no answer is
     * under way. */
    int64_t promise_ns[MODEL_CANDIDATES_MAX];
    uint64_t promise_seat[MODEL_CANDIDATES_MAX];
    uint64_t named[ELECTION_PREDECESSORS_MAX]; /* the file of that lock: the nonces of its holders, the last one first */
};

struct model_state {
    int32_t tick;
    int32_t first_tick;         /* of the search; with set->outlive it begins with a leader that has heirs */
    int32_t applied_tick;       /* when the last write of a process was applied */
    uint64_t writer;            /* the nonce of that process; 0: the write was a release */
    int64_t writer_ms;          /* the lease duration that the writer counts on without promises */
    bool altered, ever_altered; /* an operator has changed the lock: since that write, and at all */
    enum limit excused;         /* the last move was a write that this limit excuses; the search does not go on from here */
    struct record kept;         /* the last record of the previous term, which an operator can restore */
    bool promised;              /* by the last step */
    struct withdrawals withdrawn;
    uint64_t hidden_heirs[RECORD_HEIRS_MAX]; /* those of the last write, after an edit within the same object */
    uint64_t revision;
    uint64_t nonces;
    uint32_t faults; /* how many have happened, of all kinds */
    uint8_t left[MODEL_FAULTS];
    struct record record;
    struct record_version version;
    struct model_request orphan[MODEL_ORPHANS_MAX];
    struct model_process process[MODEL_CANDIDATES_MAX];
};

struct model_settings {
    int32_t candidates;
    int32_t horizon; /* ticks */
    uint32_t faults; /* the limit for all kinds together */
    uint8_t budget[MODEL_FAULTS];
    bool same_identity;    /* the first two processes have the same identity */
    bool local_lock;       /* a process that starts in a place inherits from those that ended there, if the local lock is free */
    bool distinct;         /* two states count as different even if only equal candidates have changed places */
    bool slow;             /* requests may take as long as the election allows */
    bool lengthen;         /* with outlive: each process begins as if the server had been too slow for its lease */
    bool mixed;            /* the last candidate has twice the lease duration of the others */
    bool outlive;          /* work may outlive an outage, see promises.c */
    bool plain;            /* with outlive: the last candidate lacks that option */
    bool without_key_file; /* with outlive: candidates create the lock, and a leader can be its own heir */
    bool alone;            /* without a key file: each term begins with the leader as its own heir */
    bool evidence;         /* withdrawals shorten the long wait, see evidence.c */
    bool cut_off;          /* the first leader has one heir, and is cut off from the server for ever */
    bool stopping;         /* the search begins with a leader that was frozen until the end of its term */
    bool skew;             /* the clock of the first candidate runs at another rate than the others, as far as the settings allow */
    bool unanswered;       /* the search begins with a leader that has no room for a further write without an answer */
    uint64_t states_max;
    struct election_settings election;
};

enum model_move_kind {
    MOVE_APPLY_READ = 0,
    MOVE_APPLY_WRITE,
    MOVE_APPLY_TWICE,
    MOVE_RECEIVE_READ,
    MOVE_RECEIVE_WRITE,
    MOVE_GIVE_UP_READ,
    MOVE_GIVE_UP_WRITE,
    MOVE_GIVE_UP_LATE,
    MOVE_ORPHAN,
    MOVE_CLOCK,
    MOVE_NOTICE, /* the watch of a leader reports that the lock was deleted */
    MOVE_REPORT,
    MOVE_WORK_ENDS,
    MOVE_FREEZE,
    MOVE_THAW,
    MOVE_CRASH,
    MOVE_RESTART,
    MOVE_RESIGN,
    MOVE_DELETE,
    MOVE_SHORTEN,
    MOVE_LENGTHEN,
    MOVE_MEND,
    MOVE_CLEAR,
    MOVE_RESTORE,
    MOVE_EMPTY,
    MOVE_IMPORT,
    MOVE_FORGE,
    MOVE_RESET,
    MOVE_CUT,
    MOVE_JOIN,
    MOVE_NAME,
    MOVE_PROMISE, /* `who` asks, and `whom` promises */
    MOVE_PROMISE_LATE,
    MOVE_HEAR, /* `who` receives a late promise of `whom` */
    MOVE_WITHDRAW,
    MOVE_NOTE,
    MOVE_LEARN,
    MOVE_TICK,
    MOVE_KINDS
};

struct model_move {
    uint8_t kind;
    uint8_t who, whom;
    bool shortest; /* every random delay of the step is the shortest possible one, else the longest */
};

/* The rule that a move broke, as a message; NULL: none. */
typedef const char *model_verdict;

/* process.c: one process, driven as the service drives it. */
int64_t model_clock(const struct model_settings *set, const struct model_state *s, int who);
/* Returns true if this candidate lacks the option outlive, which the others have. */
bool model_is_plain(const struct model_settings *set, int who);
/* Steps with `event`. Returns whether the step asked for a random delay. */
bool model_step(const struct model_settings *set, struct model_state *s, int who, const struct election_event *event, bool shortest);
void model_process_begin(const struct model_settings *set, struct model_state *s, int who);
void model_work_end(struct model_work *work);

enum model_author { MODEL_BY_LEASEHOLD = RECORD_BY_LEASEHOLD, MODEL_WITHOUT_TIME = RECORD_WITHOUT_TIME, MODEL_BY_OPERATOR };

/* server.c */
/* Notes who has changed the renew time, if the election knows authors (settings.author). */
void model_sign(const struct model_settings *set, struct model_state *s, enum model_author author);
/* What a request does to the lock. Returns a message if the write broke a rule. */
void model_read(const struct model_state *s, struct model_request *r);
model_verdict model_write(const struct model_settings *set, struct model_state *s, struct model_request *r);

/* operator.c: the moves from MOVE_DELETE to MOVE_FORGE. */
/* Creates the lock with which a search begins, if it needs one. */
void operator_install(const struct model_settings *set, struct model_state *s);
/* Returns true when the menu has a fault of an operator. */
bool operator_is_present(const struct model_settings *set);
/* Returns true when the lock allows the move. *ret_cost: the fault that it counts as; MODEL_FAULTS: none. */
bool operator_can(const struct model_settings *set, const struct model_state *s, enum model_move_kind kind, enum model_fault *ret_cost);
void operator_move(const struct model_settings *set, struct model_state *s, enum model_move_kind kind);
/* Checks that an edit of the record does not end the long lease for a candidate that has seen a holder, and is no heir. */
model_verdict operator_check_waits(const struct model_settings *set, const struct model_state *s);

/* successor.c */
void model_first(const struct model_settings *set, struct model_state *s);
int model_moves(const struct model_settings *set, const struct model_state *s, struct model_move moves[MODEL_MOVES_MAX]);
/* Makes a move. *ret_random: the step used a random delay, so that the move has a second outcome, with shortest = true. */
model_verdict model_apply(const struct model_settings *set, struct model_state *s, struct model_move move, bool *ret_random);
const char *model_move_name(enum model_move_kind kind);

/* promises.c: the moves of one process. */
int promises_moves(const struct model_settings *set, const struct model_state *s, int who, bool may_be_late, bool may_name,
                   struct model_move moves[MODEL_MOVES_MAX]);
/* `who` names these candidates, a bit for each, as its heirs. */
void promises_name(const struct model_settings *set, struct model_state *s, int who, uint32_t which);
/* `whom` promises to `who`, if it may. */
void promises_make(const struct model_settings *set, struct model_state *s, int who, int whom);
/* `who` receives the promise. */
void promises_hear(const struct model_settings *set, struct model_state *s, int who, int whom);

/* evidence.c: the moves from MOVE_WITHDRAW to MOVE_LEARN. */
/* Returns all withdrawals that a candidate with the record `r` can learn of. */
struct withdrawals evidence_about(const struct model_settings *set, const struct model_state *s, const struct record *r);
/* Returns a message if a seat or a term is withdrawn that is still in use. */
model_verdict evidence_check(const struct model_settings *set, const struct model_state *s);
bool evidence_can(const struct model_settings *set, const struct model_state *s, int who, enum model_move_kind kind);
void evidence_move(const struct model_settings *set, struct model_state *s, int who, enum model_move_kind kind);

/* canon.c: writes the bytes that determine the future of a state. Returns their number. */
size_t model_canon(const struct model_settings *set, const struct model_state *s, uint8_t bytes[MODEL_CANON_MAX]);

/* check.c */
/* The state in which a search begins: model_first(), or with set->outlive the first one in which a leader has heirs. */
void model_begin(const struct model_settings *set, struct model_state *s);
/* Continues from a state with a released record without further faults. Returns a message if no candidate leads in time. */
model_verdict model_check_live(const struct model_settings *set, const struct model_state *from);

/* search.c */
struct model_result {
    uint64_t states, transitions, released;
    uint64_t excused[LIMITS];
    uint32_t depth;
    int32_t ticks;
    bool complete; /* all states within the bounds were searched */
    model_verdict broken;
    struct model_move *path; /* the moves that lead to the broken rule; owned by the caller */
    uint32_t path_size;
};
/* Returns 0, or -1 if memory ran out. */
int model_search(const struct model_settings *set, struct model_result *ret);

#endif
