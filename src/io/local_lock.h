/* A file that is locked as long as a candidate or any process of its work lives (docs/internals/design.md, rule "own record"). A new
 * candidate that can lock the file knows that its predecessor and all of its work have ended. The file also contains the predecessor's
 * nonce, by which the new candidate recognises the predecessor's record.
 *
 * The lock is one of flock(2). It belongs to the open file description, which child processes inherit. The kernel releases it when the last
 * of these processes has ended, also if it was killed. A process that closes the inherited descriptor no longer holds the lock, see
 * docs/safety.md.
 *
 * `leasehold release` also waits for the lock, to learn that the candidate was killed. It never keeps it.
 *
 * Here: the lock, and the nonces in the file. Not here: what a candidate may do with a predecessor's record (src/election). */
#ifndef LEASEHOLD_IO_LOCAL_LOCK_H
#define LEASEHOLD_IO_LOCAL_LOCK_H

#include <stddef.h>
#include <stdint.h>

#include "base/message.h"

enum {
    LOCAL_LOCK_PREDECESSORS = 4, /* nonces kept in the file; older ones are dropped */
};

/* Opens and locks the file `path`. Creates it if necessary (mode 0600); its folder must exist. `path` can also be "fd:N", an open file that
 * the caller has locked; the caller still owns that descriptor. The descriptor stays open over exec(2), so that the work inherits it, and
 * can only read the file: a worker of another user cannot name other predecessors.
 *
 * A file with other content than a local lock's is rejected with EEXIST, unless it is given as "fd:N".
 *
 * Returns 1 and *ret_fd. Otherwise sets *ret_fd to -1, writes the reason to `message`, and returns 0 if another process holds the lock,
 * LEASEHOLD_ERR_SYSTEM with errno, or LEASEHOLD_ERR_UNSUPPORTED if other machines may not see locks on this file system. */
int local_lock_take(const char *path, int *ret_fd, char message[MESSAGE_MAX]);

enum local_lock_work {
    /* In this process, and in processes that it has started. */
    LOCAL_LOCK_WORK_BELOW,
    /* The same, and this process, or the `leasehold run` that has started it, is PID 1 of its PID namespace. The kernel kills all other
     * processes of the namespace when that one ends, so `leasehold release` needs no other proof that the work has ended. */
    LOCAL_LOCK_WORK_ENDS_WITH_INIT,
    /* In programs that this process did not start, as with `leasehold sidecar`. They can outlive it, and do not hold the lock. So neither
     * `leasehold release` nor a candidate with work of its own finds the nonce. Only the next process of this kind does: the same programs
     * rely on it, and go on working. */
    LOCAL_LOCK_WORK_ELSEWHERE,
};

/* Writes the nonce `own` of this process into the file, and returns those of its predecessors in *ret_predecessors (0: none). Ignores the
 * nonces if the file is a copy, or if the machine was started anew since they were written: a clone of a running machine looks the same.
 *
 * `work` says where the work is, and so what the end of this process proves.
 *
 * Returns 0, or an error. LEASEHOLD_ERR_SYSTEM with errno: the nonce could not be written, so the next process will have to wait until our
 * lease expires; *ret_predecessors is valid. LEASEHOLD_ERR_STATE: another living process has already claimed this open file;
 * *ret_predecessors is empty. LEASEHOLD_ERR_ARGUMENT: the file has other content, which stays; *ret_predecessors is empty. */
int local_lock_claim(int fd, uint64_t own, enum local_lock_work work, uint64_t ret_predecessors[LOCAL_LOCK_PREDECESSORS]);

/* ---- for `leasehold release` ---- */

/* What the file says about the processes that have claimed it. */
struct local_lock_claims {
    uint64_t nonces[LOCAL_LOCK_PREDECESSORS];     /* the newest first; 0: none */
    bool ends_with_init[LOCAL_LOCK_PREDECESSORS]; /* for each nonce, see local_lock_claim() */
    bool had_work_elsewhere;                      /* the file has only nonces that are not returned: LOCAL_LOCK_WORK_ELSEWHERE */
};

/* Finds out whether the processes that held the lock have ended. With `waits`, first waits until no process holds it. Holds the lock itself
 * only while it reads the file.
 *
 * Returns 1 if the lock was free: then all processes in *ret have ended. Returns 0 if another process holds it. Else writes a message and
 * returns an error as local_lock_take() does; errno is ENOENT if only the file itself is missing. */
int local_lock_look(const char *path, bool waits, struct local_lock_claims *ret, char message[MESSAGE_MAX]);

/* Waits until a process has claimed the file whose nonce is not `known`. Does not touch the lock, and needs no CPU time. */
void local_lock_await_claim(const char *path, uint64_t known);

#endif
