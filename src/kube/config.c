#include "kube/config.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kube/exec.h"
#include "kube/internal.h"
#include "kube/kubeconfig.h"
#include "leasehold/errors.h"

struct kube_config *kube_config_free(struct kube_config *c)
{
    if (!c)
        return NULL;
    char *texts[] = {
        c->source,          c->server,         c->host,     c->path_prefix, c->tls_server_name, c->token,   c->token_file,
        c->namespace_name,  c->key_passphrase, c->username, c->password,    c->impersonation,   c->ca_file, c->client_certificate_file,
        c->client_key_file, c->context
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        kube_text_free(texts[i]);
    free(c->ssl_cert_file);
    free(c->ssl_cert_dir);
    kube_proxy_clear(&c->proxy);
    kube_bytes_free(&c->ca);
    kube_bytes_free(&c->client_certificate);
    kube_bytes_free(&c->client_key);
    kube_login_free(c->login);
    kube_exec_free(c->exec);
    free(c);
    return NULL;
}

/* Logs a decision that may surprise the user. */
static void __attribute__((format(printf, 3, 4))) log_decision(const struct kube_options *options, bool is_warning, const char *format, ...)
{
    char message[MESSAGE_MAX];
    va_list arguments;
    if (!options->log)
        return;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments); /* NOLINT(clang-analyzer-valist.Uninitialized) */
    va_end(arguments);
    options->log(options->log_user, is_warning, message);
}

/* ---- from kubeconfigs, or from settings alone ---- */

/* Removes credentials if the connection is not encrypted. Loopback is allowed, but not for a server without a scheme, as with kubectl. */
static void withhold_credentials(const struct kube_config *c, struct kubeconfig *k, const struct kube_options *options)
{
    bool is_near = kube_host_is_loopback(c->host) && !k->proxy_url;
    bool may_send = c->tls || is_near || options->credentials_over_http;
    if (kube_has_scheme(k->server) && may_send)
        return;
    const char *withheld = kube_forget_user(k);
    if (withheld)
        log_decision(options, true, "the %s of %s is not sent to %s, since that connection is not encrypted: use an https:// server%s",
                     withheld, c->source, c->server, kube_has_scheme(k->server) ? ", or set credentials-over-http to yes" : "");
}

static bool is_same_server(const char *a, const char *b)
{
    size_t common = 0;
    while (a[common] && a[common] == b[common])
        common++;
    return a[common + strspn(a + common, "/")] == '\0' && b[common + strspn(b + common, "/")] == '\0';
}

/* Removes the kubeconfig's login, unless the doubtful server is the kubeconfig's own. Even the same authority may sign both servers. */
static void withhold_login(struct kubeconfig *k, const struct kube_options *options)
{
    const struct kube_overrides *o = &options->overrides;
    if (!options->has_doubtful_server || (k->server && is_same_server(k->server, o->server)))
        return;

    bool has_certificate = k->certificate_file || k->certificate_data;
    bool had_login = kube_forget_user(k) || has_certificate;
    if (had_login)
        log_decision(options, true,
                     "the kubeconfig's login is not sent to the `server` of the settings file, which may be your application's: write "
                     "leasehold.server with the URL of the API server, or without a value for that of the kubeconfig");
}

/* Fills `c` from the fields in `k`, after applying the settings. c->source must be set. `cluster_file` and `user_file` are the files that
 * contain the cluster and the user. */
static int finish(struct kube_config *c, const char *cluster_file, const char *user_file, struct kubeconfig *k,
                  const struct kube_options *options, char *message)
{
    const struct kube_overrides *o = &options->overrides;
    struct kube_origin cluster = { .file = cluster_file, .options = o, .message = message };
    struct kube_origin user = { .file = user_file, .options = o, .message = message };
    withhold_login(k, options);
    int error = kube_override(k, o) == 0 ? kube_set_cluster(c, &cluster, k) : kube_fail_memory(message);
    if (error != 0)
        return error;
    withhold_credentials(c, k, options);
    error = kube_set_user(c, &user, k);
    if (error != 0 || !k->exec)
        return error;
    return kube_exec_finish(c, &user, k, options->plugins);
}

/* Returns 0, an error, or KUBECONFIG_NAMES_NO_CLUSTER. In the last case the message says why, and c->namespace_name is set if the files
 * have a namespace. */
static int load_files(struct kube_config *c, const struct kube_files *files, const struct kube_options *options, char *message)
{
    const struct kubeconfig_choice choice = { options->context, options->overrides.cluster, options->overrides.user,
                                              options->overrides.server };
    struct kubeconfig_source sources[KUBE_FILES_MAX];
    struct kubeconfig k;
    for (size_t i = 0; i < files->count; i++)
        sources[i] = (struct kubeconfig_source){ files->paths[i], (const char *)files->texts[i].data, files->texts[i].size };
    int error = kubeconfig_parse(files->all, sources, files->count, &choice, &k, message);
    c->has_own_namespace = (error == 0 || error == KUBECONFIG_NAMES_NO_CLUSTER) && kube_given(k.namespace_name);
    if (error == KUBECONFIG_NAMES_NO_CLUSTER)
        c->namespace_name = k.namespace_name;
    if (error != 0)
        return error;
    if (k.lacks_user)
        log_decision(options, true, "%s has no user \"%.*s\", which context \"%.*s\" names: requests go without credentials", files->all,
                     KUBE_SHOW(k.user), KUBE_SHOW(k.context ? k.context : ""));
    const char *server = kube_given(choice.server) ? "--server and " : "";
    c->source = k.context ? kube_text_new("%scontext \"%.*s\" of %s", server, KUBE_SHOW(k.context), files->all)
                          : kube_text_new("%s%s", server, files->all);
    c->login = kube_login_new(files, &choice, &k);
    c->context = k.context ? strdup(k.context) : NULL;
    bool has_memory = c->source && c->login && (c->context || !k.context);
    error = has_memory ? finish(c, files->paths[k.cluster_source], files->paths[k.user_source], &k, options, message)
                       : kube_fail_memory(message);
    bool sends_its_token = c->token && !c->token_file && !kube_given(options->overrides.token);
    if (!sends_its_token)
        c->login = kube_login_free(c->login);
    if (error == 0)
        error = kube_set_namespace(c, k.namespace_name, c->source, message);
    kubeconfig_clear(&k);
    return error;
}

/* For the case that the settings name a server, and there is no kubeconfig. */
static int load_settings(struct kube_config *c, const struct kube_options *options, char *message)
{
    static const char where[] = "the settings";
    struct kubeconfig k = {};
    c->source = strdup(where);
    int error = c->source ? finish(c, where, where, &k, options, message) : kube_fail_memory(message);
    if (error == 0)
        error = kube_set_namespace(c, NULL, where, message);
    kubeconfig_clear(&k);
    return error;
}

/* ---- choosing the source ---- */

static int load_into(struct kube_config *c, const struct kube_options *options, char *message)
{
    const char *list = kube_environment(options, "KUBECONFIG");
    bool in_pod = kube_environment(options, "KUBERNETES_SERVICE_HOST") != NULL, passed_over = false;
    char why[MESSAGE_MAX] = "";
    struct kube_files files;
    int error = kube_files_read(options, &files, message);
    if (error != 0)
        return error;

    if (files.count > 0) {
        error = load_files(c, &files, options, message);
        kube_files_free(&files);
        if (error != KUBECONFIG_NAMES_NO_CLUSTER)
            return error;
        /* If the user has named a kubeconfig, do not use the service account instead. The file may come from a Secret that is not mounted
         * yet, and we would connect to another cluster. */
        if (!in_pod || kube_given(options->kubeconfig))
            return LEASEHOLD_ERR_CONFIG;
        passed_over = true;
        snprintf(why, sizeof why, "%s", message);
        message[0] = '\0';
    } else if (list && !kube_given(options->kubeconfig)) {
        passed_over = true;
        snprintf(why, sizeof why, "no file that KUBECONFIG names exists (%.*s)", KUBE_SHOW(list));
    }

    const struct {
        const char *kind, *name;
    } chosen[] = { { "context", options->context }, { "cluster", options->overrides.cluster }, { "user", options->overrides.user } };
    for (size_t i = 0; i < sizeof chosen / sizeof chosen[0]; i++)
        if (kube_given(chosen[i].name))
            return kube_fail(message, LEASEHOLD_ERR_CONFIG,
                             "there is no kubeconfig to find the %s \"%.*s\" in: give one with --kubeconfig or KUBECONFIG", chosen[i].kind,
                             KUBE_SHOW(chosen[i].name));
    if (kube_given(options->overrides.server))
        return load_settings(c, options, message);
    if (in_pod) {
        error = kube_load_account(c, options, message);
        if (error == 0 && passed_over)
            log_decision(options, true, "%s: taking the API server of this Pod, %s", why, c->server);
        return error;
    }
    return kube_fail(message, LEASEHOLD_ERR_CONFIG, "%s", kube_files_none());
}

bool kube_ignores_application(const struct kube_options *options)
{
    const struct kube_overrides *o = &options->overrides;
    bool names_entry = kube_given(options->context) || kube_given(o->cluster) || kube_given(o->user);
    bool names_source = kube_given(options->kubeconfig) || kube_given(o->server) || names_entry;
    return options->in_application && !names_source && kube_environment(options, "KUBERNETES_SERVICE_HOST");
}

int kube_config_load(const struct kube_options *options, struct kube_config **ret_config, char message[MESSAGE_MAX])
{
    struct kube_config *c = calloc(1, sizeof *c);
    if (!c)
        return kube_fail_memory(message);
    c->ignores_application = kube_ignores_application(options);
    int error = c->ignores_application ? kube_load_account(c, options, message) : load_into(c, options, message);
    if (error == 0 && !c->proxy.url)
        error = kube_proxy_of_environment(c, options, message);
    if (error == 0)
        error = kube_authorities_of_environment(c, options, message);
    if (error != 0) {
        kube_config_free(c);
        return error;
    }
    *ret_config = c;
    return 0;
}
