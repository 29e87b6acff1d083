#include "cli/inject/command.h"

#include "cli/inject/messages.h"
#include "inject/preflight.h"

#define PREFLIGHT_HEAD                                                                                                                     \
    "# Only for `kubectl create`: as a post-renderer or in Git, this would replace your application.\n"                                    \
    "# To remove it, in its namespace: kubectl delete pod,role,rolebinding,serviceaccount -l " PREFLIGHT_LABEL "\n"

struct setting inject_flags[INJECT_FLAGS + 1] = {
    [FLAG_IMAGE] = { "image", 0, "IMAGE",
                     .help = "image from which the Pods copy the static binary of Leasehold; required, except with a published binary [the "
                             "image of Leasehold that a converted workload already has, else the image of the release]" },
    [FLAG_WORKLOAD] = { "workload", 0, "NAME", .help = "Deployment or StatefulSet to convert [the only one]",
                        .traits = SETTING_NAMES_TARGET },
    [FLAG_CONTAINER] = { "container", 0, "NAME", .help = "container to convert [the only one]", .traits = SETTING_NAMES_TARGET },
    [FLAG_REPLICAS] = { "replicas", 0, "N",
                        .help = "run N Pods with rolling updates; without --live, only for a workload that is new or converted already "
                                "[keep the "
                                "replicas, and use Recreate; with --live, a converted workload keeps both as they are]" },
    [FLAG_NO_SIDECAR] = { "no-sidecar", 0, NULL,
                          .help = "omit the releaser, which releases the lease after a crash; for Kubernetes before 1.29" },
    [FLAG_SHARED] = { "shared-volumes", 0, NULL, .help = "declare that all Pods can mount the volumes at the same time" },
    [FLAG_RESOURCES] = { "helper-resources", 0, "LIST", .help = "requests and limits of the added containers, like cpu=50m,memory=32Mi",
                         .traits = SETTING_IS_NEWER },
    [FLAG_LIVE] = { "live", 0, NULL,
                    .help = "print the step that is safe now in the cluster that --kubeconfig, --context and -n choose; run it twice to "
                            "convert",
                    .traits = SETTING_IS_NEWER },
};

static int filter(const struct call *call)
{
    struct conversion c;
    conversion_make(call, &call->request, &c);
    if (c.code == EXIT_OK) {
        messages_print_notes(call->arguments, &c.result);
        fputs(call->request.is_preflight ? PREFLIGHT_HEAD : "", stdout);
        fputs(c.output, stdout);
    } else {
        messages_print_failure(call->arguments, &c);
    }
    conversion_free(&c);
    return c.code;
}

static int ask_cluster(struct call *call, live_function *live)
{
    struct conversion input;
    struct inject_request request = call->request;
    request.is_preflight = false;
    request.is_live = true;
    conversion_make(call, &request, &input);
    call->has_warned = true;

    int code = input.code;
    if (input.is_complete && code != EXIT_USAGE)
        code = live(call, &input.result);
    else
        messages_print_failure(call->arguments, &input);
    conversion_free(&input);
    return code;
}

int cli_inject(struct arguments *a, const struct command *run, const struct command *release, const char *default_image,
               live_function *live)
{
    struct call call = { .arguments = a, .run = run, .release = release, .default_image = default_image };
    int code = call_read(&call);
    if (code == EXIT_OK)
        code = a->values[FLAG_LIVE] ? ask_cluster(&call, live) : filter(&call);
    call_free(&call);
    return code;
}
