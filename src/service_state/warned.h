/* Remembers the warnings of the last minute, so that a warning is not repeated after each failed try. */
#ifndef LEASEHOLD_SERVICE_STATE_WARNED_H
#define LEASEHOLD_SERVICE_STATE_WARNED_H

#include <stddef.h>
#include <stdint.h>

/* All zero: none. */
struct warned {
    uint64_t digest;
    int64_t at_ns; /* CLOCK_BOOTTIME */
};

/* Returns a number for a warning about `about`, a name. Numbers in the text do not count, such as the milliseconds after which a connection
 * has failed: otherwise the same warning would come after each try. */
uint64_t warned_digest(const char *about, const char *text);

/* Returns true if a warning with this digest should be given now, and remembers it. Returns false if it was given within the last minute.
 * If all `count` entries are that recent, the oldest one is replaced. With `keep` it is not: then the function returns false. */
bool warned_is_new(struct warned *list, size_t count, uint64_t digest, int64_t now_ns, bool keep);

#endif
