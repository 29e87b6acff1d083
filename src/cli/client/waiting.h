/* What `status` and `doctor` can tell from a Lease about candidates that wait for the long lease of `--outlive`.
 *
 * Each candidate counts from the moment at which it has received the record. The Lease does not show that moment, so these are limits. The
 * candidates report the exact time (service/features/long_wait.h). */
#ifndef LEASEHOLD_CLI_CLIENT_WAITING_H
#define LEASEHOLD_CLI_CLIENT_WAITING_H

#include "base/message.h"
#include "cli/client/lock_facts.h"
#include "service/features/long_wait.h"
#include "settings/options.h"

enum { WAITING_ADVICE_MAX = MESSAGE_MAX + 64 };

/* Returns true if candidates may wait for the long lease, and writes why and until when. `o` supplies the leases that the record lacks. */
bool waiting_explain(const struct lock_facts *f, const leasehold_options *o, int64_t now_us, char ret[MESSAGE_MAX]);

/* Writes what to do about that wait. lock->server must be set. */
void waiting_advise(const struct lock_facts *f, const struct long_wait_lock *lock, char ret[WAITING_ADVICE_MAX]);

#endif
