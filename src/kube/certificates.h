/* The certificates that requests use. When their files change, they are read again.
 *
 * Here: which of two readings of the files a new request uses. Not here: TLS (src/http). The files are read once a minute, and at once when
 * TLS has failed or the server has answered 401; the same holds for the file of the bearer token (token.h). A new reading is on trial until
 * the server has answered a request made with it. Then it replaces the old one.
 *
 *     latest == proven     the usual state
 *     latest on trial      new requests use it, and therefore need new connections
 *     latest doubted       a request with it has failed: requests use the proven reading until the files are read again, or until
 *                          a request with the proven reading fails, too
 *
 * If the files no longer contain an authority, no new connection trusts it. Connections made before can still be used. */
#ifndef LEASEHOLD_KUBE_CERTIFICATES_H
#define LEASEHOLD_KUBE_CERTIFICATES_H

#include <stdint.h>

#include "kube/config.h"

/* One reading of the files. It never changes. */
struct kube_reading {
    unsigned references;
    struct kube_bytes ca, certificate, key; /* as in struct kube_config */
};

struct kube_certificates;

/* Copies the certificates of `config`. `config` must outlive *ret. Reads no file yet. Returns 0 and *ret, or LEASEHOLD_ERR_MEMORY. */
int kube_certificates_new(const struct kube_config *config, struct kube_certificates **ret);

/* Frees it, and wipes each reading to which there is no other reference. Takes NULL, returns NULL. */
struct kube_certificates *kube_certificates_free(struct kube_certificates *c);

/* Returns the reading for a request at CLOCK_BOOTTIME `boot_ns`; free it with kube_reading_unref(). If *ret_standing is true, the request
 * may only use a connection that is already established, because the files no longer contain the authority of this reading. */
struct kube_reading *kube_certificates_now(struct kube_certificates *c, int64_t boot_ns, bool *ret_standing);

/* Call this when the server has answered a request made with `reading`, except with 401. Returns true if connections made with older
 * readings should not be used any more. */
bool kube_certificates_served(struct kube_certificates *c, struct kube_reading *reading);

/* Call this when TLS has failed with `reading`, when the server has answered 401, or when no established connection was left. Reads the
 * files at once. Returns true if kube_certificates_now() will now return another reading. */
bool kube_certificates_refused(struct kube_certificates *c, const struct kube_reading *reading, int64_t boot_ns);

/* Call this before kube_certificates_refused() if a server's certificate was not trusted. From then on, `ca` of a new reading has the
 * authorities of SSL_CERT_FILE and SSL_CERT_DIR. They are not read earlier, since they often name a large bundle for other programs, which
 * libcurl would parse for each connection. `machine_file` is a file whose authorities must stay trusted, or NULL. It must outlive `c`. */
void kube_certificates_widen(struct kube_certificates *c, const char *machine_file);

/* Returns the error message about a file that could not be used when the files were last read; "" if there is none. */
const char *kube_certificates_message(const struct kube_certificates *c);

/* Takes NULL, returns NULL. */
struct kube_reading *kube_reading_unref(struct kube_reading *reading);

#endif
