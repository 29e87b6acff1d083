/* When the probes of the worker are due, and what their results mean, as a pure state machine (docs/supervisor.md#probes).
 *
 *   IDLE --- the worker starts ---> RUNNING --- the startup or liveness probe fails too often ---> FAILED, for ever
 *    ^                               |   ^
 *    +------- it is to end ----------+   +---> PAUSED: time stands still
 *
 * Until a probe has succeeded once, it has extra attempts between those of its period, so that a handover does not take a period longer.
 * Their failures do not count. On trial, the liveness probe also has them during its delay: waiting for its end would keep the Pod unready.
 *
 * While the keeper withholds the stop signal of a starting worker, the probe that shows its start goes on in IDLE, and cannot fail.
 *
 * Not here: the processes of the attempts, and the log (vitals_runner.h). */
#ifndef LEASEHOLD_CLI_RUN_VITALS_H
#define LEASEHOLD_CLI_RUN_VITALS_H

#include "base/time.h"
#include "cli/run/vital_spec.h"

constexpr int64_t VITALS_START_MAX_NS = NS_PER_S * 3600 * 24 * 365; /* keeps sums of times from overflowing */

enum vitals_state { VITALS_IDLE = 0, VITALS_RUNNING, VITALS_PAUSED, VITALS_FAILED };

/* A worker has started when it has passed its startup probe, or else its readiness probe, or else its liveness probe. */
enum vitals_start { VITALS_NO_WORKER = 0, VITALS_STARTING, VITALS_START_AWAITED, VITALS_STARTED };

/* UNKNOWN: the attempt could not be started. As for the kubelet, that is neither a success nor a failure. */
enum vital_result { VITAL_UNKNOWN = 0, VITAL_SUCCESS, VITAL_FAILURE };

/* Times are ages of the worker: how long it has run, without pauses. */
struct vital {
    int64_t first_ns, next_ns; /* when the first attempt was due, and when the next one is */
    int64_t counts_ns;         /* a failure counts if its attempt begins at this time or later */
    int64_t began_ns;
    int64_t successes, failures; /* in a row */
    enum vital_result last;
    bool is_awaited; /* an attempt has begun, and its result is still wanted */
    bool has_succeeded;
    bool passes; /* by its thresholds */
};

/* Start with `specs`, and the rest zero. All `now_ns` are of the same clock. */
struct vitals {
    const struct vital_spec *specs; /* one for each kind */
    bool is_on_trial;               /* set it before vitals_start() if the worker must prove its revision */
    enum vitals_state state;
    enum vitals_start start;
    enum vital_kind failed;       /* in VITALS_FAILED */
    int64_t origin_ns, paused_ns; /* when the worker's age was 0, and when it was paused */
    struct vital each[VITALS];
};

/* What happens to the worker. Call vitals_end() as soon as it is asked to stop, or has exited. */
void vitals_start(struct vitals *v, int64_t now_ns);
void vitals_pause(struct vitals *v, int64_t now_ns);
void vitals_resume(struct vitals *v, int64_t now_ns);
void vitals_end(struct vitals *v);
/* Its stop signal is withheld; and it is gone. */
void vitals_await_start(struct vitals *v);
void vitals_forget_start(struct vitals *v);

/* Returns when the next attempt is due; INT64_MAX: none is planned. */
int64_t vitals_due_ns(const struct vitals *v, enum vital_kind kind);
void vitals_begin_attempt(struct vitals *v, enum vital_kind kind, int64_t now_ns);
/* Ignores a result that is not awaited. Returns true if it has reached a threshold. */
bool vitals_end_attempt(struct vitals *v, enum vital_kind kind, int64_t now_ns, enum vital_result result);

/* True if the worker runs, and Kubernetes would call it started. */
bool vitals_have_started(const struct vitals *v);
/* True if it would also call it ready. */
bool vitals_are_ready(const struct vitals *v);
/* True if it is ready, and the last attempt of its liveness probe, if there was one, has not failed. On trial, there must be one. */
bool vitals_pass(const struct vitals *v);

/* Returns how long after its start a worker may take to pass, by the delays and thresholds of its probes. 0 without probes.
 * With `has_started`: how long after it has passed its startup probe. */
int64_t vitals_start_limit_ns(const struct vital_spec specs[VITALS], bool has_started);

#endif
