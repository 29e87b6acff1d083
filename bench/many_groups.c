/* Many candidates or many groups in one process: each candidate has a service of its own, with its thread and connections, and stands
 * for the same groups.
 *
 *     bench_many_groups LOCK CANDIDATES GROUPS NAME
 *
 * Groups are called NAME-0, NAME-1, …, candidates as LEASEHOLD_IDENTITY says, with -0, -1, … behind it. Prints a line for each term
 * that begins: CLOCK_BOOTTIME in nanoseconds, group, identity. USR1: whoever leads hands over, and stands again. TERM: all release and
 * leave. Settings come from LEASEHOLD_… variables and KUBECONFIG. */
#include <errno.h>
#include <leasehold/leasehold.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

struct candidate {
    leasehold_service *service;
    leasehold_group **groups;
};

[[noreturn]] static void fail(const char *what, const char *sentence)
{
    fprintf(stderr, "many_groups: %s: %s\n", what, sentence);
    exit(1);
}

static void *zeroed(size_t count, size_t size)
{
    void *memory = calloc(count, size);
    if (!memory)
        fail("memory", strerror(errno));
    return memory;
}

static size_t number(const char *text)
{
    char *end;
    unsigned long value = strtoul(text, &end, 10);
    if (*end != '\0' || value == 0 || value > 100000)
        fail(text, "not a number from 1 to 100000");
    return value;
}

static void stand(struct candidate *c, leasehold_options *o, size_t index, size_t groups, const char *prefix)
{
    char name[300], sentence[512] = "";
    const char *identity = getenv("LEASEHOLD_IDENTITY");
    snprintf(name, sizeof name, "%.200s-%zu", identity ? identity : "c", index);
    if (leasehold_options_set(o, "identity", name) < 0 || leasehold_service_open(&c->service, o) < 0)
        fail("service", leasehold_options_error(o));
    c->groups = zeroed(groups, sizeof *c->groups);
    for (size_t i = 0; i < groups; i++) {
        snprintf(name, sizeof name, "%.200s-%zu", prefix, i);
        if (leasehold_group_open(&c->groups[i], c->service, name, LEASEHOLD_CANDIDATE, NULL) < 0) {
            leasehold_service_error(c->service, sentence, sizeof sentence);
            fail(name, sentence);
        }
    }
    if (leasehold_service_start_thread(c->service) < 0)
        fail("thread", strerror(errno));
}

/* Returns whether the service has closed. */
static bool read_events(leasehold_service *s)
{
    const leasehold_event *e;
    bool closed = false;
    while (leasehold_service_next_event(s, &e) > 0) {
        if (leasehold_event_kind(e) == LEASEHOLD_EVENT_STARTED_LEADING)
            printf("%llu %s %s\n", (unsigned long long)leasehold_event_boot_ns(e), leasehold_group_name(leasehold_event_group(e)),
                   leasehold_event_holder(e));
        else if (leasehold_event_kind(e) == LEASEHOLD_EVENT_WARNING)
            fprintf(stderr, "%s\n", leasehold_event_text(e));
        closed = leasehold_event_kind(e) == LEASEHOLD_EVENT_CLOSED && !leasehold_event_group(e);
    }
    fflush(stdout);
    return closed;
}

static void on_signal(int fd, struct candidate *candidates, size_t count, size_t groups)
{
    struct signalfd_siginfo signal;
    if (read(fd, &signal, sizeof signal) != sizeof signal)
        fail("signalfd", strerror(errno));
    for (size_t i = 0; i < count; i++) {
        if (signal.ssi_signo != SIGUSR1)
            leasehold_service_stop(candidates[i].service);
        for (size_t j = 0; signal.ssi_signo == SIGUSR1 && j < groups; j++)
            if (leasehold_group_is_leading(candidates[i].groups[j]))
                leasehold_group_resign(candidates[i].groups[j], 0);
    }
}

int main(int argc, char **argv)
{
    if (argc != 5)
        fail("usage", "bench_many_groups LOCK CANDIDATES GROUPS NAME");
    size_t count = number(argv[2]), groups = number(argv[3]), left = count;
    struct candidate *candidates = zeroed(count, sizeof *candidates);
    struct pollfd *polled = zeroed(count + 1, sizeof *polled);
    leasehold_options *o = leasehold_options_new();
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGUSR1);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    polled[count] = (struct pollfd){ .fd = signalfd(-1, &signals, SFD_CLOEXEC), .events = POLLIN };

    if (leasehold_options_load_environment(o) < 0 || leasehold_options_set(o, "confirm-stop", "no") < 0 ||
        leasehold_options_set(o, "lock", argv[1]) < 0)
        fail("options", leasehold_options_error(o));
    for (size_t i = 0; i < count; i++) {
        stand(&candidates[i], o, i, groups, argv[4]);
        polled[i] = (struct pollfd){ .fd = leasehold_service_fd(candidates[i].service), .events = POLLIN };
    }
    leasehold_options_unref(o);
    while (left > 0) {
        if (poll(polled, count + 1, -1) < 0)
            fail("poll", strerror(errno));
        if (polled[count].revents)
            on_signal(polled[count].fd, candidates, count, groups);
        for (size_t i = 0; i < count; i++)
            if (polled[i].fd >= 0 && polled[i].revents && read_events(candidates[i].service)) {
                polled[i].fd = -1;
                left--;
            }
    }
    for (size_t i = 0; i < count; i++) {
        for (size_t j = 0; j < groups; j++)
            leasehold_group_unref(candidates[i].groups[j]);
        free(candidates[i].groups);
        leasehold_service_unref(candidates[i].service);
    }
    free(candidates);
    free(polled);
    return 0;
}
