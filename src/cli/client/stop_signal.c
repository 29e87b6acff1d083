#include "cli/client/stop_signal.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/append.h"
#include "base/proc.h"
#include "cli/options/command.h"
#include "cli/output/file.h"
#include "cli/output/log.h"
#include "supervisor/signals.h"

enum { MISSING = -2, LISTENS = -1, ASKED = 0 }; /* the states before the signal is known */
enum { LOOK_MS = 20, LOOKS_MAX = 500 };         /* the hook starts together with the releaser, and waits so long for it */
enum { NUMBER_MAX = 16 };

static const char *path_of(const char *local_lock, char ret[PATH_MAX])
{
    snprintf(ret, PATH_MAX, "%s.stop-signal", local_lock);
    return ret;
}

static int state_of(const char *local_lock)
{
    char path[PATH_MAX], text[NUMBER_MAX];
    ssize_t size = proc_read(AT_FDCWD, path_of(local_lock, path), text, sizeof text);
    if (size <= 0)
        return size < 0 ? MISSING : LISTENS;

    long number = strtol(text, NULL, 10);
    return number > 0 && number < NSIG ? (int)number : ASKED;
}

static bool set_state(const char *local_lock, int state)
{
    char path[PATH_MAX], text[NUMBER_MAX] = "";
    if (state != LISTENS)
        snprintf(text, sizeof text, "%d\n", state);
    if (file_put(path_of(local_lock, path), text) == 0)
        return true;
    cli_log("release", "cannot write %s (%m), so the Pod does not learn the image's stop signal: set --stop-signal", path);
    return false;
}

bool stop_signal_listen(const char *local_lock)
{
    char text[MESSAGE_MAX];
    int state = state_of(local_lock);
    if (state < ASKED)
        return state == LISTENS || set_state(local_lock, LISTENS);

    cli_log("release", "%s", stop_signal_explain(stop_signal_of_image(local_lock), text)); /* the kubelet's event gives no reason */
    return false;
}

void stop_signal_record(const char *local_lock, int signal_fd)
{
    struct signalfd_siginfo info;
    if (state_of(local_lock) != ASKED || read(signal_fd, &info, sizeof info) != (ssize_t)sizeof info)
        return;

    char text[MESSAGE_MAX];
    if (set_state(local_lock, (int)info.ssi_signo))
        cli_log("release", "%s", stop_signal_explain((int)info.ssi_signo, text)); /* for `kubectl logs --previous` */
}

int stop_signal_ask(const char *local_lock)
{
    for (int looks = 0; looks < LOOKS_MAX && state_of(local_lock) == MISSING; looks++)
        poll(NULL, 0, LOOK_MS);
    return state_of(local_lock) == LISTENS && set_state(local_lock, ASKED) ? EXIT_FAILED : EXIT_OK;
}

int stop_signal_of_image(const char *local_lock)
{
    int state = local_lock ? state_of(local_lock) : MISSING;
    if (state < ASKED)
        return 0;
    return state == ASKED ? SIGTERM : state;
}

const char *stop_signal_explain(int signal, char ret[MESSAGE_MAX])
{
    char digits[NUMBER_MAX];
    snprintf(digits, sizeof digits, "%d", signal);
    const char *name = signal_name(signal)[0] ? signal_name(signal) : digits;

    snprintf(ret, MESSAGE_MAX, "the releaser's postStart hook fails once in each Pod, to learn the image's stop signal: %s", name);
    if (signal_number(name) == signal)
        append_text(ret, MESSAGE_MAX, ". To avoid this restart, give `inject` --stop-signal=%s%s", name,
                    signal == SIGTERM ? "" : ", if your program handles that signal");
    return ret;
}
