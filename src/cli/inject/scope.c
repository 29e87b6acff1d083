#include "cli/inject/scope.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/command_text.h"
#include "base/time.h"
#include "cli/daemon/events_log.h"
#include "cli/output/log.h"
#include "inject/tree.h"

enum { TIMEOUT_S = 35 }; /* a webhook may take 30 s */

/* The options of the call are for a Pod, so the variables and files of this machine have not been read. Returns false after printing an
 * error. */
static bool read_settings(const struct arguments *a, struct arguments *ret)
{
    static struct command client = { .settings = SETTING_FOR_SERVER };
    int code;
    client.name = a->command->name;
    if (!flags_parse(&client, run_flags, false, 1, a->words, ret, &code))
        return false;

    events_log(ret);
    for (size_t i = 0; i < SETTINGS; i++) {
        const char *value = call_chooses_cluster(i) ? a->given->values[i].text : NULL;
        if (value && leasehold_options_set(ret->options, settings_table[i].name, value) < 0) {
            cli_log(client.name, "%s", leasehold_options_error(ret->options));
            return false;
        }
    }
    return true;
}

/* Writes the namespace that kubectl and Helm use if nothing names one. Outside a Pod, it leaves `ret` as it is. */
static void read_pod_namespace(char ret[DNS_LABEL_MAX + 1])
{
    const char *variable = getenv("POD_NAMESPACE");
    if (!getenv("KUBERNETES_SERVICE_HOST") || access(KUBE_SERVICE_ACCOUNT_FOLDER "/token", F_OK) != 0)
        return;

    FILE *file = fopen(KUBE_SERVICE_ACCOUNT_FOLDER "/namespace", "re");
    if (variable && variable[0])
        snprintf(ret, DNS_LABEL_MAX + 1, "%s", variable);
    else if (file && fgets(ret, DNS_LABEL_MAX + 1, file))
        ret[strcspn(ret, " \t\r\n")] = '\0';
    if (file)
        fclose(file);
}

bool scope_open(const struct call *call, const struct inject *input, struct scope *ret)
{
    const struct arguments *a = call->arguments;
    const char *named = a->given->values[SETTING_NAMESPACE].text, *own = tree_text(input->workload, "metadata.namespace");
    *ret = (struct scope){ .known = { .input = input, .replicas = call->request.replicas, .cluster_options = ret->client.options } };
    if (named && own[0] && strcmp(named, own) != 0) {
        cli_log(a->command->name, "the input puts %s into the namespace %s, but -n names %s: omit -n, or change the input",
                tree_text(input->workload, "metadata.name"), own, named);
        return false;
    }
    if (!read_settings(a, &ret->settings))
        return false;

    struct cluster_client *c = &ret->client;
    struct patience patience = patience_begin(TIMEOUT_S * NS_PER_S, false);
    if (api_open(&ret->settings, &patience, &c->api, ret->error) != 0)
        return true;

    ret->known.names_namespace = (named && named[0]) || own[0];
    c->namespace_ = own[0] ? own : api_namespace(c->api);
    ret->known.namespace_ = c->namespace_;
    c->timeout_ns = patience.timeout_ns;
    command_text_add(c->options, " --kubeconfig=", ret->settings.options->values[SETTING_KUBECONFIG].text);
    command_text_add(c->options, " --context=", api_config(c->api)->context);
    command_text_add(c->options, " --namespace=", c->namespace_);

    bool is_chosen = own[0] || options_value(ret->settings.options, SETTING_NAMESPACE)[0] || api_config(c->api)->has_own_namespace;
    if (!is_chosen)
        read_pod_namespace(ret->pod_namespace);
    if (ret->pod_namespace[0] && strcmp(ret->pod_namespace, c->namespace_) != 0)
        ret->known.kubectl_namespace = ret->pod_namespace;
    return true;
}

void scope_close(struct scope *s)
{
    api_close(s->client.api);
    flags_free(&s->settings);
}
