/* A process that leads through the library and is its own worker: while it leads it stamps FILE as the stamper does (stamp.h), a worker
 * being a term, named by its fencing token. The kernel's timer stands behind each term (leasehold_fence_guard).
 *
 *   library_stamper FILE GROUP [--SETTING VALUE]...
 *
 * What happens is told on stderr. TERM: it hands over and ends. */
#include <errno.h>
#include <fcntl.h>
#include <leasehold/leasehold.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "stamp.h"

struct work {
    int fd;
    leasehold_group *group;
    long long token; /* of the term whose work runs; 0: none does */
    bool over;
};

static volatile sig_atomic_t asked_to_go;

static void go(int)
{
    asked_to_go = 1;
}

[[noreturn]] static void fail(const char *what, const char *why)
{
    fprintf(stderr, "library_stamper: %s: %s\n", what, why);
    exit(111);
}

/* Descriptors 0 to 2 are taken, so that nothing else gets their numbers where they came closed. */
static int open_file(const char *path)
{
    int fd;
    while ((fd = open("/dev/null", O_RDWR)) >= 0 && fd <= 2)
        continue;
    if (fd > 2)
        close(fd);
    fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666);
    if (fd < 0)
        fail(path, strerror(errno));
    return fd;
}

static leasehold_service *open_service(int count, char **settings)
{
    leasehold_options *o = leasehold_options_new();
    leasehold_service *s = NULL;
    for (int i = 0; i + 1 < count; i += 2)
        if (strncmp(settings[i], "--", 2) != 0 || leasehold_options_set(o, settings[i] + 2, settings[i + 1]) < 0)
            fail(settings[i], leasehold_options_error(o));
    if (leasehold_service_open(&s, o) < 0)
        fail("service", leasehold_options_error(o));
    leasehold_options_unref(o);
    return s;
}

/* One thread stamps and confirms, so no stamp of a term follows its confirmation. */
static void handle(struct work *w, const leasehold_event *e)
{
    fprintf(stderr, "%s\n", leasehold_event_text(e));
    switch (leasehold_event_kind(e)) {
    case LEASEHOLD_EVENT_STARTED_LEADING:
        w->token = strtoll(leasehold_event_token(e), NULL, 10);
        break;
    case LEASEHOLD_EVENT_STOP_WORK:
        w->token = 0;
        leasehold_group_work_stopped(w->group, leasehold_event_term(e));
        break;
    case LEASEHOLD_EVENT_CLOSED:
        w->over = !leasehold_event_group(e);
        break;
    default:
        break;
    }
}

static void work(struct work *w, leasehold_service *s)
{
    const leasehold_event *e;
    for (bool leaves = false; !w->over; stamp_pause()) {
        if (w->token && leasehold_group_is_leading(w->group) &&
            !stamp_write(w->fd, stamp_clock(), w->token, leasehold_group_identity(w->group)))
            fail("write", strerror(errno));
        while (!w->over && leasehold_service_next_event(s, &e) > 0)
            handle(w, e);
        if (asked_to_go && !leaves)
            leaves = leasehold_service_stop(s) == 0;
    }
}

int main(int argc, char **argv)
{
    struct work w = { .fd = -1 };
    char sentence[512] = "";
    if (argc < 3)
        fail("usage", "library_stamper FILE GROUP [--SETTING VALUE]...");
    w.fd = open_file(argv[1]);
    signal(SIGTERM, go);
    leasehold_service *s = open_service(argc - 3, argv + 3);
    if (leasehold_group_open(&w.group, s, argv[2], LEASEHOLD_CANDIDATE, NULL) < 0 || leasehold_fence_guard(w.group) < 0 ||
        leasehold_service_start_thread(s) < 0) {
        leasehold_service_error(s, sentence, sizeof sentence);
        fail(argv[2], sentence);
    }
    work(&w, s);
    leasehold_group_unref(w.group);
    leasehold_service_unref(s);
    return 0;
}
