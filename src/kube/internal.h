/* What the files of this module share. Not for other modules. */
#ifndef LEASEHOLD_KUBE_INTERNAL_H
#define LEASEHOLD_KUBE_INTERNAL_H

#include <string.h>

#include "kube/config.h"

/* Writes the message, with '?' instead of control characters, and returns `error`. */
int __attribute__((format(printf, 3, 4))) kube_fail(char message[MESSAGE_MAX], int error, const char *format, ...);
int kube_fail_memory(char message[MESSAGE_MAX]);

/* Arguments for "%.*s": shows at most 120 bytes of a value that comes from a file or the environment. */
#define KUBE_SHOW(text) 120, (text)

/* file.c: reads a regular file of at most `max` bytes. Returns 0 and *ret, or a negative error and the reason, such as "Permission denied"
 * or "it is larger than 1048576 bytes". Rejects a pipe without blocking. */
enum { KUBE_REASON_MAX = 128 };
int kube_file_read(const char *path, size_t max, struct kube_bytes *ret, char reason[KUBE_REASON_MAX]);
/* The same, but also reads /dev/null, and a pipe to its end. Fails if the pipe's writer sends nothing for KUBE_PIPE_LIMIT_MS. */
enum { KUBE_PIPE_LIMIT_MS = 10000 };
int kube_input_read(const char *path, size_t max, struct kube_bytes *ret, char reason[KUBE_REASON_MAX]);
bool kube_file_exists(const char *path);
/* Frees the bytes, and wipes them. */
void kube_bytes_free(struct kube_bytes *bytes);
/* Returns NULL when out of memory. */
char *__attribute__((format(printf, 1, 2))) kube_text_new(const char *format, ...);
char *kube_text_free(char *text);

/* files.c, or no_kubeconfig.c in a build without kubeconfig: the kubeconfigs to use, in order of precedence. `count` is 0 if there are
 * none. */
struct kube_files {
    size_t count;
    char *paths[KUBE_FILES_MAX];
    struct kube_bytes texts[KUBE_FILES_MAX];
    char *all; /* all paths, as in "one:two" */
};
/* Returns 0 and *ret (free it with kube_files_free()), or a negative error and the message. */
int kube_files_read(const struct kube_options *options, struct kube_files *ret, char message[MESSAGE_MAX]);
void kube_files_free(struct kube_files *files);
/* Returns the message for the case that no configuration was found. */
const char *kube_files_none(void);

/* given.c */
/* True if the text is neither NULL nor "". */
bool kube_given(const char *text);
/* Returns an environment variable, or NULL if it is missing or empty. */
const char *kube_environment(const struct kube_options *options, const char *name);

/* token.c: reads a token from a file, without white space around it. Returns 0 and *ret_token, or a negative error and the reason. */
int kube_token_read(const char *path, char **ret_token, char reason[KUBE_REASON_MAX]);
/* True if the token can be sent in a header: printable ASCII without spaces, not empty, at most KUBE_TOKEN_MAX bytes. */
static inline bool kube_token_good(const char *token)
{
    size_t size = strnlen(token, KUBE_TOKEN_MAX + 1);
    if (size == 0 || size > KUBE_TOKEN_MAX)
        return false;
    for (size_t i = 0; i < size; i++)
        if (token[i] < '!' || token[i] > '~')
            return false;
    return true;
}

/* overrides.c: replaces fields of a kubeconfig by settings. Returns 0 or LEASEHOLD_ERR_MEMORY. */
struct kubeconfig;
int kube_override(struct kubeconfig *k, const struct kube_overrides *o);
/* Removes all credentials, but not the impersonation. Returns the kind of credential that requests would have sent: "token", "password" or
 * "credential program"; NULL if there was none. */
const char *kube_forget_user(struct kubeconfig *k);
/* If `text` is given, replaces *field by a copy of it, and clears *other, the alternative to this field. `other` may be NULL. */
int kube_replace(char **field, const char *text, char **other);
/* The same for a path, which is made absolute. */
int kube_replace_path(char **field, const char *path, char **other);

/* login.c */
struct kubeconfig_choice;
/* `k` is what kubeconfig_parse() has returned for these files and this choice, without overrides. Returns NULL when out of memory. */
struct kube_login *kube_login_new(const struct kube_files *files, const struct kubeconfig_choice *choice, const struct kubeconfig *k);
/* Takes NULL, returns NULL. */
struct kube_login *kube_login_free(struct kube_login *login);
/* Returns the token that the files have now for the same server; free it with kube_text_free(). NULL: they have none, or cannot be read. */
char *kube_login_token(const struct kube_login *login);

/* entry.c: these functions set fields of a configuration. Each returns 0, or a negative error and the message. */
enum { KUBE_OWNER_MAX = 160 };
/* Where fields come from. Needed for error messages and relative paths. */
struct kube_origin {
    const char *file;
    const struct kube_overrides *options; /* settings that have replaced fields of the file */
    char owner[KUBE_OWNER_MAX];           /* "user \"dev\""; set by kube_set_cluster() and kube_set_user() */
    char *message;
};
int kube_set_cluster(struct kube_config *c, struct kube_origin *origin, const struct kubeconfig *k);
int kube_set_user(struct kube_config *c, struct kube_origin *origin, struct kubeconfig *k);
/* Returns a copy of `path` in *ret; free it. A relative path starts at the folder of the origin's file. */
int kube_resolve_path(const struct kube_origin *origin, const char *path, char **ret);
/* Sets server, tls, host, port and path_prefix. `where` is the name of the field in error messages. */
int kube_set_server(struct kube_config *c, const char *server, const char *where, char message[MESSAGE_MAX]);
/* `name` NULL: "default". */
int kube_set_namespace(struct kube_config *c, const char *name, const char *where, char message[MESSAGE_MAX]);
/* Rejects data that contains no PEM of this kind ("CERTIFICATE"), or an encrypted key without a passphrase. Accepts empty `bytes`. */
int kube_check_pem(const char *name, const struct kube_bytes *bytes, const char *kind, bool has_passphrase, char message[MESSAGE_MAX]);

/* account.c: loads the configuration of a Pod from its service account. Keeps the namespace if a kubeconfig has set one. Returns 0, or a
 * negative error and the message. */
int kube_load_account(struct kube_config *c, const struct kube_options *options, char message[MESSAGE_MAX]);

/* authorities.c */
/* Sets ssl_cert_file and ssl_cert_dir. Returns 0, or LEASEHOLD_ERR_MEMORY and the message. */
int kube_authorities_of_environment(struct kube_config *config, const struct kube_options *options, char message[MESSAGE_MAX]);
/* Writes the certificates that these two name to *ret, as at most KUBE_FILE_MAX bytes of PEM. If there are any, adds those of
 * `machine_file`, which may be NULL. Skips a path that cannot be used, and names it in the message. Returns false when out of memory. */
bool kube_authorities_read(const struct kube_config *config, const char *machine_file, struct kube_bytes *ret, char message[MESSAGE_MAX]);

/* impersonate.c */
/* Writes "Impersonate-User: x" and the other headers to *ret_lines, one a line; free it. Without impersonation *ret_lines is unchanged.
 * `where` begins error messages: "FILE: user \"u\"". Returns 0, or a negative error and the message. */
int kube_impersonate(const struct kubeconfig *k, const char *where, char **ret_lines, char message[MESSAGE_MAX]);
/* Returns a line "KEY: VALUE" for as_extra of struct kubeconfig; free it. NULL when out of memory. */
char *kube_extra_line(const char *key, const char *value);
/* Adds pairs "KEY=VALUE", one a line, to *extra (as_extra of struct kubeconfig). They replace all values that *extra has for the same keys.
 * Returns 0, or a negative error and the message. */
int kube_override_extra(char **extra, const char *pairs, char message[MESSAGE_MAX]);
/* True if the text can be the value of a header: it has no control characters. */
bool kube_line_good(const char *text);

/* oidc.c: returns when an id-token expires, in seconds since 1970; 0 if the token does not say that. */
int64_t kube_oidc_expiry_s(const char *token);

/* exec_config.c: checks and completes the credential plugin of `k`, and moves it to c->exec. The other fields of `c` must be set before. If
 * they contain credentials, the plugin is not needed, and c->exec stays NULL. Returns 0, or a negative error and the message. */
int kube_exec_finish(struct kube_config *c, const struct kube_origin *origin, struct kubeconfig *k, enum kube_plugins allowed);

/* proxy.c */
/* Parses the URL of a proxy. Returns 0 and *ret (free it with kube_proxy_clear()), LEASEHOLD_ERR_CONFIG and *ret_reason (static), or
 * LEASEHOLD_ERR_MEMORY. */
int kube_proxy_parse(const char *text, struct kube_proxy *ret, const char **ret_reason);
/* True if requests to this host do not use a proxy. `list` is the value of NO_PROXY, or NULL. The rules are those of Go, and so of kubectl.
 * Loopback addresses never use a proxy. */
bool kube_proxy_is_bypassed(const char *list, const char *host, uint16_t port);
/* Sets the proxy from the environment. Call it if the cluster has no proxy-url. Returns 0, or a negative error and the message. */
int kube_proxy_of_environment(struct kube_config *config, const struct kube_options *options, char message[MESSAGE_MAX]);
void kube_proxy_clear(struct kube_proxy *proxy);
/* True for "localhost", 127.0.0.0/8 and ::1. */
bool kube_host_is_loopback(const char *host);

/* url.c */
struct kube_url {
    bool tls;
    char *host; /* without brackets */
    uint16_t port;
    char *path_prefix;
};
/* Parses the URL of a server. Returns 0 and *ret (free it with kube_url_free()), LEASEHOLD_ERR_CONFIG and *ret_reason (static, as in "write
 * https://HOST:PORT"), or LEASEHOLD_ERR_MEMORY. */
int kube_url_parse(const char *text, struct kube_url *ret, const char **ret_reason);
void kube_url_free(struct kube_url *url);
/* True for "https://…", and false for HOST:PORT. */
bool kube_has_scheme(const char *text);
/* True for a DNS name, an IPv4 address, or an IPv6 address without brackets. */
bool kube_host_good(const char *host);

#endif
