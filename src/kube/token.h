/* The bearer token. If it comes from a file, the file is read again.
 *
 * Here: the last valid token, and when its file was read. Not here: when a request uses it (src/http). A kubelet replaces the token of a
 * service account long before it expires, by changing a symbolic link. So it is enough to read the file once a minute, and at once after a
 * 401. If the file cannot be read, the last valid token is used. A token in a kubeconfig is read again only after a 401. */
#ifndef LEASEHOLD_KUBE_TOKEN_H
#define LEASEHOLD_KUBE_TOKEN_H

#include <stdint.h>

#include "base/time.h"
#include "kube/config.h"

constexpr int64_t KUBE_TOKEN_AGE_NS = 60 * NS_PER_S;
/* The least time between two readings of a kubeconfig. It can be large, and the requests of all groups are refused at once. */
constexpr int64_t KUBE_TOKEN_PAUSE_NS = 100 * NS_PER_MS;

struct kube_token;

/* `config` must outlive the token. Reads no file yet. Returns 0 and *ret_token, or LEASEHOLD_ERR_MEMORY. */
int kube_token_new(const struct kube_config *config, struct kube_token **ret_token);

/* Frees the token, and wipes it. Takes NULL, returns NULL. */
struct kube_token *kube_token_free(struct kube_token *token);

/* Returns the token for a request at CLOCK_BOOTTIME `boot_ns`, or NULL if there is none. Reads the file if it was not read for
 * KUBE_TOKEN_AGE_NS. The string is valid until the next call of kube_token_now() or kube_token_refused(). */
const char *kube_token_now(struct kube_token *token, int64_t boot_ns);

/* Call this after a 401. Reads the file at once. Returns true if another try may succeed: the token file could be read, or the kubeconfig
 * has a new token for the same server. */
bool kube_token_refused(struct kube_token *token, int64_t boot_ns);

#endif
