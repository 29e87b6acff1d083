/* The address of the API server and our credentials, loaded once from a kubeconfig or from a Pod's service account.
 *
 * Here: which files are read, what they mean, and an error message if they cannot be used. Not here: connections (src/http), and access to
 * the environment: the caller passes a function for that. A setting that is not supported, such as an auth-provider other than oidc, is an
 * error that names it. It is never ignored. */
#ifndef LEASEHOLD_KUBE_CONFIG_H
#define LEASEHOLD_KUBE_CONFIG_H

#include <stddef.h>
#include <stdint.h>

#include "base/message.h"

enum {
    KUBE_FILE_MAX = 1 << 20,            /* bytes of a certificate, key or token file */
    KUBE_KUBECONFIG_MAX = 16 << 20,     /* bytes of a kubeconfig; it may contain the certificates of thousands of clusters */
    KUBE_FILES_MAX = 64,                /* existing files in the list of KUBECONFIG */
    KUBE_YAML_DEPTH_MAX = 32,           /* levels of nesting in a kubeconfig */
    KUBE_YAML_FILE_NODES_MAX = 1000000, /* scalars, sequences and mappings in a kubeconfig */
    KUBE_YAML_NODES_MAX = 50000,        /* the same in a request whose body is YAML */
    KUBE_YAML_ALIASES_MAX = 1000,       /* aliases (*name) in a kubeconfig */
    KUBE_TOKEN_MAX = 64 << 10,          /* bytes of a bearer token */
    KUBE_IMPERSONATION_MAX = 16 << 10,  /* bytes of the headers for impersonation */
};

#define KUBE_SERVICE_ACCOUNT_FOLDER "/var/run/secrets/kubernetes.io/serviceaccount"

/* Bytes, followed by a NUL that `size` does not count. `data` is NULL if there are none. */
struct kube_bytes {
    unsigned char *data;
    size_t size;
};

bool kube_bytes_equal(const struct kube_bytes *a, const struct kube_bytes *b);

/* The proxy between us and the server. */
struct kube_proxy {
    char *url;  /* "http://proxy.example:3128": scheme (http, https, socks5h), host, port; NULL: none */
    char *host; /* name or address, IPv6 without brackets */
    uint16_t port;
    char *username, *password; /* both or neither */
};

struct kube_exec;  /* src/kube/exec.h */
struct kube_login; /* src/kube/login.c */

/* Whether we may run the credential plugins that a kubeconfig names. */
enum kube_plugins {
    KUBE_PLUGINS_NO = 0,
    KUBE_PLUGINS_YES,
    KUBE_PLUGINS_INTERACTIVE, /* yes, and they may ask the user if standard input is a terminal */
};

/* The configuration owns all strings. They are NUL-terminated, and NULL when absent unless a field says otherwise. It never changes after
 * loading, so any thread may read it. */
struct kube_config {
    char *source;          /* its name in error messages: "context dev of /home/u/.kube/config"; never NULL */
    char *context;         /* its name in the kubeconfig */
    char *server;          /* "https://host:6443/prefix": scheme, host, port, prefix; never NULL */
    bool tls;              /* https */
    char *host;            /* name or address, IPv6 without brackets; never NULL */
    uint16_t port;         /* 443 or 80 by default */
    char *path_prefix;     /* "" or "/k8s/clusters/c-1", without a slash at its end; never NULL */
    char *tls_server_name; /* the name the server's certificate must have, instead of host */
    struct kube_proxy proxy;
    bool insecure_skip_tls_verify;
    struct kube_bytes ca;                 /* PEM; none: the machine's certificate store */
    struct kube_bytes client_certificate; /* PEM; present if client_key is */
    struct kube_bytes client_key;
    /* The files that these three were read from; NULL if the configuration contains the data itself. */
    char *ca_file, *client_certificate_file, *client_key_file;
    /* The variables of these names, if the server is verified and there is no `ca`; see src/kube/certificates.h. */
    char *ssl_cert_file, *ssl_cert_dir;
    char *key_passphrase;      /* for client_key */
    char *username, *password; /* both or neither; never together with a token */
    char *token;               /* bearer token; if there is a token_file, its content when the configuration was loaded */
    char *token_file;          /* absolute path; see src/kube/token.h */
    struct kube_login *login;  /* where a kubeconfig contains `token`; NULL: it comes from elsewhere */
    struct kube_exec *exec;    /* a credential plugin; only if none of the credentials above is set; NULL: none */
    char *impersonation;       /* headers for each request, such as "Impersonate-User: NAME\n"; NULL: no impersonation */
    char *namespace_name;      /* from the context or the service account, else "default"; never NULL */
    bool has_own_namespace;    /* a kubeconfig names the namespace */
    bool ignores_application;  /* see kube_ignores_application(); `proxy` is then only for a server that cannot be reached directly */
};

/* Settings that replace fields of a kubeconfig or service account, like the flags of kubectl with these names. NULL or "": not replaced.
 * Paths are relative to the working directory. If `server` is set, no kubeconfig is needed. */
struct kube_overrides {
    const char *cluster, *user; /* entries of the kubeconfig to use instead of those that the context names */
    const char *server;
    const char *tls_server_name;
    const char *insecure_skip_tls_verify; /* "yes" or "no"; "yes" also clears the certificate authority of the kubeconfig */
    const char *ca_file, *ca_data; /* each also clears insecure-skip-tls-verify of the kubeconfig; ca_data is PEM, or base64 of PEM */
    const char *certificate_file, *certificate_data, *key_file, *key_data;
    const char *key_passphrase;
    const char *token, *token_file;
    const char *username, *password;
    const char *as, *as_uid;
    const char *as_groups; /* one a line */
    const char *as_extra;  /* KEY=VALUE, one a line; replaces all values that the kubeconfig has for KEY */
};

struct kube_options {
    struct kube_overrides overrides;
    /* Path of a kubeconfig. It may be a pipe, which is read once. If it is set, no other configuration is used instead.
     *
     * NULL or "": use the files listed in KUBECONFIG, merged, or else ~/.kube/config. In a Pod, if these files do not exist or choose no
     * cluster, use the service account. */
    const char *kubeconfig;
    const char *context;                /* NULL or "": current-context of the kubeconfig; an error if there is no kubeconfig */
    enum kube_plugins plugins;          /* if plugins may not run, a kubeconfig that needs one is an error */
    bool credentials_over_http;         /* also send credentials over http; otherwise only over https, or to loopback */
    bool has_doubtful_server;           /* overrides.server may be a server of an application, and gets no login of a kubeconfig */
    bool in_application;                /* see kube_ignores_application() */
    const char *service_account_folder; /* NULL: KUBE_SERVICE_ACCOUNT_FOLDER */
    /* Returns the value of an environment variable, or NULL. The string must stay valid until loading returns. NULL instead of a function:
     * an empty environment.
     *
     * The variables are KUBECONFIG, HOME, KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT, SSL_CERT_FILE, SSL_CERT_DIR, and HTTPS_PROXY,
     * HTTP_PROXY and NO_PROXY in upper and lower case. REQUEST_METHOD shows a CGI program: there a client can set HTTP_PROXY by a header,
     * so it is ignored. */
    const char *(*environment)(void *user, const char *name);
    void *user;
    /* Logs a decision that may surprise the user. May be NULL. */
    void (*log)(const void *user, bool is_warning, const char *message);
    const void *log_user;
};

/* True if the service account is used whatever kubeconfig the environment has: `in_application` is set in a Pod, and the options name no
 * kubeconfig, no entry of one, and no server. */
bool kube_ignores_application(const struct kube_options *options);

/* Loads the configuration from files. Makes no network requests.
 *
 * Returns 0 and *ret_config; free it with kube_config_free(). On failure returns a negative error, and writes an error message of one
 * message to `message`, without any secret. LEASEHOLD_ERR_CONFIG: a file, a field or the service account cannot be used.
 * LEASEHOLD_ERR_UNSUPPORTED: the configuration needs something that this version or build does not have. LEASEHOLD_ERR_MEMORY. Any
 * thread. */
int kube_config_load(const struct kube_options *options, struct kube_config **ret_config, char message[MESSAGE_MAX]);

/* Frees the configuration, and wipes its secrets. Takes NULL, returns NULL. */
struct kube_config *kube_config_free(struct kube_config *config);

/* Calls `visit` for the name of each entry in a list of the kubeconfigs: "contexts", "clusters" or "users". Files that cannot be read have
 * none. */
void kube_config_names(const struct kube_options *options, const char *list, void (*visit)(void *context, const char *name), void *context);

/* Writes "HOST:PORT", with brackets around an IPv6 address. Returns `ret`. */
enum { KUBE_AUTHORITY_MAX = 264 };
const char *kube_authority(const char *host, uint16_t port, char ret[KUBE_AUTHORITY_MAX]);

#endif
