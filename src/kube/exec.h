/* Credential plugins: programs that print credentials, named under `exec` in a kubeconfig (client.authentication.k8s.io/v1 and v1beta1).
 *
 * Here: what a kubeconfig says about a plugin, and what its output means. Pure. Not here: running the plugin (src/io/subprocess.h), and
 * when it has to run (credential.h). */
#ifndef LEASEHOLD_KUBE_EXEC_H
#define LEASEHOLD_KUBE_EXEC_H

#include <stddef.h>
#include <stdint.h>

#include "kube/config.h"

enum {
    KUBE_EXEC_ITEMS_MAX = 256,          /* arguments in a kubeconfig, and as many environment variables */
    KUBE_EXEC_OUTPUT_MAX = 1 << 20,     /* bytes that a plugin may print */
    KUBE_EXEC_REASON_MAX = MESSAGE_MAX, /* bytes of the text that says why its output was rejected, with the NUL */
    KUBE_EXEC_CLUSTER_MAX = 96 << 10,   /* bytes of spec.cluster; an environment variable can have 128 KiB (execve(2)) */
};

enum kube_exec_mode { KUBE_EXEC_IF_AVAILABLE = 0, KUBE_EXEC_NEVER, KUBE_EXEC_ALWAYS };

/* The struct owns all strings. */
struct kube_exec {
    char *api_version;  /* "client.authentication.k8s.io/v1" */
    char *command;      /* with a slash: a path; without one: searched in PATH */
    char **arguments;   /* arguments after the command, then NULL; never NULL itself */
    char **environment; /* "NAME=VALUE", then NULL; never NULL itself */
    char *install_hint; /* NULL: none */
    enum kube_exec_mode mode;
    bool provide_cluster_info;
    bool interactive; /* it may ask the user at the terminal; always true if `mode` is KUBE_EXEC_ALWAYS */
    char *config;     /* JSON of the cluster's extension client.authentication.k8s.io/exec; NULL: none */
    char *cluster;    /* JSON of spec.cluster in KUBERNETES_EXEC_INFO; NULL: left out */
    char *owner;      /* its user in error messages: "user \"dev\"" */
};

/* Takes NULL, returns NULL. */
struct kube_exec *kube_exec_free(struct kube_exec *exec);

/* Returns the variable for the plugin's environment: "KUBERNETES_EXEC_INFO={…}". Free it. NULL when out of memory. */
char *kube_exec_info(const struct kube_exec *exec, bool interactive);

/* A credential: a token, or a certificate with its key, or both. */
struct kube_exec_answer {
    char *token; /* NULL: none */
    struct kube_bytes certificate, key;
    bool expires;
    int64_t expires_us; /* since 1970 */
};

/* Parses what a plugin of `api_version` has printed, as JSON or YAML. The text can contain any bytes.
 *
 * Returns 0 and *ret; free that with kube_exec_answer_clear(). LEASEHOLD_ERR_PROTOCOL: the output cannot be used; `reason` continues the
 * message "printed what cannot be used: ", and contains no part of a credential. LEASEHOLD_ERR_MEMORY. */
int kube_exec_answer_parse(const char *api_version, const char *text, size_t size, struct kube_exec_answer *ret,
                           char reason[KUBE_EXEC_REASON_MAX]);

/* Frees the answer, and wipes its secrets. */
void kube_exec_answer_clear(struct kube_exec_answer *answer);

#endif
