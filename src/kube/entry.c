/* Makes a configuration from the fields of a cluster and a user, which come from a kubeconfig or from settings. Reads the files that they
 * refer to, and rejects values that cannot be used. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/base64.h"
#include "base/dns.h"
#include "base/time.h"
#include "base/time_text.h"
#include "kube/internal.h"
#include "kube/kubeconfig.h"
#include "leasehold/errors.h"

/* ---- the server ---- */

/* Parses the URL of a server. Also accepts HOST:PORT, as kubectl does, which means http. */
static int parse_server(const char *server, struct kube_url *ret, const char **ret_reason)
{
    if (kube_has_scheme(server))
        return kube_url_parse(server, ret, ret_reason);
    const char *slash = strchr(server, '/');
    if (slash && slash[1] != '\0') {
        *ret_reason = "write https://HOST:PORT/PATH";
        return LEASEHOLD_ERR_CONFIG;
    }
    char *whole = kube_text_new("http://%s", server);
    if (!whole)
        return LEASEHOLD_ERR_MEMORY;
    int error = kube_url_parse(whole, ret, ret_reason);
    free(whole);
    return error;
}

int kube_set_server(struct kube_config *c, const char *server, const char *where, char message[MESSAGE_MAX])
{
    struct kube_url url;
    const char *reason = "";
    int error = parse_server(server, &url, &reason);
    if (error == LEASEHOLD_ERR_MEMORY)
        return kube_fail_memory(message);
    if (error != 0) /* do not show a value that may contain a password */
        return kube_fail(message, error, "%s is \"%.*s\": %s", where, KUBE_SHOW(strchr(server, '@') ? "…@…" : server), reason);
    c->tls = url.tls;
    c->host = url.host;
    c->port = url.port;
    c->path_prefix = url.path_prefix;
    char authority[KUBE_AUTHORITY_MAX];
    c->server = kube_text_new("%s://%s%s", url.tls ? "https" : "http", kube_authority(url.host, url.port, authority), url.path_prefix);
    return c->server ? 0 : kube_fail_memory(message);
}

/* ---- the namespace ---- */

int kube_set_namespace(struct kube_config *c, const char *name, const char *where, char message[MESSAGE_MAX])
{
    if (name && !dns_is_label(name))
        return kube_fail(message, LEASEHOLD_ERR_CONFIG,
                         "%s: the namespace \"%.*s\" is not valid: use lower-case letters, digits and '-', at most 63", where,
                         KUBE_SHOW(name));
    c->namespace_name = strdup(name ? name : "default");
    return c->namespace_name ? 0 : kube_fail_memory(message);
}

/* ---- fields ---- */

enum { ENTRY_FIELD_MAX = 2 * KUBE_OWNER_MAX + 256 };

/* Returns the name of a field for error messages: "FILE: client-key of user \"dev\"", or "--client-key" if an option has set it. */
static const char *name_field(const struct kube_origin *origin, const char *field, bool by_option, char ret[ENTRY_FIELD_MAX])
{
    if (by_option)
        snprintf(ret, ENTRY_FIELD_MAX, "--%s", field);
    else
        snprintf(ret, ENTRY_FIELD_MAX, "%s: %s of %s", origin->file, field, origin->owner);
    return ret;
}

int kube_resolve_path(const struct kube_origin *origin, const char *path, char **ret)
{
    const char *slash = strrchr(origin->file, '/');
    *ret = path[0] == '/' || !slash ? strdup(path) : kube_text_new("%.*s/%s", (int)(slash - origin->file), origin->file, path);
    return *ret ? 0 : kube_fail_memory(origin->message);
}

/* Decodes base64 of PEM, as in a kubeconfig. Settings may also contain the PEM itself. */
static int decode_data(const char *data, struct kube_bytes *ret)
{
    if (strncmp(data, "-----BEGIN ", 11) != 0)
        return base64_decode(data, strlen(data), &ret->data, &ret->size);
    ret->data = (unsigned char *)strdup(data);
    ret->size = strlen(data);
    return ret->data ? 0 : LEASEHOLD_ERR_MEMORY;
}

/* Reads a field that is either base64 in `data`, or the content of `file`, whose path is then returned in *ret_path. If both are given,
 * `data` counts, as in client-go. `name` is the field's name in error messages. */
static int read_bytes(const struct kube_origin *origin, const char *name, const char *data, const char *file, struct kube_bytes *ret,
                      char **ret_path)
{
    if (data) {
        int error = decode_data(data, ret);
        if (error == LEASEHOLD_ERR_MEMORY)
            return kube_fail_memory(origin->message);
        if (error != 0)
            return kube_fail(origin->message, LEASEHOLD_ERR_CONFIG, "%s, given as data, is not base64: encode the PEM file with base64 -w0",
                             name);
        return 0;
    }
    if (!file)
        return 0;
    char reason[KUBE_REASON_MAX];
    int error = kube_resolve_path(origin, file, ret_path);
    if (error != 0)
        return error;
    error = kube_file_read(*ret_path, KUBE_FILE_MAX, ret, reason);
    return error != 0 ? kube_fail(origin->message, error, "%s, %s, cannot be read: %s", name, *ret_path, reason) : 0;
}

int kube_check_pem(const char *name, const struct kube_bytes *bytes, const char *kind, bool has_passphrase, char message[MESSAGE_MAX])
{
    if (!bytes->data)
        return 0;
    const char *begin = memmem(bytes->data, bytes->size, "-----BEGIN ", 11);
    if (!begin || !memmem(begin, bytes->size - (size_t)(begin - (const char *)bytes->data), kind, strlen(kind)))
        return kube_fail(message, LEASEHOLD_ERR_CONFIG, "%s holds no PEM %s: give a file with -----BEGIN …%s-----", name, kind, kind);
    if (!has_passphrase && memmem(bytes->data, bytes->size, "ENCRYPTED", 9))
        return kube_fail(message, LEASEHOLD_ERR_CONFIG,
                         "%s is encrypted, and nobody can be asked for its passphrase: give it as client-key-passphrase, or decrypt the "
                         "key with openssl pkey",
                         name);
    return 0;
}

static void set_owner(struct kube_origin *origin, const char *kind, const char *name)
{
    if (name)
        snprintf(origin->owner, sizeof origin->owner, "%s \"%.*s\"", kind, KUBE_SHOW(name));
    else
        snprintf(origin->owner, sizeof origin->owner, "the %s", kind);
}

/* ---- the cluster ---- */

static int set_proxy(struct kube_config *c, const struct kubeconfig *k, const char *where, char *message)
{
    const char *reason = "";
    int error = k->proxy_url ? kube_proxy_parse(k->proxy_url, &c->proxy, &reason) : 0;
    if (error == LEASEHOLD_ERR_MEMORY)
        return kube_fail_memory(message);
    if (error != 0)
        return kube_fail(message, error, "%s: proxy-url \"%.*s\" cannot be used: %s", where,
                         KUBE_SHOW(strchr(k->proxy_url, '@') ? "…@…" : k->proxy_url), reason);
    return 0;
}

int kube_set_cluster(struct kube_config *c, struct kube_origin *origin, const struct kubeconfig *k)
{
    const struct kube_overrides *o = origin->options;
    set_owner(origin, "cluster", k->cluster);
    char where[ENTRY_FIELD_MAX], name[ENTRY_FIELD_MAX];
    snprintf(where, sizeof where, "%s: %s", origin->file, origin->owner);
    int error = kube_set_server(c, k->server, name_field(origin, "server", kube_given(o->server), name), origin->message);
    if (error == 0)
        error = set_proxy(c, k, where, origin->message);
    if (error != 0)
        return error;
    if (k->tls_server_name && !kube_host_good(k->tls_server_name))
        return kube_fail(origin->message, LEASEHOLD_ERR_CONFIG, "%s is \"%.*s\", which is not a name or address",
                         name_field(origin, "tls-server-name", kube_given(o->tls_server_name), name), KUBE_SHOW(k->tls_server_name));
    if (k->tls_server_name && !(c->tls_server_name = strdup(k->tls_server_name)))
        return kube_fail_memory(origin->message);
    c->insecure_skip_tls_verify = k->insecure_skip_tls_verify;
    if (c->insecure_skip_tls_verify && (k->ca_file || k->ca_data))
        return kube_fail(origin->message, LEASEHOLD_ERR_CONFIG,
                         "%s has both insecure-skip-tls-verify and a certificate-authority: remove the former", where);
    name_field(origin, "certificate-authority", kube_given(o->ca_file) || kube_given(o->ca_data), name);
    error = read_bytes(origin, name, k->ca_data, k->ca_file, &c->ca, &c->ca_file);
    return error != 0 ? error : kube_check_pem(name, &c->ca, "CERTIFICATE", false, origin->message);
}

/* ---- the user ---- */

/* Uses the id-token of an OIDC provider, unless it has expired. We cannot renew it; the provider's program does that. */
static int set_id_token(struct kube_config *c, const struct kube_origin *origin, const struct kubeconfig *k)
{
    int64_t expiry_s = kube_oidc_expiry_s(k->id_token);
    if (!kube_token_good(k->id_token))
        return kube_fail(origin->message, LEASEHOLD_ERR_CONFIG,
                         "%s: id-token of %s is too long for a token, or contains bytes that are not allowed in one", origin->file,
                         origin->owner);
    if (expiry_s > 0 && expiry_s <= time(NULL)) {
        char when[TIME_TEXT_MICRO_SIZE];
        time_text_format(expiry_s * US_PER_S, when);
        return kube_fail(origin->message, LEASEHOLD_ERR_CONFIG,
                         "%s: the id-token of %s expired at %.19sZ: let kubectl renew it (kubectl version), or log in again", origin->file,
                         origin->owner, when);
    }
    c->token = strdup(k->id_token);
    return c->token ? 0 : kube_fail_memory(origin->message);
}

static int set_token(struct kube_config *c, const struct kube_origin *origin, const struct kubeconfig *k)
{
    const struct kube_overrides *o = origin->options;
    char name[ENTRY_FIELD_MAX];
    if (k->token && !kube_token_good(k->token))
        return kube_fail(origin->message, LEASEHOLD_ERR_CONFIG, "%s is too long for a token, or contains bytes that are not allowed in one",
                         name_field(origin, "token", kube_given(o->token), name));

    if (k->token_file) {
        char reason[KUBE_REASON_MAX];
        int error = kube_resolve_path(origin, k->token_file, &c->token_file);
        if (error != 0)
            return error;
        if (kube_token_read(c->token_file, &c->token, reason) == 0)
            return 0;
        if (!k->token) /* otherwise the token in the kubeconfig is used until the file can be read */
            return kube_fail(origin->message, LEASEHOLD_ERR_CONFIG, "%s, %s, cannot be used: %s",
                             kube_given(o->token_file) ? "--token-file" : name_field(origin, "tokenFile", false, name), c->token_file,
                             reason);
    }

    if (k->token) {
        c->token = strdup(k->token);
        return c->token ? 0 : kube_fail_memory(origin->message);
    }
    return k->id_token && !k->username ? set_id_token(c, origin, k) : 0;
}

static int set_password(struct kube_config *c, const struct kube_origin *origin, const struct kubeconfig *k)
{
    if (!k->username && !k->password)
        return 0;
    if (k->token || k->token_file)
        return kube_fail(
            origin->message, LEASEHOLD_ERR_CONFIG,
            "%s: %s has both a token and a username with password (options included): remove one, or choose another user with --user",
            origin->file, origin->owner);
    /* The server would take the part after a colon as the beginning of the password (RFC 7617). */
    if (!k->username || strchr(k->username, ':'))
        return kube_fail(origin->message, LEASEHOLD_ERR_CONFIG, "%s: %s has a password with %s: give a username without a colon",
                         origin->file, origin->owner, !k->username ? "no username" : "a username that has a colon in it");
    c->username = strdup(k->username);
    c->password = strdup(k->password ? k->password : "");
    return c->username && c->password ? 0 : kube_fail_memory(origin->message);
}

static int set_certificate(struct kube_config *c, const struct kube_origin *origin, const struct kubeconfig *k)
{
    const struct kube_overrides *o = origin->options;
    char certificate[ENTRY_FIELD_MAX], key[ENTRY_FIELD_MAX];
    name_field(origin, "client-certificate", kube_given(o->certificate_file) || kube_given(o->certificate_data), certificate);
    name_field(origin, "client-key", kube_given(o->key_file) || kube_given(o->key_data), key);
    int error =
        read_bytes(origin, certificate, k->certificate_data, k->certificate_file, &c->client_certificate, &c->client_certificate_file);
    if (error == 0)
        error = read_bytes(origin, key, k->key_data, k->key_file, &c->client_key, &c->client_key_file);
    if (error == 0)
        error = kube_check_pem(certificate, &c->client_certificate, "CERTIFICATE", false, origin->message);
    if (error == 0)
        error = kube_check_pem(key, &c->client_key, "PRIVATE KEY", c->key_passphrase != NULL, origin->message);
    if (error != 0 || (!c->client_certificate.data) == (!c->client_key.data))
        return error;
    return kube_fail(origin->message, LEASEHOLD_ERR_CONFIG, "%s: %s has a %s: give both", origin->file, origin->owner,
                     c->client_key.data ? "client-key without a client-certificate" : "client-certificate without a client-key");
}

int kube_set_user(struct kube_config *c, struct kube_origin *origin, struct kubeconfig *k)
{
    char where[ENTRY_FIELD_MAX];
    set_owner(origin, "user", k->user);
    snprintf(where, sizeof where, "%s: %s", origin->file, origin->owner);
    int error = kube_replace(&c->key_passphrase, origin->options->key_passphrase, NULL);
    error = error == 0 ? set_certificate(c, origin, k) : kube_fail_memory(origin->message);
    if (error == 0)
        error = set_password(c, origin, k);
    if (error == 0)
        error = set_token(c, origin, k);
    if (error == 0)
        error = kube_override_extra(&k->as_extra, origin->options->as_extra, origin->message);
    return error != 0 ? error : kube_impersonate(k, where, &c->impersonation, origin->message);
}
