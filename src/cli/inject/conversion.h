/* One pass of src/inject over the input of a call. Here: what the command line of `run` needs in a Pod. Not here: printing the result. */
#ifndef LEASEHOLD_CLI_INJECT_CONVERSION_H
#define LEASEHOLD_CLI_INJECT_CONVERSION_H

#include "cli/inject/call.h"

struct conversion {
    struct inject_request request;
    struct inject result;         /* points to `request` */
    char *output;                 /* YAML; it is of use only with EXIT_OK */
    bool lacks_image;             /* neither the request nor the input names Leasehold's image */
    bool is_complete;             /* the workload, its command and the options of `run` are known */
    char failover[MESSAGE_MAX];   /* how long a failover takes */
    char outage[MESSAGE_MAX];     /* which outage the worker outlives, and the price of that; "": none */
    char short_stop[MESSAGE_MAX]; /* a warning that the worker gets less than its drain timeout in an outage; "": none */
    int code;                     /* the exit code */
};

/* Converts the input as `request` says. Prints only what is wrong with the options of `run`. Free *ret with conversion_free(). */
void conversion_make(const struct call *call, const struct inject_request *request, struct conversion *ret);
void conversion_free(struct conversion *c);

#endif
