/* What the resources, the state, the events and the logs of the check's Pod mean. Pure functions. */
#ifndef LEASEHOLD_CLI_PREFLIGHT_OUTCOME_H
#define LEASEHOLD_CLI_PREFLIGHT_OUTCOME_H

#include <jansson.h>
#include <stdint.h>

#include "cli/doctor/report.h"

enum {
    OUTCOME_LIMIT_S = 360,      /* five minutes for slow pulls, and one for the rest */
    OUTCOME_AUTOSCALER_S = 30,  /* in this time, an autoscaler of nodes announces that it adds one */
    OUTCOME_WITHOUT_POD_S = 60, /* in this time, a check that goes on creates its Pod */
};

enum outcome_state {
    OUTCOME_WAITS,   /* the container of the check has not started */
    OUTCOME_RUNS,    /* it runs, and has a log */
    OUTCOME_STOPPED, /* the Pod will do no more */
};

struct outcome {
    enum outcome_state state;
    char text[DOCTOR_TEXT_MAX]; /* what the Pod waits for, or why it has stopped */
    const char *advice;         /* in case that the Pod gets no further, and its log has no verdict; static */
    const char *container;      /* the container whose log tells more; it points into the Pod. NULL: none */
};

/* Warns if `container` gets no CPU request, or the Pod too small a one.
 * `pod` is the server's answer, so it has what LimitRanges and webhooks add. */
void outcome_of_resources(json_t *pod, const char *container, struct doctor_report *r);

/* `container` is that of the check. `events` are those of the Pod, the oldest first, or NULL. */
void outcome_of_pod(json_t *pod, const char *container, json_t *events, int64_t waited_s, struct outcome *ret);

/* If the log has the verdict of `doctor`, adds its findings and returns true. Lines of other programs are ignored. */
bool outcome_of_log(const char *log, bool is_verbose, struct doctor_report *r);

/* Adds the failure of a Pod that has given no verdict. `log` is that of o->container, or "". */
void outcome_explain(const struct outcome *o, const char *log, struct doctor_report *r);

/* True if the check that has these objects has ended, or is past its time limit. `now_us` is the time of the server. */
bool outcome_is_over(json_t *objects, int64_t now_us);

#endif
