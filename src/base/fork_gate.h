/* Keeps fork(2) and our use of libcurl apart. A child has only the thread that forked. If another thread held a lock of OpenSSL at that
 * moment, the child would hang in its first use of TLS.
 *
 * So code that may take such a lock runs inside the *gate*. Any number of threads may be inside. A handler of pthread_atfork(3) closes the
 * gate, waits until they have left, and opens it again after the fork. The child always begins with an open gate.
 *
 * Inside the gate, never call the program (its log function, a listener), lock the mutex of a service, or look up a name: the thread that
 * forks may hold a lock that these need. All waits have a limit, after which the thread goes on without protection. The gate has no lock of
 * its own, so a signal handler may fork. Each copy of the library in a process has its own gate. */
#ifndef LEASEHOLD_BASE_FORK_GATE_H
#define LEASEHOLD_BASE_FORK_GATE_H

#include "base/time.h"

/* The longest delay of fork(). The rest of the promised second is for the scheduler. */
constexpr int64_t FORK_GATE_FORK_WAIT_NS = 900 * NS_PER_MS;
/* The longest wait to enter. Another fork handler may need a lock that the entering thread holds. */
constexpr int64_t FORK_GATE_ENTRY_WAIT_NS = 2 * NS_PER_S;

struct fork_gate_pass {
    bool is_counted; /* false for a nested entry, and before fork_gate_install() */
    int cancel_state;
};

/* Registers the fork handler at the first call in a process. That is never undone. Until then the other functions do nothing. Returns 0 or
 * LEASEHOLD_ERR_MEMORY. */
int fork_gate_install(void);

/* Between these two calls no other thread forks, and pthread_cancel() does not end this one. They may be nested. Both keep errno, and make
 * no system call unless a thread forks. */
struct fork_gate_pass fork_gate_enter(void);
void fork_gate_leave(struct fork_gate_pass pass);

/* Call this last in a thread of ours that may have used libcurl. It frees OpenSSL's data of the thread, which takes locks. Otherwise
 * OpenSSL does that when the thread ends, outside the gate. */
void fork_gate_end_thread(void);

#endif
