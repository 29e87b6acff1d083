#include "cli/run/standstill.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/time.h"
#include "base/fd.h"
#include "io/now.h"

constexpr int64_t LOOK_NS = 500 * NS_PER_MS; /* after this delay a renewal is overdue; also the time between two looks */
enum { ROUNDING_S = 2 };                     /* the clock and the time until kill_at are both rounded down to seconds */

struct standstill standstill_open(void)
{
    /* Unlike /dev/rtc0, every user can read this file, also in a container. */
    return (struct standstill){ .fd = open("/sys/class/rtc/rtc0/since_epoch", O_RDONLY | O_CLOEXEC), .next_look_ns = INT64_MAX };
}

void standstill_close(struct standstill *s)
{
    fd_close(s->fd);
    *s = (struct standstill){ .fd = -1, .next_look_ns = INT64_MAX };
}

/* A clock that fails is not read again, since the kernel may wait long for it each time. */
static bool read_clock(struct standstill *s, int64_t *ret_s)
{
    char text[16] = "";
    bool is_read = s->fd >= 0 && pread(s->fd, text, sizeof text - 1, 0) > 0;

    *ret_s = is_read ? strtoll(text, NULL, 10) : 0;
    if (*ret_s <= 0)
        standstill_close(s);
    return *ret_s > 0;
}

void standstill_renewed(struct standstill *s, int64_t kill_at_ns, int64_t interval_ns)
{
    int64_t now = now_ns(), clock_s;

    if (!read_clock(s, &clock_s))
        return;
    s->expires_s = clock_s + (kill_at_ns - now) / NS_PER_S + ROUNDING_S;
    s->next_look_ns = now + interval_ns + LOOK_NS;
}

bool standstill_has_expired(struct standstill *s)
{
    int64_t clock_s;

    if (now_ns() < s->next_look_ns || !read_clock(s, &clock_s))
        return false;
    bool has_expired = clock_s >= s->expires_s;
    s->next_look_ns = has_expired ? INT64_MAX : now_ns() + LOOK_NS;
    return has_expired;
}
