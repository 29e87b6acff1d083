/* Converts points in time and durations from and to text. Points in time are RFC 3339 as Kubernetes, client-go and
 * Python write it. Durations have a unit.
 *
 * Here: text to numbers and back. Malformed text is rejected. Not here: clocks, the machine's time zone, the locale. */
#ifndef LEASEHOLD_BASE_TIME_TEXT_H
#define LEASEHOLD_BASE_TIME_TEXT_H

#include <stddef.h>
#include <stdint.h>

enum {
    TIME_TEXT_MICRO_SIZE = 28,    /* size of "2026-11-23T03:14:35.000000Z" with its NUL */
    TIME_TEXT_DURATION_SIZE = 48, /* enough for any duration as text with its NUL */
};

/* The earliest and the latest time that RFC 3339 can write (years 0001 to 9999), in microseconds since 1970. */
#define TIME_TEXT_LEAST_US INT64_C(-62135596800000000)
#define TIME_TEXT_MOST_US INT64_C(253402300799999999)

/* Reads a point in time in RFC 3339. Accepts:
 * - a 'T', 't' or ' ' between date and time;
 * - a fraction of up to 9 digits, of which those after the sixth are cut off;
 * - the second 60, which counts as the next second;
 * - the zones Z, z, ±hh:mm, ±hhmm and ±hh.
 * Returns 0 and microseconds since 1970 in *ret_us, or LEASEHOLD_ERR_PROTOCOL. After an error *ret_us is unchanged. */
int time_text_parse(const char *text, int64_t *ret_us);

/* Like time_text_parse(). *ret_exact is false when the text is more exact than *ret_us: it has digits after the sixth, or a
 * second 60. Then two different texts can give the same number. */
int time_text_parse_exact(const char *text, int64_t *ret_us, bool *ret_exact);

/* Writes a point in time as a Kubernetes MicroTime: UTC with exactly six digits. A time before the year 0001 or after
 * 9999 becomes the first or the last microsecond of that range. */
void time_text_format(int64_t us, char ret[TIME_TEXT_MICRO_SIZE]);

/* Reads a duration: numbers with the units d (24h), h, m, s, ms, us, µs and ns. Each unit must be smaller than the one before
 * ("1m30s"). Only the last number may have a fraction ("1.5s"). "0" needs no unit. A sign is rejected.
 *
 * Returns 0 and *ret_ns. Otherwise returns LEASEHOLD_ERR_OPTION and the reason in *ret_why (`ret_why` may be NULL). The reason
 * is a static text that completes a message beginning with "… is", such as "too long". */
int time_text_duration_parse(const char *text, int64_t *ret_ns, const char **ret_why);

/* Writes a duration exactly and in the usual form: "1m30s", "13.2s", "500ms", "0s". A negative duration is written as
 * "0s". time_text_duration_parse() reads the text back as the same duration. */
void time_text_duration_format(int64_t ns, char ret[TIME_TEXT_DURATION_SIZE]);

/* The same without units above `largest_unit_ns`, which is at least 1: "90m" or "5400s" instead of "1h30m". */
void time_text_duration_format_up_to(int64_t ns, int64_t largest_unit_ns, char ret[TIME_TEXT_DURATION_SIZE]);

#endif
