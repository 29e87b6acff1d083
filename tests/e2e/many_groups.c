/* Many groups in one ConfigMap, led by one process, as an application does that gives each tenant a group of its own.
 *
 * Usage: many_groups KUBECONFIG LOCK_NAME. For each line of its input, it campaigns for as many groups as the line says, and prints how
 * many lead, and how many terms began and were lost. It logs warnings to stderr. */
#include <leasehold/leasehold.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { GROUPS_MAX = 10000 };

static unsigned opened, terms, losses;
static leasehold_group *groups[GROUPS_MAX];

static void must(int result, const char *what)
{
    if (result < 0) {
        fprintf(stderr, "many_groups: %s: %s\n", what, leasehold_strerror(result));
        exit(1);
    }
}

static void on_log(void *, int level, const char *text)
{
    if (level <= LEASEHOLD_LOG_WARNING)
        fprintf(stderr, "%s\n", text);
}

static leasehold_service *open_service(const char *kubeconfig, const char *lock_name)
{
    const char *const settings[][2] = { { "kubeconfig", kubeconfig }, { "lock", "configmap" },   { "lock-name", lock_name },
                                        { "identity", "a" },          { "confirm-stop", "no" },  { "lease-duration", "10m" },
                                        { "retry-period", "2s" },     { "renew-interval", "3s" } };
    leasehold_options *o = leasehold_options_new();
    leasehold_service *s;
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        must(leasehold_options_set(o, settings[i][0], settings[i][1]), settings[i][0]);
    leasehold_options_set_log(o, on_log, NULL);
    must(leasehold_service_open(&s, o), "service");
    leasehold_options_unref(o);
    return s;
}

static void follow_until_input(leasehold_service *s)
{
    const leasehold_event *e;
    struct pollfd fds[] = { { .fd = STDIN_FILENO, .events = POLLIN }, { .fd = leasehold_service_fd(s), .events = POLLIN } };
    while (!fds[0].revents) {
        poll(fds, 2, 100);
        must(leasehold_service_dispatch(s), "dispatch");
        while (leasehold_service_next_event(s, &e) == 1) {
            terms += leasehold_event_kind(e) == LEASEHOLD_EVENT_STARTED_LEADING;
            losses += leasehold_event_kind(e) == LEASEHOLD_EVENT_STOP_WORK;
        }
    }
}

static void campaign(leasehold_service *s, unsigned count)
{
    for (; opened < count && opened < GROUPS_MAX; opened++) {
        char name[32];
        snprintf(name, sizeof name, "group-%04u", opened);
        must(leasehold_group_open(&groups[opened], s, name, LEASEHOLD_CANDIDATE, NULL), "group");
    }
}

static void report(void)
{
    unsigned leading = 0;
    for (unsigned i = 0; i < opened; i++)
        leading += leasehold_group_is_leading(groups[i]);
    printf("%u lead, %u terms, %u losses\n", leading, terms, losses);
    fflush(stdout);
}

int main(int argc, char **argv)
{
    if (argc != 3) {
        fprintf(stderr, "usage: many_groups KUBECONFIG LOCK_NAME\n");
        return 2;
    }

    leasehold_service *s = open_service(argv[1], argv[2]);
    char line[32];
    while (fgets(line, sizeof line, stdin)) {
        campaign(s, (unsigned)atoi(line));
        report();
        follow_until_input(s);
    }

    for (unsigned i = 0; i < opened; i++)
        leasehold_group_unref(groups[i]);
    leasehold_service_unref(s);
    return 0;
}
