#include "io/subprocess.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/fd.h"
#include "base/utf8.h"
#include "io/clock.h"
#include "io/subprocess_internal.h"
#include "leasehold/errors.h"

enum { SUBPROCESS_READS_A_TURN = 16 }; /* reads from one pipe in one dispatch; the rest is read in the next one */

struct subprocess {
    struct loop *loop;
    subprocess_fn *fn;
    void *user;
    struct subprocess_child child;
    struct loop_watch *out_watch, *err_watch, *pid_watch;
    struct loop_timer limit_timer, poll_timer;
    bool reported, reaped;
    size_t size, max;
    size_t complaint_size;
    char complaint[SUBPROCESS_COMPLAINT_MAX];
    char output[]; /* max + 1 bytes */
};

static void close_watched(struct subprocess *subprocess, struct loop_watch **watch, int *fd)
{
    *watch = loop_watch_free(subprocess->loop, *watch);
    *fd = fd_close(*fd);
}

static void close_pipes(struct subprocess *subprocess)
{
    close_watched(subprocess, &subprocess->out_watch, &subprocess->child.out_fd);
    close_watched(subprocess, &subprocess->err_watch, &subprocess->child.err_fd);
}

/* Returns the last line that is not empty. */
static char *last_line(char *text)
{
    size_t size = strlen(text);
    while (size > 0 && strchr(" \t\r\n", text[size - 1]))
        text[--size] = '\0';
    char *line = strrchr(text, '\n');
    line = line ? line + 1 : text;
    line += strspn(line, " \t");
    while (utf8_is_continuation(*line)) /* skip the rest of a character that was cut */
        line++;
    return line;
}

static void report(struct subprocess *subprocess, enum subprocess_end end, int code, leasehold_time now)
{
    close_pipes(subprocess);
    loop_timer_set(subprocess->loop, &subprocess->limit_timer, LEASEHOLD_NEVER);
    subprocess->reported = true;
    subprocess->output[subprocess->size] = '\0';
    subprocess->complaint[subprocess->complaint_size] = '\0';
    struct subprocess_result result = { end, code, subprocess->output, subprocess->size, last_line(subprocess->complaint) };
    subprocess->fn(subprocess->user, &result, now);
}

/* Kills a program that exceeds a limit, and reports that. The process is reaped later, because its end can take any time. */
static void stop(struct subprocess *subprocess, enum subprocess_end end, leasehold_time now)
{
    subprocess_kill(&subprocess->child);
    report(subprocess, end, 0, now);
}

/* Reads once from stdout. Returns 1 if there may be more, 0 at the end, -1 if there is nothing now, and -2 if the program has printed too
 * much. */
static int read_output(struct subprocess *subprocess)
{
    /* One byte more than the limit: if it is read, the output is too long. Otherwise it is the room for the NUL. */
    ssize_t n = read(subprocess->child.out_fd, subprocess->output + subprocess->size, subprocess->max + 1 - subprocess->size);
    if (n < 0)
        return errno == EINTR ? 1 : errno == EAGAIN ? -1 : 0;
    if ((size_t)n > subprocess->max - subprocess->size)
        return -2;
    subprocess->size += (size_t)n;
    return n > 0 ? 1 : 0;
}

static int read_complaint(struct subprocess *subprocess)
{
    char text[4096];
    ssize_t n = read(subprocess->child.err_fd, text, sizeof text);
    if (n < 0)
        return errno == EINTR ? 1 : errno == EAGAIN ? -1 : 0;
    for (ssize_t i = 0; i < n; i++)
        if (text[i] == '\0')
            text[i] = '?';
    size_t size = (size_t)n, room = sizeof subprocess->complaint - 1;
    size_t taken = size < room ? size : room;
    size_t kept = subprocess->complaint_size < room - taken ? subprocess->complaint_size : room - taken;
    memmove(subprocess->complaint, subprocess->complaint + subprocess->complaint_size - kept, kept);
    memcpy(subprocess->complaint + kept, text + size - taken, taken);
    subprocess->complaint_size = kept + taken;
    return n > 0 ? 1 : 0;
}

/* Reads what is in both pipes after the program has ended. Returns false if the output is too long. Does not wait for the end of the pipes,
 * since a process that the program left behind may keep them open for ever. */
static bool drain(struct subprocess *subprocess)
{
    int got = 1;
    while (subprocess->child.out_fd >= 0 && (got = read_output(subprocess)) > 0)
        ;
    if (got == -2)
        return false;
    for (int i = 0; i < SUBPROCESS_READS_A_TURN && subprocess->child.err_fd >= 0 && read_complaint(subprocess) > 0; i++)
        ;
    return true;
}

/* Checks whether the program has ended, and reports that. */
static void look(struct subprocess *subprocess, leasehold_time now)
{
    enum subprocess_end end = SUBPROCESS_REAPED;
    int code = 0;
    if (subprocess_reap(&subprocess->child, &end, &code) == SUBPROCESS_RUNS) {
        if (subprocess->child.pid_fd < 0)
            loop_timer_set(subprocess->loop, &subprocess->poll_timer, time_sum(now.boot_ns, SUBPROCESS_POLL_MS * INT64_C(1000000)));
        return;
    }
    subprocess->reaped = true;
    close_watched(subprocess, &subprocess->pid_watch, &subprocess->child.pid_fd);
    loop_timer_set(subprocess->loop, &subprocess->poll_timer, LEASEHOLD_NEVER);
    if (!subprocess->reported)
        report(subprocess, drain(subprocess) ? end : SUBPROCESS_TOO_MUCH, code, now);
}

static void on_output(void *user, uint32_t, leasehold_time now)
{
    struct subprocess *subprocess = user;
    int got = 1;
    for (int i = 0; i < SUBPROCESS_READS_A_TURN && got > 0; i++)
        got = read_output(subprocess);
    if (got == -2) {
        stop(subprocess, SUBPROCESS_TOO_MUCH, now);
    } else if (got == 0) {
        close_watched(subprocess, &subprocess->out_watch, &subprocess->child.out_fd);
        look(subprocess, now);
    }
}

static void on_complaint(void *user, uint32_t, leasehold_time)
{
    struct subprocess *subprocess = user;
    if (read_complaint(subprocess) == 0)
        close_watched(subprocess, &subprocess->err_watch, &subprocess->child.err_fd);
}

static void on_end(void *user, uint32_t, leasehold_time now)
{
    look(user, now);
}

static void on_poll(void *user, leasehold_time now)
{
    look(user, now);
}

static void on_limit(void *user, leasehold_time now)
{
    stop(user, SUBPROCESS_TOO_LONG, now);
}

static int watch_child(struct subprocess *subprocess)
{
    struct loop *loop = subprocess->loop;
    const struct subprocess_child *child = &subprocess->child;
    int error = loop_watch_new(loop, child->out_fd, EPOLLIN, on_output, subprocess, &subprocess->out_watch);
    if (error == 0 && child->err_fd >= 0)
        error = loop_watch_new(loop, child->err_fd, EPOLLIN, on_complaint, subprocess, &subprocess->err_watch);
    if (error == 0 && child->pid_fd >= 0)
        error = loop_watch_new(loop, child->pid_fd, EPOLLIN, on_end, subprocess, &subprocess->pid_watch);
    return error;
}

int subprocess_start(struct loop *loop, const struct subprocess_command *command, subprocess_fn *fn, void *user,
                     struct subprocess **ret_subprocess)
{
    struct subprocess *subprocess = calloc(1, sizeof *subprocess + command->output_max + 1);
    if (!subprocess)
        return LEASEHOLD_ERR_MEMORY;
    subprocess->loop = loop;
    subprocess->fn = fn;
    subprocess->user = user;
    subprocess->max = command->output_max;
    loop_timer_init(&subprocess->limit_timer, on_limit, subprocess);
    loop_timer_init(&subprocess->poll_timer, on_poll, subprocess);
    int error = subprocess_spawn(command, &subprocess->child);
    if (error != 0) {
        free(subprocess);
        return error;
    }
    error = watch_child(subprocess);
    if (error != 0) {
        int saved = errno;
        subprocess_free(subprocess);
        errno = saved;
        return error;
    }
    int64_t now = clock_now().boot_ns;
    loop_timer_set(loop, &subprocess->limit_timer, time_sum(now, command->limit_ns));
    if (subprocess->child.pid_fd < 0)
        loop_timer_set(loop, &subprocess->poll_timer, now);
    *ret_subprocess = subprocess;
    return 0;
}

bool subprocess_cancel(struct subprocess *subprocess)
{
    if (!subprocess->reported)
        subprocess_kill(&subprocess->child);
    subprocess->reported = true;
    close_pipes(subprocess);
    loop_timer_set(subprocess->loop, &subprocess->limit_timer, LEASEHOLD_NEVER);
    return subprocess->reaped;
}

/* Waits until the program has ended, for at most `left_ms`. */
static void await(const struct subprocess *subprocess, int left_ms)
{
    enum subprocess_end end;
    int code;
    while (subprocess_reap(&subprocess->child, &end, &code) == SUBPROCESS_RUNS && left_ms > 0) {
        struct pollfd one = { .fd = subprocess->child.pid_fd, .events = POLLIN };
        int step_ms = subprocess->child.pid_fd >= 0 ? left_ms : SUBPROCESS_POLL_MS;
        if (poll(&one, 1, step_ms) <= 0)
            left_ms -= step_ms;
    }
}

struct subprocess *subprocess_free(struct subprocess *subprocess)
{
    if (!subprocess)
        return NULL;
    close_pipes(subprocess);
    if (!subprocess->reported)
        subprocess_kill(&subprocess->child);
    if (!subprocess->reaped)
        await(subprocess, subprocess->reported ? SUBPROCESS_REPORTED_MS : SUBPROCESS_FREE_MS);
    close_watched(subprocess, &subprocess->pid_watch, &subprocess->child.pid_fd);
    loop_timer_set(subprocess->loop, &subprocess->limit_timer, LEASEHOLD_NEVER);
    loop_timer_set(subprocess->loop, &subprocess->poll_timer, LEASEHOLD_NEVER);
    explicit_bzero(subprocess->output, subprocess->size);
    free(subprocess);
    return NULL;
}
