/* A test double for programs that use libleasehold. Link your test with leasehold-testing instead of leasehold, not with both. It has the
 * same functions, but the API server is in memory, and the clocks stand still until your test moves them.
 *
 *     leasehold_service_open(&s, NULL);
 *     leasehold_group_open(&g, s, "reports", LEASEHOLD_CANDIDATE, NULL);
 *     leasehold_testing_make_leader(g);                      your program can now read STARTED_LEADING
 *     leasehold_testing_lose(g);                             STOP_WORK: another process leads, so stop at once
 *     leasehold_testing_hang(s, true);                       the server no longer answers …
 *     leasehold_testing_advance(s, 10 * 1000000000ull);      … and the term ends at its renew deadline
 *
 * Code that belongs to both the program and its tests needs only the headers. With CMake, put it into an OBJECT library that links
 * leasehold::headers. Then link the program with leasehold::leasehold, and the test with leasehold::testing.
 *
 * Each run gives the same result. The server answers without any delay, during the next leasehold_service_dispatch() or within one of the
 * functions below. The settings kubeconfig and context are ignored. Where events have times of CLOCK_BOOTTIME, they are times of the
 * virtual clock, leasehold_testing_now_ns(). Each service has its own server and clocks, unless you call leasehold_testing_share().
 *
 * The double also differs from the real library in these points:
 *  - leasehold_service_fd() returns the same descriptor after leasehold_service_start_thread(). The real library returns another one, so
 *    your program must get it again. A test with the double does not notice if it forgets that.
 *  - leasehold_service_idle() never waits, and leasehold_fence_guard() kills nothing.
 *  - The settings local-lock and outlive are ignored.
 *
 * Functions that return int return 0 or a negative LEASEHOLD_ERR_*, and a NULL argument gives LEASEHOLD_ERR_ARGUMENT, unless a function
 * says otherwise. Any thread may call them. The log function must not. */
#ifndef LEASEHOLD_TESTING_H
#define LEASEHOLD_TESTING_H

#include <leasehold/leasehold.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Lets several services share one server and its clocks, for tests with several candidates.
 *
 * Services that you open with `o` after this call use the server and the clocks of `s`. NULL: each gets its own again. Do not free `s`
 * before you have opened those services. After that you may. */
LEASEHOLD_EXPORT int leasehold_testing_share(leasehold_options *o, leasehold_service *s);

/* Returns the time of the virtual CLOCK_BOOTTIME in nanoseconds; 0 for NULL. */
LEASEHOLD_EXPORT uint64_t leasehold_testing_now_ns(const leasehold_service *s);

/* Moves the clocks forward by `ns` nanoseconds. All timers on the way fire at their time, in every service that shares the server. Your
 * program can then read the events. */
LEASEHOLD_EXPORT int leasehold_testing_advance(leasehold_service *s, uint64_t ns);

/* Moves the clocks forward by `ns` nanoseconds while all services sleep. It is as if the processes were stopped or the machine were
 * suspended. Then the services wake up. */
LEASEHOLD_EXPORT int leasehold_testing_freeze(leasehold_service *s, uint64_t ns);

/* Makes this candidate the leader. If another candidate holds the lock, the lock is released first.
 *
 * The clocks move as far as the election needs, at most ten minutes. When this function returns, leasehold_group_is_leading() is true, and
 * your program can read STARTED_LEADING.
 *
 * Errors: LEASEHOLD_ERR_STATE (the group is an observer, is closing or has closed, or the work of its last term was not reported as
 * stopped), LEASEHOLD_ERR_TIMEOUT (the candidate does not become the leader, because the server hangs or rejects requests, or because
 * another service acquires the lock first). */
LEASEHOLD_EXPORT int leasehold_testing_make_leader(leasehold_group *g);

/* Gives the lock to another process, which the library simulates. A leader notices it at once: it gets STOP_WORK with
 * leasehold_event_must_kill().
 *
 * `identity` is the name of that process; NULL: "somebody-else". It renews its lease until leasehold_testing_let_go() or
 * leasehold_testing_make_leader() ends that. */
LEASEHOLD_EXPORT int leasehold_testing_let_lead(leasehold_group *g, const char *identity);

/* Takes the lock from this candidate: calls leasehold_testing_let_lead() with the identity NULL. */
LEASEHOLD_EXPORT int leasehold_testing_lose(leasehold_group *g);

/* Ends the other process of leasehold_testing_let_lead(). If `released` is true, it releases the lock. If not, it crashes, and its lease
 * must expire. */
LEASEHOLD_EXPORT int leasehold_testing_let_go(leasehold_group *g, bool released);

/* Lets the server hang: it accepts requests but never answers, and watches report nothing. With false, it works again. */
LEASEHOLD_EXPORT int leasehold_testing_hang(leasehold_service *s, bool hangs);

/* Cuts the connection to the server, so that it cannot be reached. With false, it can be reached again. */
LEASEHOLD_EXPORT int leasehold_testing_cut(leasehold_service *s, bool cut);

/* Lets the server answer every request with this HTTP status (300 to 599). With 0, it works again. */
LEASEHOLD_EXPORT int leasehold_testing_refuse(leasehold_service *s, int status);

/* Makes or changes a Pod. The Pod is running, is in the namespace of `s`, and has its own IP address.
 *
 * `labels` have the form of the setting selector: "app=reports,tier=web". They are added to the labels that the Pod has already; NULL:
 * none.
 *
 * Errors: LEASEHOLD_ERR_ARGUMENT (Kubernetes does not allow the name or a label), LEASEHOLD_ERR_MEMORY. */
LEASEHOLD_EXPORT int leasehold_testing_put_pod(leasehold_service *s, const char *name, const char *labels, bool ready);

/* Deletes a Pod. If you make one of the same name later, it is another Pod, with another uid. Errors: LEASEHOLD_ERR_STATE (there is no such
 * Pod). */
LEASEHOLD_EXPORT int leasehold_testing_delete_pod(leasehold_service *s, const char *name);

/* Copies the lock object as JSON text, cut to the size of the buffer. Also after the group or its service has closed, so a test can look
 * whether the lock was released.
 *
 * Returns the length of the whole text; 0 and "" if there is no lock. Errors: LEASEHOLD_ERR_STATE (the service was freed: call this before
 * leasehold_service_unref()), LEASEHOLD_ERR_ARGUMENT, LEASEHOLD_ERR_FORKED. */
LEASEHOLD_EXPORT int leasehold_testing_lock(leasehold_group *g, char *ret, size_t size);

#ifdef __cplusplus
}
#endif

#endif
