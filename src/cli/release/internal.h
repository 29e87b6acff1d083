/* `leasehold release`: ends the lease of a candidate that was killed, so that the next one need not wait until the lease expires.
 *
 * The local lock proves that the candidate has ended (io/local_lock.h), and its file has the nonces by which we recognise the record
 * (election/release.h). Each file below calls only those above it. */
#ifndef LEASEHOLD_CLI_RELEASE_INTERNAL_H
#define LEASEHOLD_CLI_RELEASE_INTERNAL_H

#include <jansson.h>

#include "base/time.h"
#include "cli/client/api.h"
#include "io/local_lock.h"
#include "wire/dialect.h"

enum { FLAG_KEEP_RUNNING, FLAG_CGROUP, FLAG_CHILDREN_HOLD_LOCK, FLAG_HOLDER_IS_DEAD, FLAGS };
enum { AGAIN = -1 }; /* not an exit code: try again after a pause */

constexpr int64_t JUST_KILLED_NS = 1000 * NS_PER_MS; /* how long processes may need to end after they were killed */
constexpr int64_t LOOK_NS = 20 * NS_PER_MS;
constexpr int64_t LAST_NS = 5000 * NS_PER_MS; /* how long TERM waits for a release under way, or for a candidate that is being killed */

/* Processes that have ended: the message of the follower. */
struct ended {
    struct local_lock_claims claims;
    leasehold_time free_at; /* when the local lock was found free */
};

struct release {
    const char *command;
    const struct arguments *a;
    const struct dialect *dialect;
    struct ended ended;
    int64_t until_ns; /* when the lease has expired anyway */
    int64_t limit_ns; /* of the next request */
    int signal_fd;    /* -1: signals end the command */
    bool signalled;
    int wake_fd; /* readable when a later candidate has died, too; -1: never */
    bool has_news;
    struct api *api;
    bool has_complained;    /* about a server that does not answer */
    bool optional;          /* nothing is logged if the group has nothing to release */
    struct record declared; /* the record whose holder is declared dead; RECORD_ABSENT: not read yet */
    bool has_asked;         /* its heirs promise nothing more */
};

/* ---- wait.c ---- */

/* Returns the candidates' lease, as far as it is known without their record. */
int64_t release_assumed_lease_ns(const struct release *r);

/* Notes how long the lease lasts. */
void release_expect_end(struct release *r, int64_t lease_ns);

/* Pauses. Returns false if it is useless to go on: the lease has expired, or there is a newer report of the follower, which names the same
 * processes and those that have died since. */
bool release_rest(struct release *r, int64_t pause_ns);

/* Prints why a release was given up, unless the next one follows at once. */
void release_complain(const struct release *r, const char *what, const char *why);

/* ---- children.c ---- */

/* Waits for the proof. Returns EXIT_OK, or EXIT_NOT_PROVEN after printing why. */
int release_await_children(struct release *r);

/* ---- requests.c ---- */

/* Sends a request within the time that is left. */
void release_request(struct release *r, const char *method, const char *path, const char *body, struct api_answer *ret);

/* Returns AGAIN if another try may succeed, or an exit code after printing an error. */
int release_judge_failure(struct release *r, const char *verb, const struct api_answer *answer);

/* Replaces exactly the object that was read: it has its uid and resourceVersion. So no write of another process can get lost, and a late
 * write of the dead process cannot undo this one. `error`: the object is incomplete. */
int release_replace(struct release *r, const char *path, json_t *object, int error);

/* Replaces the record `held` by its release. */
int release_write(struct release *r, const char *group, const char *path, json_t *object, const struct record *held);

/* ---- declared.c ---- */

/* An operator declares that the holder is dead. A renewal disproves this. */
int release_judge_declared(struct release *r, const char *group, const char *path, json_t *object, const struct record *found);

/* ---- groups.c ---- */

/* Releases what the processes in r->ended have held. Returns EXIT_OK, or the first other exit code. */
int release_all(struct release *r);

/* ---- sidecar.c ---- */

/* Returns the exit code. */
int release_keep_running(struct release *r, const char *path);

#endif
