/* Resolves one name to addresses, on a thread of its own.
 *
 * Here: getaddrinfo() without blocking the loop. Not here: connections. Call all functions on the thread that
 * dispatches the loop; none of them waits. A resolver has at most one thread at a time, with signals blocked. The thread is detached,
 * and ends when getaddrinfo() returns, even if the resolver was freed before. */
#ifndef LEASEHOLD_HTTP_RESOLVER_H
#define LEASEHOLD_HTTP_RESOLVER_H

#include <stddef.h>
#include <stdint.h>

#include "base/message.h"
#include "base/time.h"
#include "http/addresses.h"
#include "io/loop.h"

/* After this time a name is resolved again. Until there is a new result, the old addresses are used. */
constexpr int64_t RESOLVER_AGE_NS = 60 * NS_PER_S;
/* If no connection to the addresses was possible, or the name could not be resolved, it is resolved again after this time. */
constexpr int64_t RESOLVER_RETRY_NS = 500 * NS_PER_MS;

struct resolver;
typedef void resolver_fn(void *user); /* called when there are new addresses, or a reason why there are none */

/* Makes a resolver for `name`, which is copied. It does not resolve the name yet. Each valid result replaces `addresses`, which must
 * outlive the resolver. Returns 0 and *ret_resolver, or LEASEHOLD_ERR_MEMORY. */
int resolver_new(struct loop *loop, const char *name, struct addresses *addresses, resolver_fn *fn, void *user,
                 struct resolver **ret_resolver);

/* Takes NULL, returns NULL. */
struct resolver *resolver_free(struct resolver *resolver);

/* Starts to resolve the name if there are no addresses, or if they are too old or suspect. Does nothing while it is being resolved. */
void resolver_refresh(struct resolver *resolver, leasehold_time now);

/* Reports that no connection to any of the addresses was possible. They are still used, but the name is resolved again soon. */
void resolver_suspect(struct resolver *resolver);

/* Returns why there are no addresses; "" while the name is being resolved. */
const char *resolver_message(const struct resolver *resolver);

/* True if that reason is that the thread could not be started. The message then also says what to do. */
bool resolver_lacks_thread(const struct resolver *resolver);

#endif
