/* Replaces files.c, kubeconfig.c and yaml_json.c in a build without kubeconfig (LEASEHOLD_KUBECONFIG=OFF). Here it is an error, with a
 * message, to name a kubeconfig, or a context, cluster or user in one. */
#include "base/bug.h"
#include "kube/internal.h"
#include "kube/kubeconfig.h"
#include "kube/yaml_json.h"
#include "leasehold/errors.h"

int kube_files_read(const struct kube_options *options, struct kube_files *ret, char message[MESSAGE_MAX])
{
    const struct {
        const char *name, *value;
    } given[] = {
        { "kubeconfig", options->kubeconfig }, { "KUBECONFIG", kube_environment(options, "KUBECONFIG") },
        { "context", options->context },       { "cluster", options->overrides.cluster },
        { "user", options->overrides.user },
    };
    for (size_t i = 0; i < sizeof given / sizeof given[0]; i++)
        if (kube_given(given[i].value))
            return kube_fail(message, LEASEHOLD_ERR_UNSUPPORTED,
                             "%s is %.*s, but this build reads no kubeconfig: run it in a Pod, give a --server, or take a build that does",
                             given[i].name, KUBE_SHOW(given[i].value));
    *ret = (struct kube_files){};
    return 0;
}

void kube_files_free(struct kube_files *)
{
}

const char *kube_files_none(void)
{
    return "no Kubernetes configuration was found: this is not a Pod (KUBERNETES_SERVICE_HOST is not set), and this build reads no "
           "kubeconfig; give a --server";
}

int kubeconfig_parse(const char *, const struct kubeconfig_source *, size_t, const struct kubeconfig_choice *, struct kubeconfig *,
                     char[MESSAGE_MAX])
{
    bug_stop(__FILE__, __LINE__); /* never called, because kube_files_read() returns no file */
}

json_t *kube_yaml_to_json(const char *what, const char *, size_t, char message[MESSAGE_MAX])
{
    (void)kube_fail(message, LEASEHOLD_ERR_UNSUPPORTED, "%s is YAML, which this build does not read: write JSON", what);
    return NULL;
}

json_t *kube_yaml_first_to_json(const char *what, const char *text, size_t size, char message[MESSAGE_MAX])
{
    return kube_yaml_to_json(what, text, size, message);
}
