/* Copies of `leasehold run` in virtual time. Real are the parser of the command line, the elector, keeper_cell(), the services and the
 * store. Only processes and the network are simulated. After each step, the stage checks:
 *
 *   - A group has one worker at most. Slot 0 and a copy without --slots count as one group.
 *   - Each lock of the work names its copy until the work and its cleanup have ended. So no release comes before that.
 *   - Each START gets one WORK_STOPPED, and the elector waits for none that cannot come.
 *   - The state of the work holds what elector.h says about it.
 *
 * The stage starts no copy by itself. That is left to a test, or to a model of a controller (../service/pods.h). TRACE=SEED prints the
 * messages and the library's warnings of that seed. */
#ifndef LEASEHOLD_TESTS_UNIT_RUN_STAGE_H
#define LEASEHOLD_TESTS_UNIT_RUN_STAGE_H

#include "cli/run/elector.h"
#include "fake/testing/host.h"
#include "fake_keeper.h"
#include "wire/heir.h"

enum { STAGE_STEP_MS = 50, STAGE_COPIES_MAX = 12, STAGE_GROUPS_MAX = 3, STAGE_DATAGRAMS_MAX = 256 };
enum { COMMAND_LINE_MAX = 1024, COMMAND_WORDS_MAX = 64, COPY_TRACE_MAX = 512, COPY_KILLED = -1 };

/* The words after "run", and what they mean. */
struct command_line {
    char text[COMMAND_LINE_MAX];
    char *words[COMMAND_WORDS_MAX];
    struct arguments arguments;
    struct run_config config;
};

/* Reads "run WORDS -- work" as the tool does. Returns false if the tool would reject it. Call command_line_free() in any case. */
bool command_line_read(struct command_line *line, const char *words);
void command_line_free(struct command_line *line);

/* One `leasehold run` with all its processes. It can be started again after its end. */
struct copy {
    /* Set by the test, at any time. */
    struct program program;
    uint64_t machine;             /* its boot ID, for --outlive; read at the start */
    uint64_t pod;                 /* its Pod's uid, which gives it the default of --outlive; read at the start */
    const char *pod_name;         /* for a job; NULL: it runs in no Pod; read at the start */
    int64_t wall_offset_ns;       /* its wall clock is ahead of the server's by this */
    bool is_cut_from_server;      /* requests and watches get no answer */
    bool is_cut_from_peers;       /* datagrams are lost */
    bool is_deaf_to_peers;        /* only those to it are lost */
    bool is_keeper_stalled;       /* as by SIGSTOP */
    bool is_elector_stalled;      /* the same, so it is also cut from the server and its peers */
    bool has_lost_token;          /* the server answers all requests with 401; an open watch goes on */
    const char *forbidden_lock;   /* the server answers requests for this lock with 403; NULL: none */
    const char *forbidden_writes; /* the same, but only for updates */
    int pod_status;               /* it answers requests for Pods with this status; 0: as usual */
    bool pod_hangs;               /* it does not answer them */
    const char *dry_run_answer;   /* it rejects dry runs with 400 and this body; NULL: as usual */

    /* Read by the test. */
    bool runs;
    int pod_requests; /* how many it has sent */
    int pod_writes;   /* those that were no dry run */
    int exit_code;    /* after its end; COPY_KILLED: it had none */
    unsigned remarks; /* all that the elector has made */
    struct command_line line;
    struct elector elector; /* its service is NULL after its end */
    struct fake_keeper keeper;
    char trace[COPY_TRACE_MAX]; /* see EXPECT_TRACE() */

    struct stage *stage;
    char name[32];
    int64_t write_due_ms;                      /* when the server applies its last write; see write_ms */
    struct place places[STAGE_GROUPS_MAX + 1]; /* the locks of its groups, then that of the base group */
    struct health health;                      /* of --check */
    int64_t next_check_ns;
    struct run_memory memory; /* for its next start, as in the file of restart_file.h */
    bool is_awake;            /* the elector has had an input, so that its loop goes round once more */
    int open_starts;          /* STARTs without their WORK_STOPPED */
    bool may_outrun_lease;    /* the worker was out of reach while the lease could not be renewed */
};

/* A message between a leader and a standby. It arrives in the next step. */
struct datagram {
    char text[HEIR_MESSAGE_MAX];
    size_t size;
    char key[HEIR_KEY_SIZE]; /* that has signed it; "": the key file, which all copies share */
};

struct stage {
    /* Set by the test. */
    unsigned seed;
    int step_ms;                          /* 0: STAGE_STEP_MS */
    const char *about;                    /* printed with a failure; may be NULL */
    void (*on_log)(const char *line);     /* gets the library's log; may be NULL */
    void (*on_warning)(const char *line); /* gets only its warnings and errors; may be NULL */
    bool has_foreign_writes;              /* the test edits locks, so that they need not name the copy that works */
    int failing_percent;                  /* of the requests; the others are answered a step late */
    int failing_status;                   /* the answer to them */
    int write_ms;                         /* the server applies an update after this time, unless the client has given it up */
    bool refuses_watches;                 /* also ends the open ones */
    bool holds_datagrams;                 /* they wait, as in the socket of a throttled process */

    leasehold_service *server; /* for the functions of leasehold/testing.h */
    struct copy copies[STAGE_COPIES_MAX];
    int64_t now_ms;           /* since stage_open() */
    unsigned random;          /* if the test has not drawn from it yet, stage_open() sets it to the seed */
    uint64_t checked_version; /* of the store */
    struct datagram datagrams[STAGE_DATAGRAMS_MAX];
    int datagram_count;
};

#define STAGE_EXPECT(s, condition) stage_expect(s, condition, #condition, __LINE__)
void stage_expect(const struct stage *s, bool holds, const char *text, int line);

/* Expects these messages since the last call, without DEADLINE, WORK_PREPARED and TURN_READ. Those of the elector are in capitals. A
 * WORK_STOPPED is its outcome. */
#define EXPECT_TRACE(c, words) copy_expect_trace(c, words, __LINE__)
void copy_expect_trace(struct copy *c, const char *words, int line);

/* ---- stage.c ---- */

void stage_open(struct stage *s);
void stage_close(struct stage *s);
int stage_random(struct stage *s, int below);
int64_t stage_now_ns(const struct stage *s);
void stage_run(struct stage *s, int ms);

/* True if TRACE names the seed of this stage. */
bool stage_is_traced(const struct stage *s);

/* Lets the server hang, or answer the requests that still wait. */
void stage_hang(struct stage *s, bool hangs);

/* As kubectl does. With --outlive-key-file, no candidate creates its Lease. `patch` is a merge patch. */
void stage_create_lease(struct stage *s, const char *name);
void stage_patch_lease(struct stage *s, const char *name, const char *patch);
void stage_delete_lease(struct stage *s, const char *name);

/* Writes a request as `leasehold transfer` does: the leader of the Lease `name` should hand over to the candidate `to`. */
void stage_request_handover(struct stage *s, const char *name, const char *to);

struct record stage_lease_record(const struct stage *s, const char *name);

/* Returns the record of a copy's first group, also after the end of the copy. */
struct record stage_record(const struct stage *s, const struct copy *c);

/* Returns how many copies work. */
int stage_workers(const struct stage *s);

/* ---- copy.c ---- */

/* Starts `leasehold run WORDS --identity NAME -- work` as one of s->copies. A test may adjust c->line.config between the two halves. */
void copy_start(struct stage *s, struct copy *c, const char *name, const char *words);
void copy_configure(struct stage *s, struct copy *c, const char *name, const char *words);
void copy_launch(struct copy *c);

/* Sends TERM. */
void copy_terminate(struct copy *c);

/* Ends all its processes at once, without a release. */
void copy_kill(struct copy *c);

/* The kubelet probes it. */
void copy_probe(struct copy *c);

/* The hardware clock shows that the lease has expired. */
void copy_notice_standstill(struct copy *c);

/* Returns the index in config.groups of the group that its keeper has last started work for. */
size_t copy_group(const struct copy *c);

/* For the stage. copy_turn() returns true if anything has happened. */
void copy_advance(struct copy *c);
bool copy_turn(struct copy *c);
void copy_log(const struct copy *c, const char *line);

/* ---- network.c, for the stage ---- */

void network_connect(struct copy *c);
void network_step(struct stage *s);

#endif
