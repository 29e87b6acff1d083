#include "base/time_text.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <string.h>

#include "base/append.h"
#include "base/time.h"
#include "leasehold/errors.h"

enum { MICRO_DIGITS = 6, NANO_DIGITS = 9 };

/* ---- points in time ---- */

/* libc's calendar cannot replace the next two functions. If TZ names a zone with leap seconds, such as right/UTC, glibc's timegm() and
 * gmtime_r() count them. Our timestamps would then differ by 27 s from those of other candidates, which is longer than a lease. */

/* Returns the days from 1970-01-01 to a date. All years use the Gregorian calendar, also those before 1582. */
static int64_t days_of(int64_t year, int64_t month, int64_t day)
{
    year -= month <= 2;
    int64_t era = (year >= 0 ? year : year - 399) / 400;
    int64_t year_of_era = year - era * 400;
    int64_t day_of_year = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1;
    int64_t day_of_era = year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year;
    return era * 146097 + day_of_era - 719468;
}

static void date_of(int64_t days, int64_t *ret_year, int64_t *ret_month, int64_t *ret_day)
{
    days += 719468;
    int64_t era = (days >= 0 ? days : days - 146096) / 146097;
    int64_t day_of_era = days - era * 146097;
    int64_t year_of_era = (day_of_era - day_of_era / 1460 + day_of_era / 36524 - day_of_era / 146096) / 365;
    int64_t day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    int64_t shifted = (5 * day_of_year + 2) / 153;
    *ret_day = day_of_year - (153 * shifted + 2) / 5 + 1;
    *ret_month = shifted < 10 ? shifted + 3 : shifted - 9;
    *ret_year = year_of_era + era * 400 + (*ret_month <= 2);
}

static int64_t days_in(int64_t year, int64_t month)
{
    static const int lengths[] = { 31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31 };
    bool leap = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
    return month == 2 && leap ? 29 : lengths[month - 1];
}

/* Reads exactly `digits` digits at *text and moves *text behind them. */
static bool take_digits(const char **text, int digits, int64_t *ret)
{
    int64_t value = 0;
    for (int i = 0; i < digits; i++) {
        char c = (*text)[i];
        if (c < '0' || c > '9')
            return false;
        value = value * 10 + (c - '0');
    }
    *text += digits;
    *ret = value;
    return true;
}

static bool take(const char **text, const char *any_of)
{
    if (**text == 0 || !strchr(any_of, **text))
        return false;
    (*text)++;
    return true;
}

static bool take_date(const char **text, int64_t *ret_days)
{
    int64_t year, month, day;
    if (!take_digits(text, 4, &year) || !take(text, "-") || !take_digits(text, 2, &month) || !take(text, "-") ||
        !take_digits(text, 2, &day))
        return false;
    if (year < 1 || month < 1 || month > 12 || day < 1 || day > days_in(year, month))
        return false;
    *ret_days = days_of(year, month, day);
    return true;
}

static bool take_clock(const char **text, int64_t *ret_seconds, bool *ret_leap)
{
    int64_t hour, minute, second;
    if (!take_digits(text, 2, &hour) || !take(text, ":") || !take_digits(text, 2, &minute) || !take(text, ":") ||
        !take_digits(text, 2, &second))
        return false;
    if (hour > 23 || minute > 59 || second > 60)
        return false;
    *ret_seconds = hour * 3600 + minute * 60 + second;
    *ret_leap = second == 60;
    return true;
}

static bool take_fraction(const char **text, int64_t *ret_us, bool *ret_exact)
{
    *ret_us = 0;
    *ret_exact = true;
    if (!take(text, "."))
        return true;
    int digits = 0;
    for (; **text >= '0' && **text <= '9'; (*text)++) {
        if (++digits > NANO_DIGITS)
            return false;
        if (digits <= MICRO_DIGITS)
            *ret_us = *ret_us * 10 + (**text - '0');
        else if (**text != '0')
            *ret_exact = false;
    }
    for (int i = digits; i < MICRO_DIGITS; i++)
        *ret_us *= 10;
    return digits > 0;
}

static bool take_zone(const char **text, int64_t *ret_seconds)
{
    *ret_seconds = 0;
    if (take(text, "Zz"))
        return true;
    int64_t sign = **text == '-' ? -1 : 1;
    int64_t hours, minutes = 0;
    if (!take(text, "+-") || !take_digits(text, 2, &hours))
        return false;
    bool colon = take(text, ":");
    if ((colon || **text) && !take_digits(text, 2, &minutes))
        return false;
    if (hours > 23 || minutes > 59)
        return false;
    *ret_seconds = sign * (hours * 3600 + minutes * 60);
    return true;
}

int time_text_parse_exact(const char *text, int64_t *ret_us, bool *ret_exact)
{
    int64_t days, seconds, fraction_us, zone;
    bool exact, leap;
    if (!take_date(&text, &days) || !take(&text, "Tt ") || !take_clock(&text, &seconds, &leap) ||
        !take_fraction(&text, &fraction_us, &exact) || !take_zone(&text, &zone) || *text)
        return LEASEHOLD_ERR_PROTOCOL;
    int64_t us = (days * 86400 + seconds - zone) * US_PER_S + fraction_us;
    if (us < TIME_TEXT_LEAST_US || us > TIME_TEXT_MOST_US)
        return LEASEHOLD_ERR_PROTOCOL;
    *ret_us = us;
    *ret_exact = exact && !leap;
    return 0;
}

int time_text_parse(const char *text, int64_t *ret_us)
{
    bool exact;
    return time_text_parse_exact(text, ret_us, &exact);
}

void time_text_format(int64_t us, char ret[TIME_TEXT_MICRO_SIZE])
{
    us = us < TIME_TEXT_LEAST_US ? TIME_TEXT_LEAST_US : us > TIME_TEXT_MOST_US ? TIME_TEXT_MOST_US : us;
    int64_t seconds = us / US_PER_S, fraction = us % US_PER_S;
    if (fraction < 0) {
        seconds--;
        fraction += US_PER_S;
    }
    int64_t days = seconds / 86400, rest = seconds % 86400;
    if (rest < 0) {
        days--;
        rest += 86400;
    }
    int64_t year, month, day;
    date_of(days, &year, &month, &day);
    ret[0] = '\0';
    append_text(ret, TIME_TEXT_MICRO_SIZE, "%04d-%02d-%02d", (int)year, (int)month, (int)day);
    append_text(ret, TIME_TEXT_MICRO_SIZE, "T%02d:%02d:%02d", (int)(rest / 3600), (int)(rest / 60 % 60), (int)(rest % 60));
    append_text(ret, TIME_TEXT_MICRO_SIZE, ".%06dZ", (int)fraction);
}

/* ---- durations ---- */

static const struct unit {
    const char *name;
    int64_t ns;
} units[] = {
    { "h", INT64_C(3600000000000) },
    { "m", INT64_C(60000000000) },
    { "s", 1000000000 },
    { "ms", 1000000 },
    { "us", 1000 },
    { "ns", 1 },
    /* only read: days, the micro sign and the Greek letter */
    { "d", INT64_C(86400000000000) },
    { "\xc2\xb5s", 1000 },
    { "\xce\xbcs", 1000 },
};

static const struct unit *take_unit(const char **text)
{
    size_t size = strcspn(*text, "0123456789.");
    for (size_t i = 0; i < sizeof units / sizeof *units; i++)
        if (strlen(units[i].name) == size && strncmp(*text, units[i].name, size) == 0) {
            *text += size;
            return &units[i];
        }
    return NULL;
}

struct number {
    int64_t whole;
    int64_t fraction; /* in units of 1/scale */
    int64_t scale;
};

static bool take_number(const char **text, struct number *ret)
{
    *ret = (struct number){ .scale = 1 };
    const char *start = *text;
    for (; **text >= '0' && **text <= '9'; (*text)++)
        if (ckd_mul(&ret->whole, ret->whole, 10) || ckd_add(&ret->whole, ret->whole, **text - '0'))
            return false;
    if (*text == start)
        return false;
    if (!take(text, "."))
        return true;
    start = *text;
    for (; **text >= '0' && **text <= '9'; (*text)++) {
        if (*text - start >= NANO_DIGITS)
            continue; /* ignore digits after the ninth: even of a day they are less than 0.1 ms */
        ret->fraction = ret->fraction * 10 + (**text - '0');
        ret->scale *= 10;
    }
    return *text != start;
}

static int refuse(const char *why, const char **ret_why)
{
    if (ret_why)
        *ret_why = why;
    return LEASEHOLD_ERR_OPTION;
}

int time_text_duration_parse(const char *text, int64_t *ret_ns, const char **ret_why)
{
    static const char form[] = "not a duration: write numbers with units, as in 15s, 500ms or 1m30s";
    int64_t total = 0, smallest = INT64_MAX;
    if (strcmp(text, "0") == 0) {
        *ret_ns = 0;
        return 0;
    }
    if (*text == 0)
        return refuse(form, ret_why);
    while (*text) {
        struct number number;
        if (!take_number(&text, &number))
            return refuse(form, ret_why);
        if (*text == 0)
            return refuse(smallest == INT64_MAX ? "a number without a unit: write one, as in 15s or 500ms" : form, ret_why);
        const struct unit *unit = take_unit(&text);
        if (!unit || unit->ns >= smallest || (number.scale > 1 && *text))
            return refuse(form, ret_why);
        smallest = unit->ns;
        int64_t whole;
        /* The fraction is below 10^9, and the largest unit is 8.64 * 10^13 ns. Their product needs 128 bits. */
        int64_t part = (int64_t)((__int128)number.fraction * unit->ns / number.scale);
        if (ckd_mul(&whole, number.whole, unit->ns) || ckd_add(&total, total, whole) || ckd_add(&total, total, part))
            return refuse("too long", ret_why);
    }
    *ret_ns = total;
    return 0;
}

/* Appends "N.FFFunit" without trailing zeros in the fraction. */
static void append_amount(char text[TIME_TEXT_DURATION_SIZE], int64_t ns, const struct unit *unit)
{
    append_text(text, TIME_TEXT_DURATION_SIZE, "%" PRId64, ns / unit->ns);

    int64_t rest = ns % unit->ns;
    if (rest)
        append_text(text, TIME_TEXT_DURATION_SIZE, ".");
    for (int64_t place = unit->ns / 10; rest; place /= 10) {
        append_text(text, TIME_TEXT_DURATION_SIZE, "%" PRId64, rest / place);
        rest %= place;
    }

    append_text(text, TIME_TEXT_DURATION_SIZE, "%s", unit->name);
}

void time_text_duration_format_up_to(int64_t ns, int64_t largest_unit_ns, char ret[TIME_TEXT_DURATION_SIZE])
{
    size_t i = 0;
    ret[0] = '\0';
    ns = ns < 0 ? 0 : ns;
    while (units[i].ns > largest_unit_ns)
        i++;

    for (; i < 2; i++) /* hours and minutes are whole numbers */
        if (ns >= units[i].ns) {
            append_amount(ret, ns - ns % units[i].ns, &units[i]);
            ns %= units[i].ns;
        }
    while (ns > 0 && ns < units[i].ns)
        i++;
    if (ns > 0 || !ret[0])
        append_amount(ret, ns, &units[i]);
}

void time_text_duration_format(int64_t ns, char ret[TIME_TEXT_DURATION_SIZE])
{
    time_text_duration_format_up_to(ns, INT64_MAX, ret);
}
