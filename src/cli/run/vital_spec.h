/* A Probe object of Kubernetes, as --startup-probe, --liveness-probe and --readiness-probe take it. The code calls these probes of the
 * worker "vitals", since src/status_server is our own HTTP endpoints.
 *
 * Here: its fields, their defaults, and their errors. Not here: when it runs (vitals.h), and how (vital_attempt.h). */
#ifndef LEASEHOLD_CLI_RUN_VITAL_SPEC_H
#define LEASEHOLD_CLI_RUN_VITAL_SPEC_H

#include <jansson.h>
#include <stdint.h>

#include "cli/options/command.h"

enum vital_kind { VITAL_STARTUP = 0, VITAL_LIVENESS, VITAL_READINESS, VITALS };
enum vital_action { VITAL_NONE = 0, VITAL_HTTP, VITAL_TCP, VITAL_EXEC };
enum { VITAL_HOST_MAX = 253 };

/* A preStop hook is read like a probe. It has no option: the manual shows this variable, and manifests have it. */
#define PRE_STOP_VARIABLE "LEASEHOLD_PRE_STOP"

extern const char *const vital_spec_names[VITALS];

/* All zero: there is no such probe. */
struct vital_spec {
    enum vital_action action;
    int delay_s, period_s, timeout_s;
    int success_threshold, failure_threshold;
    int grace_s; /* 0: not set */
    bool is_hook;

    const char *text; /* borrowed */
    json_t *object;   /* owned; the next fields point into it */
    const char *scheme, *host, *path;
    int port;
    json_t *headers; /* objects with a name, and perhaps a value; NULL: none */
    json_t *command; /* strings, at least one */
};

/* Reads the JSON in `text`, which is NULL if there is no such probe. Returns true, or false with a message. Call vital_spec_free() in any
 * case. */
bool vital_spec_read(enum vital_kind kind, const char *text, struct vital_spec *ret, char message[FLAGS_MESSAGE_MAX]);
/* The same for the value of PRE_STOP_VARIABLE. */
bool vital_spec_read_hook(const char *text, struct vital_spec *ret, char message[FLAGS_MESSAGE_MAX]);
void vital_spec_free(struct vital_spec *s);

#endif
