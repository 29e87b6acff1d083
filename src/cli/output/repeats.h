/* Suppresses repeated lines of a log: the same line is allowed again after one minute, then after two, four, and so on, at most once an
 * hour. Pure: the caller passes the time. */
#ifndef LEASEHOLD_CLI_OUTPUT_REPEATS_H
#define LEASEHOLD_CLI_OUTPUT_REPEATS_H

#include <stdint.h>

#include "base/time.h"

enum { REPEATS_LINES = 16 }; /* lines remembered; a further one replaces the oldest */
constexpr int64_t REPEATS_FIRST_NS = 60 * NS_PER_S;
constexpr int64_t REPEATS_MAX_NS = 3600 * NS_PER_S;

/* Start with all fields zero. */
struct repeats {
    struct {
        uint64_t digest; /* 0: this entry is free */
        int64_t said_ns, pause_ns;
    } lines[REPEATS_LINES];
};

/* Returns true if the line is to be written now, and remembers it as written. */
bool repeats_allow(struct repeats *r, const char *line, int64_t now_ns);

#endif
