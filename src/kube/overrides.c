/* Replaces fields of a kubeconfig by settings, and frees a kubeconfig. Pure, except that it reads the name of the working directory. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "kube/exec.h"
#include "kube/internal.h"
#include "kube/kubeconfig.h"
#include "leasehold/errors.h"

int kube_replace(char **field, const char *text, char **other)
{
    if (!kube_given(text))
        return 0;
    kube_text_free(*field);
    *field = strdup(text);
    if (other)
        *other = kube_text_free(*other);
    return *field ? 0 : LEASEHOLD_ERR_MEMORY;
}

/* A relative path in a setting starts at the working directory, but one in a kubeconfig at the folder of
 * that file. So store an absolute path. */
int kube_replace_path(char **field, const char *path, char **other)
{
    if (!kube_given(path) || path[0] == '/')
        return kube_replace(field, path, other);
    char *folder = getcwd(NULL, 0), *whole = folder ? kube_text_new("%s/%s", folder, path) : NULL;
    int error = whole ? kube_replace(field, whole, other) : LEASEHOLD_ERR_MEMORY;
    free(folder);
    free(whole);
    return error;
}

void kubeconfig_clear(struct kubeconfig *k)
{
    char *texts[] = { k->context,         k->cluster,   k->user,    k->namespace_name,   k->server,
                      k->tls_server_name, k->ca_file,   k->ca_data, k->certificate_file, k->certificate_data,
                      k->key_file,        k->key_data,  k->token,   k->token_file,       k->username,
                      k->password,        k->proxy_url, k->as,      k->as_uid,           k->as_groups,
                      k->as_extra,        k->id_token };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        kube_text_free(texts[i]);
    kube_exec_free(k->exec);
    *k = (struct kubeconfig){};
}

const char *kube_forget_user(struct kubeconfig *k)
{
    bool token = k->token || k->token_file || k->id_token;
    const char *carried = token ? "token" : k->username ? "password" : k->exec ? "credential program" : NULL;
    char **texts[] = { &k->certificate_file, &k->certificate_data, &k->key_file, &k->key_data, &k->token,
                       &k->token_file,       &k->username,         &k->password, &k->id_token };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        *texts[i] = kube_text_free(*texts[i]);
    k->exec = kube_exec_free(k->exec);
    return carried;
}

/* Returns false when out of memory. */
static bool override_cluster(struct kubeconfig *k, const struct kube_overrides *o)
{
    /* The tls-server-name of the file belongs to the file's server, so it is cleared. Data takes precedence over a file. */
    int error = kube_replace(&k->server, o->server, &k->tls_server_name);
    error |= kube_replace(&k->tls_server_name, o->tls_server_name, NULL);
    error |= kube_replace_path(&k->ca_file, o->ca_file, &k->ca_data);
    error |= kube_replace(&k->ca_data, o->ca_data, NULL);

    bool trusts = kube_given(o->ca_file) || kube_given(o->ca_data);
    if (trusts)
        k->insecure_skip_tls_verify = false;
    if (kube_given(o->insecure_skip_tls_verify)) {
        k->insecure_skip_tls_verify = strcmp(o->insecure_skip_tls_verify, "yes") == 0;
        if (k->insecure_skip_tls_verify && !trusts) {
            k->ca_file = kube_text_free(k->ca_file);
            k->ca_data = kube_text_free(k->ca_data);
        }
    }
    return error == 0;
}

static bool override_user(struct kubeconfig *k, const struct kube_overrides *o)
{
    /* A token replaces another token, but not a password, and a password does not replace a token. If a user then has both, kube_set_user()
     * reports an error, as kubectl does. */
    if (kube_given(o->token) || kube_given(o->token_file)) {
        k->token = kube_text_free(k->token);
        k->token_file = kube_text_free(k->token_file);
    }

    int error = kube_replace_path(&k->certificate_file, o->certificate_file, &k->certificate_data);
    error |= kube_replace(&k->certificate_data, o->certificate_data, NULL);
    error |= kube_replace_path(&k->key_file, o->key_file, &k->key_data);
    error |= kube_replace(&k->key_data, o->key_data, NULL);
    error |= kube_replace(&k->token, o->token, NULL);
    error |= kube_replace_path(&k->token_file, o->token_file, NULL);
    error |= kube_replace(&k->username, o->username, NULL);
    error |= kube_replace(&k->password, o->password, NULL);
    error |= kube_replace(&k->as, o->as, NULL);
    error |= kube_replace(&k->as_uid, o->as_uid, NULL);
    error |= kube_replace(&k->as_groups, o->as_groups, NULL);
    return error == 0;
}

int kube_override(struct kubeconfig *k, const struct kube_overrides *o)
{
    return override_cluster(k, o) && override_user(k, o) ? 0 : LEASEHOLD_ERR_MEMORY;
}
