/* The faults that a run may have. Each seed draws its own menu, so that rare faults also occur together without the common ones (swarm
 * testing). */
#ifndef LEASEHOLD_SIM_MENU_H
#define LEASEHOLD_SIM_MENU_H

#include <stdint.h>

#include "election/settings.h"
#include "sim/prng.h"

enum menu_item {
    MENU_DELAY = 0, /* slow answers */
    MENU_LOSS,      /* requests or answers lost */
    MENU_LATE,      /* writes applied after the client gave up */
    MENU_DUPLICATE, /* requests applied twice, with the answer to either copy */
    MENU_PARTITION, /* a node cut off, one way or both */
    MENU_SERVER,    /* the API server is down, hangs, fails or rejects requests */
    MENU_WATCH,     /* watches late, silent, repeating, going back */
    MENU_FREEZE,    /* processes frozen, also between two instructions */
    MENU_SUSPEND,   /* machines asleep */
    MENU_CRASH,     /* processes killed and started again with the same name */
    MENU_TWIN,      /* two processes with the same name */
    MENU_DELETE,    /* an operator deletes, empties, re-creates the lock */
    MENU_EDIT,      /* an operator edits durations, mark or holder, or writes garbage */
    MENU_RESTORE,   /* an operator restores an earlier record */
    MENU_LABEL,     /* an operator changes labels and annotations */
    MENU_CLOCK,     /* clock rates off by up to rho, and wall clocks that show any time */
    MENU_RESIGN,    /* leaders asked to resign or to close */
    MENU_WORK,      /* work that ends by itself, lingers, ignores the request to stop */
    MENU_MIXED,     /* candidates with different settings */
    MENU_FOREIGN,   /* electors that follow client-go's rule, with its late release, or fabric8's */
    /* Only with --depth bytes. */
    MENU_NEIGHBOUR, /* other clients change keys, labels and annotations of the lock object */
    MENU_CAMEL,     /* electors that follow the rule of Camel's lock */
    /* With each --depth, but only in a few runs. These check the fencing token, and no promise that depends on clocks. */
    MENU_DRIFT,  /* clock rates off by more than rho */
    MENU_PAUSE,  /* every second process freezes its work when the lease could not be renewed, see MENU_PAUSE in work.c */
    MENU_DEPLOY, /* a deployment tool creates, replaces or restores the lock, see deploy() in fault.c */
    /* Only with --depth bytes and --no-key-file. */
    MENU_REBOOT,  /* a machine starts again, with another boot ID */
    MENU_UDP,     /* a machine receives no messages of other candidates */
    MENU_ISOLATE, /* a new Pod starts while the leader is cut off, perhaps with wrong wall clocks; see isolate() in fault.c */
    MENU_CLONE,   /* that Pod is a copy of the leader's */
    /* Not a part of "all", so that a seed without it keeps its history. */
    MENU_LAG,   /* for a while all writes are applied late, or all requests are slow while the watches are silent */
    MENU_GROWN, /* not for whole services: the default lease of `run` or `inject`, and programs that load; see menu_grown_settings() */
    MENU_ITEMS
};

enum { MENU_OF_BYTES = MENU_NEIGHBOUR, MENU_USUAL = MENU_DRIFT };
/* What the API server does with requests. */
enum server_mode { SERVER_UP = 0, SERVER_DOWN, SERVER_HANGS, SERVER_FAILS, SERVER_REFUSES, SERVER_SLOW, SERVER_MODES };
/* What is late: the next read or write on its way to the server, or the answer to the next write. */
enum late { LATE_READ = 0, LATE_WRITE, LATE_ANSWER, LATES };
/* core: election and lock as values; store: the same with the production store and dialect; bytes: whole services. */
enum menu_depth { DEPTH_CORE = 0, DEPTH_STORE, DEPTH_BYTES };
enum menu_lock { MENU_LOCK_CONFIGMAP = 0, MENU_LOCK_LEASE };

/* Settings that change which candidate leads. They are chosen, not drawn, so that a seed without them keeps its history. */
enum menu_policy {
    MENU_EQUAL = 0,
    MENU_PRIORITIES, /* candidates have different priorities */
    MENU_SLOTS,      /* only for DEPTH_BYTES: each process leads at most one of the groups, as with `run --slots` */
};

struct menu {
    bool has[MENU_ITEMS];
    enum menu_depth depth;
    enum menu_lock lock; /* only for DEPTH_BYTES */
    enum menu_policy policy;
    bool shared;   /* not for DEPTH_BYTES: the election waits for its turn to write, and writes whole seconds, as in a shared object */
    bool authors;  /* only for DEPTH_CORE: the server names the author of the record */
    bool outlive;  /* only with authors: work may outlive an outage, see core_heirs.c */
    bool rollouts; /* only with outlive: the candidates are Pods (pods.c), and each gap in the work has a bound (check_gap.c) */
    bool without_key_file; /* only with outlive: candidates create the lock, and a leader can be its own heir */
    bool strained;         /* the server rejects most requests, and takes seconds for the others, as long as there are faults */
    int candidates;        /* 0: 2 to 5 by seed */
    int64_t time_ns;       /* how long there are faults; after that all of them end */
    /* The faults of a run are numbered in order. A shrunk run keeps a few of them, and the others do not happen. */
    const bool *kept; /* whether fault i happens, `kept_count` entries, borrowed; NULL: all happen */
    uint32_t kept_count;
    uint32_t struck; /* how many faults were drawn so far, including those that did not happen */
};

/* Counts a fault, and returns whether it happens. */
bool menu_strikes(struct menu *m);

/* Draws some of the faults in `allowed`. */
void menu_draw(struct menu *m, const struct menu *allowed, struct prng *random);
/* Parses "all" or a comma separated list; "-name" removes a fault. Returns 0, or -1 for an unknown name. */
int menu_parse(struct menu *m, const char *text);
const char *menu_item_name(enum menu_item item);
const char *menu_depth_name(enum menu_depth depth);
const char *menu_policy_name(enum menu_policy policy);
/* Draws settings that pass the check: one of a few usual sets, or sometimes unusual ones, with a lease of up to a day. shared: for an
 * object that has other groups in it. */
struct election_settings menu_settings(struct prng *random, bool shared);
/* Draws the settings of `run` whose lease has grown with the time to stop. In half of them the program is always loading. */
struct election_settings menu_grown_settings(struct prng *random);
/* Draws an unusual lease duration, renew deadline and retry period. The other settings of `s` are left to be completed. The result may
 * break a rule between settings, so the caller must check it and draw again. */
void menu_odd_durations(struct prng *random, bool shared, struct election_settings *s);

#endif
