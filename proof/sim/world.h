/* The deterministic world: machines with their own clocks, electors on them, a network, an API server, operators, and the true time, which
 * no elector knows. A seed always gives the same run.
 *
 * The option --depth says how much of the production code runs: core, store or bytes (docs/internals/simulator.md). All depths share this
 * world. A table of functions, the driver, has what differs between them: how one of our candidates runs, and what the server does with a
 * request.
 * - driver_core steps the pure election of each process against one lock (core.h).
 * - driver_bytes runs the whole service of each process against the production store, with several groups (bytes.h).
 *
 * Calls go down this list: run.c and scenario.c (a run), the drivers, pods.c, fault.c, process.c, camel.c, foreign.c, work.c, network.c,
 * world.c. A lower file calls a higher one only through the driver or the queue.
 *
 * Here: the state, and the functions that these files share. Not here: the safety rules (check_*.c). */
#ifndef LEASEHOLD_SIM_WORLD_H
#define LEASEHOLD_SIM_WORLD_H

#include <jansson.h>

#include "service_state/transport.h"
#include "service/service.h"
#include "sim/check.h"
#include "sim/clocks.h"
#include "sim/fenced.h"
#include "sim/foreign_rule.h"
#include "sim/lock.h"
#include "sim/menu.h"
#include "sim/prng.h"
#include "sim/queue.h"
#include "fake/store/store.h"

enum {
    SIM_NODES_MAX = 5,
    SIM_GROUPS_MAX = 4,
    SIM_SETTINGS = 8,
    SIM_CALLS_MAX = 2048,
    SIM_PARCELS_MAX = 4096,
    SIM_INBOX_MAX = 64,
    SIM_WORKS_MAX = 4,
    SIM_HISTORY_MAX = 8,
    SIM_OLD_EVENTS = 4,
    SIM_NAME_MAX = 24,
};
enum { NO_SLOT = 0xffffffff };

#define SIM_MS INT64_C(1000000)
#define SIM_S INT64_C(1000000000)
#define SIM_FIRST_WALL (1780000000 * SIM_S) /* the wall clock at true time 0 */
#define SIM_SKEW (500 * SIM_MS)             /* with Camel's lock: the most by which two wall clocks differ at first; also max-clock-skew */

/* ---- work: work.c ---- */

enum work_phase { WORK_NONE = 0, WORK_CHECK, WORK_EXEC, WORK_RUNNING, WORK_REST };

struct work {
    enum work_phase phase;
    bool asked, asleep, paused, reported;
    uint64_t term, token;
    uint32_t generation, kill_generation;
    leasehold_time stop_at;
    int64_t kill_at; /* CLOCK_BOOTTIME */
};

/* The orders that a process gives to its work. */
struct work_order {
    uint64_t term, token;
    leasehold_time stop_at;
    int64_t kill_at;
    bool kill;      /* without a chance to stop by itself */
    bool asked_for; /* the user ends the term: the work may take its time */
    bool pause;     /* freeze the work, instead of asking it to stop */
};

/* ---- requests: network.c ---- */

/* An answer, or why there is none. */
struct reply {
    enum transport_outcome outcome;
    int64_t retry_after_ns;
    int64_t date_ns, written_ns; /* with --depth bytes: the server's wall clock at this answer, and at the last write of the record */
    struct lock_answer lock;     /* code: the HTTP status; the server sets record and version only with --depth core or store */
};

/* A request of a process, or a watch. Events and parcels hold references to it, and there is at least one until it is done. */
struct transport_call {
    bool used;
    bool done; /* the client has the answer, or has given up */
    bool write, slowed;
    int who, refs, copies; /* copies: how often it was sent */
    uint32_t slot, next_free;
    int64_t answer_delay_ns; /* from the moment it is applied to the answer */
    int64_t limit_at;        /* CLOCK_BOOTTIME of its process */
    int64_t sent_at;
    int64_t decided_at[SIM_GROUPS_MAX]; /* true time of the step that asked for it */
    /* Of core. */
    struct election_write election_write;
    bool knows_marks;
    void *object; /* from which the write is made */
    /* Of bytes. */
    const struct transport_handler *handler;
    void *user;
    char *method, *path;
    json_t *body;
    bool part[SIM_GROUPS_MAX]; /* the group takes part in the write, or asked for the read */
    bool stream, open, silent, pumping;
    bool aside;    /* a request for a note, whose answer no election gets */
    bool protobuf; /* it accepts that */
    int64_t idle_ns, last_arrival;
    struct store_watch *watch;
    struct store_watch_event old[SIM_OLD_EVENTS]; /* the last events of a watch, to be sent again */
    int old_count;
};

/* What other threads of a process read. */
struct published {
    uint64_t term;
    leasehold_time stop_at;
    bool ended; /* the term was stopped, or a call of is_leading found that it is over */
};

/* Something on its way to a process. */
struct parcel {
    bool used;
    int who;
    uint32_t call; /* NO_SLOT: it carries `event` or `loaded` instead of an answer */
    uint32_t next_free;
    struct reply reply;
    bool opens, data; /* of a stream */
    enum store_watch_kind kind;
    struct election_event event;
    struct published loaded; /* by a thread that called is_leading at `asked_at` */
    int64_t asked_at;
};

/* ---- processes and machines ---- */

enum elector { ELECTOR_OURS = 0, ELECTOR_CLIENT_GO, ELECTOR_FABRIC8, ELECTOR_CAMEL };

/* A process in one group. */
struct candidacy {
    bool campaigns;
    struct work work[SIM_WORKS_MAX];
    leasehold_group *handle; /* only with --depth bytes */
    uint64_t term;           /* the last one that the service reported */
    uint64_t watched;        /* the last version that a watch of the service has shown */
    bool closed;
};

enum stage { STAGE_IDLE = 0, STAGE_RECEIVE, STAGE_ORDER, STAGE_SEND };

struct core_watch {
    bool up;     /* as far as the process knows */
    bool silent; /* half-open: nothing arrives any more */
    bool opening;
    uint32_t generation;
    int64_t last_arrival;
};

/* One of our candidates with --depth core or store. */
struct candidate {
    struct election e;
    enum stage stage;
    bool resumes; /* it is frozen, and an event will continue it */
    bool wants_turn;
    bool overdue; /* the published term was over before the step */
    leasehold_time turn_reading;
    int64_t decided_at;
    struct election_update update;
    uint32_t inbox[SIM_INBOX_MAX];
    int inbox_count;
    struct published published;
    struct core_watch watch;
    uint32_t write_slot;          /* of its last write */
    int64_t deaf_until;           /* receives no messages of other candidates until then */
    struct withdrawals withdrawn; /* those that it knows */
    uint64_t last_withdrawn;      /* by itself */
    int64_t noticed_us;           /* timestamp of the last record that it has compared with its old seats */
    uint16_t seats;               /* how many it has withdrawn */
};

/* An elector that follows the rule of Camel's lock. */
struct camel {
    bool leads, busy, started;
    uint64_t term;
    bool writes;
    uint32_t generation; /* of its timer */
    int64_t renewed_at;  /* its wall clock */
};

/* With --rollouts. */
enum pod_phase { POD_RUNS = 0, POD_RESTARTS, POD_ENDS };
struct pods {
    int replicas, surge;
    int64_t min_ready_ns;
    int slowness;   /* the controller acts at one of so many looks */
    bool recreates; /* no Pod starts until the old ones have ended */
};

struct process {
    bool alive;
    bool doomed;     /* killed in the middle of a turn: the rest of the turn has no effect */
    int dispatching; /* above 0: one of its turns has begun, and has not returned yet */
    enum elector elector;
    enum pod_phase pod;
    bool is_old; /* a rolling update will replace its Pod */
    int node;
    uint64_t pod_uid, boot_id;
    char name[SIM_NAME_MAX];
    struct world *world;
    struct election_settings settings;
    int64_t frozen_until;
    int64_t late_ns[LATES]; /* for its next requests; 0: not late */
    int64_t hung_at;        /* when one of its requests last hung (see world.hang_ns) */
    bool connects;          /* its last request has timed out, so the next one needs a new connection */
    uint32_t timer_generation;
    int64_t spin_since; /* since this time its timer has fired `spins` times */
    int spins;
    struct candidacy candidacy[SIM_GROUPS_MAX];
    int group;    /* of an elector of another project */
    void *object; /* json_t: the lock as it knows it; NULL: none, or values only */
    struct candidate candidate;
    leasehold_service *service; /* only with --depth bytes */
    char address[SIM_NAME_MAX]; /* for messages of other services */
    bool woken;
    struct foreign_state foreign;
    struct camel camel;
};

struct node {
    struct clocks clocks;
    bool adrift; /* their rates are off by more than rho */
    bool cut_up, cut_down, refused;
    uint32_t reboots;
    int64_t deaf_until;     /* with --depth bytes: it receives no messages of candidates until then */
    int64_t delay_ns;       /* of one way, at most */
    int64_t serve_delay_ns; /* added to each request of this machine */
    int64_t stamp_us;       /* the newest one written by client-go's and fabric8's electors */
    int64_t wall_moved_at;  /* true time of the last change of the wall clock */
    uint32_t cut_generation, slow_generation, sleep_generation;
};

struct group {
    char name[SIM_NAME_MAX]; /* "" except with --depth bytes */
    struct judge judge;      /* identifies candidates by the number of their process */
    struct fenced fenced;    /* the store of its work */
    struct lock_kept kept[LOCK_KEPT_MAX];
    int kept_count;
};

struct setup {
    enum menu_depth depth;
    bool configmap; /* bytes: all groups share one, else each has a Lease; core: other clients write into the object, too */
    bool camel;     /* with electors of Camel, which compare stamps with their own clocks */
    int groups, nodes;
    struct election_settings settings; /* completed */
};

struct driver {
    void (*open)(struct world *w);
    void (*close)(struct world *w);
    /* Starts one of our candidates, or frees what it holds after its end. */
    void (*begin)(struct world *w, int who);
    void (*gone)(struct world *w, int who);
    /* Asks it to resign, or with `close` to leave the election. */
    void (*resign)(struct world *w, int who, int group, bool close, int64_t hold_off);
    /* Reports to it that all work of a term is dead. */
    void (*work_stopped)(struct world *w, int who, int group, uint64_t term);
    void (*work_paused)(struct world *w, int who, int group, uint64_t term); /* NULL: no process of this driver pauses */
    /* Another of its threads calls is_leading, which returns after `pause`. */
    void (*sample)(struct world *w, int who, int64_t pause);
    /* An elector of client-go or fabric8 reads the lock (NULL) or writes it. The answer goes to foreign_on_event(). */
    void (*foreign_request)(struct world *w, int who, const struct election_write *write);
    /* Applies a request to the store. Returns false when there is nothing to answer, as for a watch that is now open. */
    bool (*serve)(struct world *w, struct transport_call *call, struct reply *ret);
    /* Receives a parcel, and frees it. */
    void (*arrive)(struct world *w, uint32_t parcel);
    /* An operator edits the lock. `name`: the holder to write, or whose record to restore. */
    void (*operate)(struct world *w, enum lock_edit edit, int group, const char *name);
    /* Breaks the watches of a process. It notices after `unnoticed` at the latest; 0: at once. */
    void (*break_watches)(struct world *w, int who, int64_t unnoticed);
    /* The server forgets its history, so that watches cannot resume. NULL: watches have no version. */
    void (*compact)(struct world *w);
    /* Ends the faults of watches, and creates a missing lock if no candidate may. */
    void (*heal)(struct world *w);
    bool inbox;         /* our processes have an inbox, which fills while they are frozen */
    bool steady_clocks; /* clock rates must not change in a run, since true times are computed from CLOCK_BOOTTIME */
};
extern const struct driver driver_core, driver_bytes;

struct world {
    const struct driver *driver;
    struct setup setup;
    uint64_t seed;
    uint64_t strikes; /* faults drawn so far */
    struct menu menu;
    struct prng random;
    int64_t now;
    bool healing, ended, failed;
    int nested;            /* calls of world_run_others() that have not returned */
    int64_t calm_until;    /* no further fault is drawn before this */
    int64_t landing_until; /* no request under way reaches the server after this */
    int64_t longest_wait_ns, longest_lease_ns;
    int process_count;
    struct node node[SIM_NODES_MAX];
    struct election_settings settings[SIM_SETTINGS]; /* process i uses number i modulo SIM_SETTINGS */
    enum server_mode mode;
    uint32_t mode_generation;
    int64_t lag_ns;  /* a slow server applies each write so late, and reads quickly; 0: it is slow for all requests */
    int64_t slow_ns; /* what a slow server needs for each request; 0: by chance */
    int64_t hang_ns; /* in each such span, the first request of each process hangs; 0: none hangs */
    uint32_t free_call, free_parcel, call_count, parcel_count;
    uint64_t hash;
    bool by_script; /* a scenario restarts processes itself */
    struct pods pods;
    /* Of core. */
    struct lock lock;
    struct withdrawals note;
    bool existed;                                /* the lock exists; during a broadcast: it did before the change */
    struct lock_answer history[SIM_HISTORY_MAX]; /* the last states of the lock, for watches */
    int history_count;
    /* Of bytes. */
    const struct dialect *dialect;
    struct store *store;
    int64_t server_ahead_ns; /* by how much the server's wall clock is wrong */
    int64_t written_ns;      /* that clock when the first group's lock was last created, or got another renewTime */
    int64_t replay_ns;
    int replayed;
    int neighbours; /* writes of other clients so far */
    /* Not cleared between runs: slots are cleared when they are used. */
    struct process process[SIM_PROCESSES_MAX];
    struct group group[SIM_GROUPS_MAX];
    struct transport_call call[SIM_CALLS_MAX];
    struct parcel parcel[SIM_PARCELS_MAX];
    struct queue queue;
    struct check_counts counts; /* of all runs */
    uint64_t events;
    char message[CHECK_MESSAGE_MAX + 64];                              /* the broken rule; "": none */
    void (*on_fact)(struct world *w, int group, const struct fact *f); /* group -1: of no group; NULL: not wanted */
    void *user;                                                        /* for on_fact */
};

/* ---- a run: run.c ---- */

/* Runs one seed with random faults. Returns 0, or -1 when a rule was broken (w->message). The counts add up over runs. */
int world_run(struct world *w, uint64_t seed, const struct menu *allowed);
/* Three machines and one group on a Lease, with these durations. */
struct setup world_setup(enum menu_depth depth, int64_t lease_ns, int64_t deadline_ns, int64_t retry_ns);
/* The same in parts: begin an empty world without faults, play it, and end it. */
void world_begin(struct world *w, uint64_t seed, const struct setup *setup);
void world_end(struct world *w);
/* Reports the end to the checkers. */
void world_finish(struct world *w);

/* ---- time, chance, facts: world.c ---- */

/* Calls `act` at true time `at`. */
void world_at(struct world *w, int64_t at, void (*act)(struct world *w, const struct event *e), int who, uint32_t what,
              uint32_t generation);
/* The same for something that process `who` does: it waits while the process is frozen. */
void world_at_process(struct world *w, int64_t at, void (*act)(struct world *w, const struct event *e), int who, uint32_t what,
                      uint32_t generation);
/* Sets the one timer of a process, as world_at_process() does, or clears it with LEASEHOLD_NEVER. `act` must ignore an event whose
 * generation is not the process's timer_generation. */
void world_set_timer(struct world *w, int64_t at, void (*act)(struct world *w, const struct event *e), int who);
/* The same for something that arrives at process `who`: an inbox accepts it even while the process is frozen. */
void world_post(struct world *w, int64_t at, void (*act)(struct world *w, const struct event *e), int who, uint32_t what,
                uint32_t generation);
/* Runs until true time `at` or the end. Returns 0, or -1 when a rule was broken (w->message). */
int world_play(struct world *w, int64_t at);
/* Runs everything else until the process is no longer frozen. */
void world_run_others(struct world *w, int who);
leasehold_time world_clock(const struct world *w, int node);
/* The wall clock of the API server with --depth bytes. */
int64_t world_server_wall_ns(const struct world *w);
/* The true time at which CLOCK_BOOTTIME of the node has this value. */
int64_t world_true_time(const struct world *w, int node, int64_t boot_ns);
/* Draws how long a process does not notice that its watch is half-open. */
int64_t world_unnoticed(struct world *w);
/* Draws whether a fault of the menu happens. */
bool world_chance(struct world *w, enum menu_item item, int64_t million);
/* Reports a fact to the judge of `group`. */
void world_report(struct world *w, int group, struct fact *f);
/* With --rollouts, reports a fact about `who` that holds for `span`. */
void world_report_pod(struct world *w, enum fact_kind kind, int who, int64_t span);
/* Reports that a fault begins or ends. */
void world_fault(struct world *w, int who, const char *note, bool ends);
/* The process that leads the group according to its judge, or SIM_NOBODY. */
int world_leader(const struct world *w, int group);
/* Notes the duration in a record that an operator has written, since candidates may wait for it. */
void world_note_duration(struct world *w, const struct record *record);

/* ---- network.c ---- */

/* A new request, which network_send() sends. */
uint32_t network_call(struct world *w, int who, bool write);
void network_send(struct world *w, uint32_t slot, int64_t limit_ns);
/* Sends a reply to the client, and takes ownership of its object. */
void network_answer(struct world *w, uint32_t slot, const struct reply *reply);
int64_t network_delay(struct world *w, int node);
/* Translates a reply into an event of an election. */
void network_event(bool write, const struct reply *reply, struct election_event *ret);
void network_clear(struct world *w);
void call_hold(struct world *w, uint32_t slot);
void call_drop(struct world *w, uint32_t slot);
uint32_t parcel_new(struct world *w, int who, uint32_t call);
void parcel_free(struct world *w, uint32_t slot);
/* Sends a parcel of a request to the client. */
void parcel_post(struct world *w, uint32_t slot);

/* ---- work.c ---- */

void work_start(struct world *w, int who, int group, const struct work_order *order);
void work_extend(struct world *w, int who, int group, const struct work_order *order);
void work_stop(struct world *w, int who, int group, const struct work_order *order);
/* The lease is renewed: the frozen work continues. */
void work_resume(struct world *w, int who, int group, const struct work_order *order);
void work_kill_all(struct world *w, int who);
/* The process that could have renewed the lease is dead: kills its frozen work. */
void work_kill_paused(struct world *w, int who);
void work_sleep(struct world *w, int who, bool asleep);
bool work_runs(const struct process *p, int group);

/* ---- electors of other projects: foreign.c, camel.c ---- */

void foreign_begin(struct world *w, int who);
void foreign_gone(struct world *w, int who);
/* Its user asks it to stop leading: it releases the lock. */
void foreign_resign(struct world *w, int who);
/* Its request has ended. `object`: the lock as read or written, borrowed. */
void foreign_on_event(struct world *w, int who, const struct election_event *event, void *object);
/* Reports the start or end of its term and its work. */
void foreign_work(struct world *w, int who, uint64_t term, bool starts);
void camel_begin(struct world *w, int who);
void camel_gone(struct world *w, int who);
void camel_on_event(struct world *w, int who, const struct election_event *event, void *object);

/* ---- processes: process.c ---- */

/* Starts a process on `node`, which campaigns in the groups whose bits are set; an elector of another project takes the lowest one. Returns
 * its number, or SIM_NOBODY when there are too many. */
int process_begin(struct world *w, int node, const char *name, unsigned groups, enum elector elector);
/* The same after `delay`, with the name of process `like`; SIM_NOBODY: a new name. */
void process_begin_later(struct world *w, int64_t delay, int like, int node, unsigned groups, enum elector elector);
/* Starts a copy of the Pod of `who` on another machine. */
void process_clone(struct world *w, int who, int node);
/* Starts the process again on its machine after `delay`. */
void process_begin_again(struct world *w, int who, int64_t delay);
/* One of our processes has prepared its election for a group. */
void process_joined(struct world *w, int who, int group, const struct election *e);
/* With --rollouts, a new process takes the local lock of its Pod. Returns the nonces in it; 0: none. */
void process_take_local_lock(struct world *w, int who, uint64_t ret[ELECTION_PREDECESSORS_MAX]);
/* Reports each process that a lasting fault keeps from the server at present. */
void process_report_hindered(struct world *w);
/* Reports the first withdrawal of one of our processes. */
void process_withdraws(struct world *w, int who);
/* Call it after each step. Reports it if the candidate has taken a new seat. */
void process_note_seat(struct world *w, int who, const struct election *e);
/* Asks one of our processes to resign, or with `close` to leave the election. */
void process_resign(struct world *w, int who, int group, bool close, int64_t hold_off);
unsigned process_groups(const struct world *w, int who);
void process_crash(struct world *w, int who, bool work_too);
/* The process has left all its groups: it exits, and starts again. */
void process_closed(struct world *w, int who);
void process_freeze(struct world *w, int who, int64_t span);
/* The timer of the process has fired. Reports a timer that fires again and again without an effect. */
void process_count_spins(struct world *w, int who);

/* ---- fault.c ---- */

enum fault_cut { CUT_DOWN = 0, CUT_UP, CUT_BOTH };
/* `at` is the number of a node. */
void fault_cut(struct world *w, int at, enum fault_cut how, bool refused, int64_t span);
void fault_slow(struct world *w, int at, int64_t delay, int64_t span);
void fault_server(struct world *w, enum server_mode mode, int64_t span);
/* The machine sleeps: nothing on it runs, its timers fire when it wakes, and CLOCK_MONOTONIC_RAW stops. */
void fault_suspend(struct world *w, int at, int64_t span);
void fault_stop_wall(struct world *w, int at);
/* Creates empty locks before the first candidate starts: with the option outlive, or by chance. */
void fault_install(struct world *w);
void fault_begin(struct world *w);
/* Ends all faults. */
void fault_heal(struct world *w);

/* ---- pods.c ---- */

void pods_begin(struct world *w);

#endif
