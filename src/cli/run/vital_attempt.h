/* One attempt of a probe of the worker, by the rules of the kubelet.
 *
 * It shares no connection, proxy or credential with the election. It normally has a process of its own, which vitals_runner.c starts
 * as `leasehold __probe KIND [USER]`. The Probe object is in the environment, since its headers can be secret. */
#ifndef LEASEHOLD_CLI_RUN_VITAL_ATTEMPT_H
#define LEASEHOLD_CLI_RUN_VITAL_ATTEMPT_H

#include "cli/run/vital_spec.h"

#define VITAL_ATTEMPT_COMMAND "__probe"
#define VITAL_HOOK_COMMAND "__pre-stop"
#define VITAL_ATTEMPT_VARIABLE "_LEASEHOLD_PROBE"

/* `words`: KIND, perhaps the user of an exec probe, then NULL. Exits with 0 after a success. Otherwise the last line on stderr has the
 * reason. Writes to stdout only if the attempt could not be started. */
[[noreturn]] void vital_attempt_main(char **words);

/* Runs the hook in PRE_STOP_VARIABLE, and exits with 0 after a success. The keeper starts it as `leasehold __pre-stop`, with the user and
 * the variables of the worker. The kubelet starts it as `leasehold __pre-stop -- COMMAND`, the stand-in of supervisor/stand_in.h. */
[[noreturn]] void vital_attempt_hook_main(char **words);

/* An attempt of httpGet or tcpSocket in the calling process. It starts no thread and never blocks, unless its host needs a lookup. */
struct vital_request;

bool vital_request_needs_lookup(const struct vital_spec *s);
/* Borrows `s`, and starts its time limit. Returns NULL without memory. */
struct vital_request *vital_request_new(const struct vital_spec *s);
/* Takes NULL, returns NULL. */
struct vital_request *vital_request_free(struct vital_request *r);
/* Call it until it returns a string, which lives as long as `r`: "" after a success, otherwise the reason of the failure. */
const char *vital_request_step(struct vital_request *r);

#endif
