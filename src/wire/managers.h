/* metadata.managedFields of a lock: which client wrote what, and how a write begins the list or makes it shorter.
 *
 * Here: reading the list of a received object, and what the next write sends in its place. Not here: what follows from it (src/election).
 */
#ifndef LEASEHOLD_WIRE_MANAGERS_H
#define LEASEHOLD_WIRE_MANAGERS_H

#include <jansson.h>

#include "election/record.h"

/* For the log and for `doctor`, about a Lease without an author. The first is a format that takes its name. */
#define MANAGERS_FINDING "the server does not say who wrote Lease %s, so restoring an old copy of it can start a second worker"
#define MANAGERS_ADVICE "let no proxy or webhook remove its metadata.managedFields, or stop all candidates before a restore"

/* Notes in `version` which client has changed spec.renewTime last. */
void managers_read_author(const json_t *object, struct record_version *version);

/* Returns when spec.renewTime was written at the latest, by the server's clock, in microseconds since 1970. INT64_MAX: not known. */
int64_t managers_written_us(const json_t *object);

/* Returns true when a write may replace managedFields with one entry that owns only spec.renewTime. This is so for a Lease if every entry
 * is a plain update, and owns nothing but the record and our annotations. Then no other client needs the rest of the list. False when the
 * list is already that short. */
bool managers_can_be_short(const json_t *object);

/* Call this once for each lock object that was received. Notes in `version` who has written the object, and removes managedFields, which
 * are half of its bytes: a write without them keeps those on the server. But if managers_can_be_short(), the object keeps the short list,
 * and the next write sends it. A Lease without managedFields gets a list that makes the server begin them. */
void managers_extract(json_t *object, struct record_version *version);

/* Returns the digest of the name under which the server stores the writes of a client with this User-Agent, as in record_version.author.
 * "" stands for the default User-Agent. Returns 0 if the name has bytes that are not sent unchanged. */
uint64_t managers_author(const char *user_agent);

/* Appends the query that makes RECORD_BY_LEASEHOLD the author of a write, whatever its User-Agent. `size` is that of the buffer. Returns 0
 * or LEASEHOLD_ERR_LIMIT. */
int managers_append_author(char *path, size_t size);

#endif
