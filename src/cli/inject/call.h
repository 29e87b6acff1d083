/* A call of `inject` or `preflight`: its options, and the text of its input. Not here: what becomes of them (conversion.h). */
#ifndef LEASEHOLD_CLI_INJECT_CALL_H
#define LEASEHOLD_CLI_INJECT_CALL_H

#include "cli/run/config.h"
#include "inject/inject.h"

#define CALL_NEEDS_IMAGE "needs --image with the name of Leasehold's image in your registry"

enum {
    FLAG_IMAGE = FLAGS,
    FLAG_WORKLOAD,
    FLAG_CONTAINER,
    FLAG_REPLICAS,
    FLAG_RECREATE,
    FLAG_NO_SIDECAR,
    FLAG_SHARED,
    FLAG_RESOURCES,
    FLAG_ACCEPT,
    FLAG_LIVE,
    INJECT_FLAGS
};
static_assert((int)INJECT_FLAGS <= (int)FLAGS_MAX, "struct arguments has room for all values");

struct call {
    const struct arguments *arguments;
    const struct command *run, *release; /* the commands that the Pod executes */
    const char *default_image;           /* "": there is none */
    bool has_warned;                     /* of the options of `run`, so that a further conversion does not repeat it */

    /* Set by call_read(). */
    struct inject_request request;
    char *input;
    size_t input_size;
};

/* Reads the options and the input. Returns an exit code, after printing an error. Call call_free() in any case.
 *
 * From now on, the program ends if jansson gets no memory, so that no incomplete manifest is printed. */
int call_read(struct call *call);
void call_free(struct call *call);

/* True for the settings by which --live chooses the cluster. They do not go into the manifest. */
bool call_chooses_cluster(size_t setting);

/* Like malloc(), but ends the program if there is no memory. */
void *call_allocate(size_t size);

#endif
