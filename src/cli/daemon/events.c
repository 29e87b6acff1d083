#include "cli/daemon/events.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/time_text.h"
#include "cli/output/file.h"
#include "cli/output/line_writer.h"
#include "cli/output/member_line.h"
#include "cli/output/text.h"
#include "io/now.h"
#include "wire/event_line.h"

/* ---- lines ---- */

/* Returns "TIME GROUP: TEXT". `g` NULL: the line is about the whole process. */
static char *text_line(int64_t wall_us, const leasehold_group *g, const char *text, size_t *ret_size)
{
    char time[TIME_TEXT_MICRO_SIZE];
    char *line = NULL;
    FILE *to = open_memstream(&line, ret_size);
    if (!to)
        return NULL;
    time_text_format(wall_us, time);
    fprintf(to, "%s %s: ", time, g ? leasehold_group_name(g) : "leasehold");
    text_put(to, text);
    fputc('\n', to);
    if (fclose(to) == 0)
        return line;
    free(line);
    return NULL;
}

/* Adds a newline to `text`, which is freed. Returns the new string. */
static char *with_end(char *text, size_t *ret_size)
{
    char *line = text ? realloc(text, *ret_size + 2) : NULL;
    if (!line) {
        free(text);
        return NULL;
    }
    memcpy(line + *ret_size, "\n", 2);
    ++*ret_size;
    return line;
}

static char *json_text(const struct event_line *line, size_t *ret_size)
{
    return with_end(event_line_format(line, ret_size), ret_size);
}

char *events_json(const leasehold_event *e, size_t *ret_size)
{
    leasehold_group *g = leasehold_event_group(e);
    int kind = leasehold_event_kind(e);
    if (kind == LEASEHOLD_EVENT_MEMBERS_CHANGED)
        return with_end(members_line(e, ret_size), ret_size);
    bool stops = kind == LEASEHOLD_EVENT_STOP_WORK || kind == LEASEHOLD_EVENT_STOPPED_LEADING;
    const char *reason = kind == LEASEHOLD_EVENT_WARNING ? leasehold_event_text(e)
                         : stops                         ? leasehold_reason_name(leasehold_event_reason(e))
                                                         : "";
    struct event_line line = {
        .event = leasehold_event_name(e),
        .group = g ? leasehold_group_name(g) : "",
        .identity = g ? leasehold_group_identity(g) : "",
        .holder = leasehold_event_holder(e),
        .fencing_token = leasehold_event_token(e),
        .lock_uid = leasehold_event_lock_uid(e),
        .reason = reason,
        .address = kind == LEASEHOLD_EVENT_LEADER_ADDRESS ? leasehold_event_address(e) : NULL,
        .wall_us = leasehold_event_wall_us(e),
        .boottime_ns = leasehold_event_boot_ns(e),
    };
    return json_text(&line, ret_size);
}

/* Returns a line that says how many events were dropped. It is written as soon as there is room again. */
static char *lost_line(const struct event_output *out, size_t *ret_size)
{
    char message[128];
    snprintf(message, sizeof message, "%u events before this one were dropped: they were not read in time", out->lost);
    struct event_line line = { .event = "warning", .reason = message, .wall_us = now_wall_us(), .boottime_ns = (uint64_t)now_ns() };
    return out->json ? json_text(&line, ret_size) : text_line(line.wall_us, NULL, message, ret_size);
}

/* ---- a reader that may be slow ---- */

/* How long to wait for a line that is too long for a single write to a pipe. In most cases its error is then known at once. */
constexpr int64_t READER_PATIENCE_NS = 100 * NS_PER_MS;

/* The thread that writes lines for which the pipe has no room. There is only one, since a process writes its events to only one
 * descriptor. */
static struct {
    int fd;
    struct line_writer *writer; /* NULL: there was room for all lines so far */
} outlet;

static void leave_outlet(void)
{
    int error = errno;
    line_writer_close(outlet.writer, 0);
    outlet.writer = NULL;
    errno = error;
}

static int write_later(int fd, char *line, size_t size)
{
    if (outlet.writer && outlet.fd != fd)
        leave_outlet();
    if (!outlet.writer && line_writer_open(fd, &outlet.writer) < 0) {
        free(line);
        return -1;
    }
    outlet.fd = fd;
    int result = line_writer_put(outlet.writer, line, size, READER_PATIENCE_NS);
    if (result < 0 && errno != EAGAIN)
        leave_outlet();
    return result;
}

/* Writes `line` and frees it. Returns 0, or -1 with errno. EAGAIN: the line was dropped. */
static int put_line(struct event_output *out, char *line, size_t size)
{
    if (!line) {
        errno = ENOMEM;
        return -1;
    }
    if (!events_unread_ns(out)) {
        ssize_t written = write_now(out->fd, line, size);
        int error = written >= 0 ? EAGAIN : errno;
        bool whole = written == (ssize_t)size;
        if (whole || error != EAGAIN || out->never_waits) {
            free(line);
            out->torn = out->torn || (written > 0 && !whole);
            errno = error;
            return whole ? 0 : -1;
        }
        if (written > 0) {
            size -= (size_t)written;
            memmove(line, line + written, size);
        }
    }
    return write_later(out->fd, line, size);
}

int64_t events_unread_ns(const struct event_output *out)
{
    return outlet.writer && outlet.fd == out->fd ? line_writer_stuck_ns(outlet.writer) : 0;
}

int events_finish(struct event_output *out, int64_t patience_ns)
{
    int result = line_writer_close(outlet.writer, patience_ns);
    outlet.writer = NULL;
    out->fd = -1;
    return result;
}

/* ---- events ---- */

bool events_has_line(const leasehold_event *e)
{
    int kind = leasehold_event_kind(e);
    bool in_vain = kind == LEASEHOLD_EVENT_LEADER_ADDRESS && !leasehold_event_address(e)[0];
    return kind != LEASEHOLD_EVENT_EXTENDED && kind != LEASEHOLD_EVENT_CLOSED && !in_vain;
}

/* Writes the event, after a line about the events that were dropped before it. Returns like put_line(). */
static int put_event(struct event_output *out, const leasehold_event *e)
{
    size_t size = 0;
    char *line;
    if (out->torn && put_line(out, strdup("\n"), 1) == 0)
        out->torn = false;

    if (out->lost) {
        line = lost_line(out, &size);
        if (put_line(out, line, size) < 0)
            return -1;
        out->lost = 0;
    }

    if (out->json)
        line = events_json(e, &size);
    else
        line = text_line(leasehold_event_wall_us(e), leasehold_event_group(e), leasehold_event_text(e), &size);
    return put_line(out, line, size);
}

int events_write(struct event_output *out, const leasehold_event *e)
{
    if (!events_has_line(e) || put_event(out, e) == 0)
        return 0;

    if (errno != EAGAIN)
        return -1;

    out->lost++;
    return 0;
}

/* Writes the result of a command, and waits until it has been written. */
static int write_answer(const struct event_output *out, char *line, size_t size)
{
    if (!line) {
        errno = ENOMEM;
        return -1;
    }
    text_let_signals_end();
    int result = file_write_all(out->fd, line, size);
    free(line);
    return result;
}

int events_write_leader(struct event_output *out, const char *group, const struct leasehold_record *record, const char *leader)
{
    struct event_line line = {
        .event = "new_leader", .group = group, .holder = leader, .lock_uid = record->lock_uid, .wall_us = now_wall_us()
    };
    char *text = NULL;
    size_t size = 0;
    line.fencing_token = leader[0] ? record->token : "";
    line.boottime_ns = (uint64_t)now_ns();
    if (out->json) {
        text = json_text(&line, &size);
        return write_answer(out, text, size);
    }
    FILE *to = leader[0] ? open_memstream(&text, &size) : NULL;
    if (!to)
        return leader[0] ? -1 : 0;
    text_put(to, leader);
    fputc('\n', to);
    if (fclose(to) == 0)
        return write_answer(out, text, size);
    free(text);
    errno = ENOMEM;
    return -1;
}
