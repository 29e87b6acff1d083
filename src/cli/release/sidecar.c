/* --keep-running: runs beside the candidate, and releases its lease each time it dies. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/system.h"
#include "base/thread.h"
#include "cli/client/stop_signal.h"
#include "cli/output/log.h"
#include "cli/release/internal.h"

struct follower {
    const char *command, *path;
    int fd; /* a pipe for struct ended */
};

/* A thread, because flock(2) blocks. It waits for a candidate, then for the end of that candidate, and reports it. */
static void *follow(void *user)
{
    struct follower *f = user;
    struct ended ended = {};
    char message[MESSAGE_MAX], last[MESSAGE_MAX] = "";
    for (;;) {
        local_lock_await_claim(f->path, ended.claims.nonces[0]);
        int result = local_lock_look(f->path, true, &ended.claims, message);
        ended.free_at = clock_now();
        if (result == 1 && write(f->fd, &ended, sizeof ended) == (ssize_t)sizeof ended)
            continue;
        if (result < 0 && strcmp(last, message) != 0)
            cli_log(f->command, "%s", message);
        snprintf(last, sizeof last, "%s", result < 0 ? message : "");
        nanosleep(&(struct timespec){ .tv_sec = 1 }, NULL);
    }
    return NULL;
}

/* False while a candidate runs, and until the thread has reported its end. */
static bool is_idle(const char *path, uint64_t reported)
{
    struct local_lock_claims claims;
    char message[MESSAGE_MAX];
    int result = local_lock_look(path, false, &claims, message);
    return result < 0 || (result == 1 && claims.nonces[0] == reported);
}

int release_keep_running(struct release *r, const char *path)
{
    static struct follower f; /* the thread runs until the process exits, so it outlives the options, too */
    char message[MESSAGE_MAX];
    pthread_t thread;
    int ends[2];
    if (local_lock_look(path, false, &r->ended.claims, message) < 0 && errno != ENOENT) {
        cli_log(r->command, "%s", message);
        return EXIT_FAILED;
    }
    cli_log_set_style(r->a->json ? CLI_LOG_JSON : CLI_LOG_DATED);
    char why[MESSAGE_MAX];
    bool in_application = options_number(r->a->options, SETTING_IN_APPLICATION) == 1;
    r->signal_fd = patience_signal_fd(in_application);
    if (r->signal_fd < 0 || pipe2(ends, O_CLOEXEC) < 0) {
        cli_log(r->command, "cannot start: %s", system_call_explain(r->signal_fd < 0 ? "signalfd4" : "pipe2", errno, why));
        return EXIT_FAILED;
    }
    r->wake_fd = ends[0];
    f = (struct follower){ .command = r->command, .path = strdup(path), .fd = ends[1] };
    if (!f.path || thread_start(follow, &f, &thread) < 0) {
        cli_log(r->command, "cannot start: %s", f.path ? system_call_explain("clone3 or clone", errno, why) : "out of memory");
        return EXIT_FAILED;
    }
    bool listens = in_application && stop_signal_listen(path);

    uint64_t reported = 0; /* the nonce of the candidate that has ended last */
    for (int64_t last_ns = 0;;) {
        struct pollfd fds[] = { { .fd = ends[0], .events = POLLIN }, { .fd = last_ns ? -1 : r->signal_fd, .events = POLLIN } };
        if (poll(fds, 2, last_ns ? now_ms_until(last_ns) : -1) < 0)
            continue;
        /* The end of the candidate comes first: TERM may come right after it. */
        struct ended end;
        if (fds[0].revents && read(ends[0], &end, sizeof end) == (ssize_t)sizeof end) {
            r->ended = end;
            reported = end.claims.nonces[0];
            release_all(r);
        }
        /* When the grace period of a Pod runs out, the kubelet sends us TERM a moment before it kills the candidate. */
        if (!last_ns && (fds[1].revents || r->signalled))
            last_ns = now_ns() + LAST_NS;
        if (last_ns && (now_ns() >= last_ns || is_idle(path, reported)))
            break;
    }
    if (listens)
        stop_signal_record(path, r->signal_fd);
    return EXIT_OK;
}
