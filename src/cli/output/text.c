#include "cli/output/text.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/time_text.h"
#include "base/utf8.h"

const char *program_name = "leasehold";

/* ---- characters ---- */

static bool can_be_shown(uint32_t c)
{
    if (c < 0x20 || (c >= 0x7f && c < 0xa0))
        return false;
    /* Characters that change the writing direction, and line separators, are not printable. */
    return !(c == 0x200e || c == 0x200f || (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069));
}

/* Writes safe text to `to`, or nothing if it is NULL. Returns the number of columns. */
static size_t put(FILE *to, const char *text)
{
    size_t columns = 0;
    for (const char *p = text; *p;) {
        uint32_t c;
        size_t size = utf8_decode(p, &c);
        if (size && can_be_shown(c)) {
            if (to)
                fwrite(p, 1, size, to);
            columns++;
            p += size;
            continue;
        }
        for (size_t i = 0; i < (size ? size : 1); i++, p++) {
            if (to)
                fprintf(to, "\\x%02x", (unsigned char)*p);
            columns += 4;
        }
    }
    return columns;
}

void text_put(FILE *to, const char *text)
{
    put(to, text);
}

size_t text_width(const char *text)
{
    return put(NULL, text);
}

/* ---- colour ---- */

const char *text_color(FILE *to, enum text_color color)
{
    static const char *const sequences[] = {
        [TEXT_NO_COLOR] = "\x1b[0m", [TEXT_GREEN] = "\x1b[32m", [TEXT_YELLOW] = "\x1b[33m", [TEXT_RED] = "\x1b[1;31m"
    };
    const char *refusal = getenv("NO_COLOR"), *terminal = getenv("TERM");
    bool has_colors = (!refusal || !*refusal) && terminal && *terminal && strcmp(terminal, "dumb") != 0 && isatty(fileno(to));
    return has_colors ? sequences[color] : "";
}

/* ---- stdout ---- */

bool text_has_no_reader(void)
{
    struct pollfd out = { .fd = STDOUT_FILENO };
    return poll(&out, 1, 0) > 0 && (out.revents & POLLERR);
}

void text_let_signals_end(void)
{
    sigset_t ending;
    sigemptyset(&ending);
    sigaddset(&ending, SIGTERM);
    sigaddset(&ending, SIGINT);
    sigaddset(&ending, SIGQUIT);
    sigaddset(&ending, SIGHUP);
    pthread_sigmask(SIG_UNBLOCK, &ending, NULL);
}

/* ---- durations ---- */

static_assert((int)TEXT_AGE_SIZE >= (int)TIME_TEXT_DURATION_SIZE, "an age has room");

void text_age(int64_t us, char ret[TEXT_AGE_SIZE])
{
    int64_t ns = us < 0 ? 0 : us > INT64_MAX / 1000 ? INT64_MAX : us * 1000;
    int64_t unit = ns >= INT64_C(10000000000) ? INT64_C(1000000000) : 1000000;
    time_text_duration_format(ns / unit * unit, ret);
}
