/* Loads the configuration of a Pod from its service account, and applies the settings. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kube/internal.h"
#include "kube/kubeconfig.h"
#include "leasehold/errors.h"

static int read_file(const char *folder, const char *name, size_t max, bool needed, struct kube_bytes *ret, char **ret_path, char *message)
{
    char *path = kube_text_new("%s/%s", folder, name), reason[KUBE_REASON_MAX];
    if (!path)
        return kube_fail_memory(message);
    int error = 0;
    if (needed || kube_file_exists(path))
        error = kube_file_read(path, max, ret, reason);
    if (error != 0)
        kube_fail(message, error,
                  "KUBERNETES_SERVICE_HOST is set, but %s cannot be read (%s): is automountServiceAccountToken off for this Pod?", path,
                  reason);
    if (ret_path && error == 0)
        *ret_path = path;
    else
        free(path);
    return error;
}

static int read_namespace(struct kube_config *c, const char *folder, char *message)
{
    struct kube_bytes text = { NULL, 0 };
    int error = read_file(folder, "namespace", KUBE_FILE_MAX, false, &text, NULL, message);
    if (error != 0)
        return error;
    char *name = (char *)text.data;
    if (name)
        name[strcspn(name, " \t\r\n")] = '\0';
    error = kube_set_namespace(c, name, c->source, message);
    kube_bytes_free(&text);
    return error;
}

static int read_account(struct kube_config *c, const char *host, const char *port, const char *folder, char *message)
{
    char server[512], reason[KUBE_REASON_MAX];
    struct in6_addr address;
    bool bracket = inet_pton(AF_INET6, host, &address) == 1;
    snprintf(server, sizeof server, "https://%s%s%s:%s", bracket ? "[" : "", host, bracket ? "]" : "", port);
    int error = kube_set_server(c, server, "KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT:", message);
    if (error != 0)
        return error;
    c->source = kube_text_new("the service account in %s", folder);
    c->token_file = kube_text_new("%s/token", folder);
    if (!c->source || !c->token_file)
        return kube_fail_memory(message);
    if (kube_token_read(c->token_file, &c->token, reason) != 0)
        return kube_fail(message, LEASEHOLD_ERR_CONFIG,
                         "KUBERNETES_SERVICE_HOST is set, but the token in %s cannot be used (%s): is "
                         "automountServiceAccountToken off for this Pod?",
                         c->token_file, reason);
    error = read_file(folder, "ca.crt", KUBE_FILE_MAX, true, &c->ca, &c->ca_file, message);
    if (error == 0)
        error = kube_check_pem("the service account's ca.crt", &c->ca, "CERTIFICATE", false, message);
    return error != 0 ? error : read_namespace(c, folder, message);
}

/* Replaces fields of the service account by settings. */
static int apply_overrides(struct kube_config *c, const struct kube_overrides *o, char *message)
{
    struct kube_origin origin = { .file = "the settings", .options = o, .message = message };
    struct kubeconfig k = {};
    int error = kube_replace(&k.server, c->server, NULL) == 0 && kube_override(&k, o) == 0 ? 0 : kube_fail_memory(message);

    bool replaces_token = k.token || k.token_file || k.username;
    bool replaces_authority = k.ca_file || k.ca_data || k.insecure_skip_tls_verify;
    if (error == 0 && replaces_token) {
        c->token = kube_text_free(c->token);
        c->token_file = kube_text_free(c->token_file);
    }
    if (error == 0 && replaces_authority) {
        kube_bytes_free(&c->ca);
        c->ca_file = kube_text_free(c->ca_file);
    }

    c->server = kube_text_free(c->server);
    c->host = kube_text_free(c->host);
    c->path_prefix = kube_text_free(c->path_prefix);
    if (error == 0)
        error = kube_set_cluster(c, &origin, &k); /* keeps c->ca if `k` has no authority */
    if (error == 0)
        error = kube_set_user(c, &origin, &k);

    kubeconfig_clear(&k);
    return error;
}

int kube_load_account(struct kube_config *c, const struct kube_options *options, char message[MESSAGE_MAX])
{
    const char *host = kube_environment(options, "KUBERNETES_SERVICE_HOST");
    const char *port = kube_environment(options, "KUBERNETES_SERVICE_PORT");
    const char *folder = options->service_account_folder ? options->service_account_folder : KUBE_SERVICE_ACCOUNT_FOLDER;
    char *namespace_name = c->namespace_name; /* the namespace of a kubeconfig takes precedence */
    c->namespace_name = NULL;
    int error = read_account(c, host, port ? port : "443", folder, message);
    if (error == 0)
        error = apply_overrides(c, &options->overrides, message);
    if (error == 0 && namespace_name) {
        c->namespace_name = kube_text_free(c->namespace_name);
        error = kube_set_namespace(c, namespace_name, "the kubeconfig", message);
    }
    kube_text_free(namespace_name);
    return error;
}
