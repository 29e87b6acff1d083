/* The program in C of ratios.py: `ratios HANDOVERS`. It prints lines with the name of a measure and one value in microseconds. */
#include <err.h>
#include <leasehold/leasehold.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { CANDIDATES = 2, BATCHES = 20, CALLS = 20000, PATIENCE_MS = 30000 };
enum { HOLD_OFF_MS = 50, TERM_MS = 2 * HOLD_OFF_MS }; /* so the former leader stands by again before the next handover */

static leasehold_service *services[CANDIDATES];
static leasehold_group *groups[CANDIDATES];

static double now_us(void)
{
    return (double)leasehold_service_now_ns(services[0]) / 1e3;
}

static void campaign(int i)
{
    if (leasehold_service_open(&services[i], NULL) < 0 ||
        leasehold_group_open(&groups[i], services[i], "c", LEASEHOLD_CANDIDATE, NULL) < 0 ||
        leasehold_service_start_thread(services[i]) < 0)
        errx(1, "cannot campaign");
}

/* Returns the candidate whose term begins next. */
static int await_term(void)
{
    for (;;) {
        struct pollfd fds[CANDIDATES];
        nfds_t count = 0;
        for (int i = 0; i < CANDIDATES && services[i]; i++) {
            const leasehold_event *e;
            while (leasehold_service_next_event(services[i], &e) > 0) {
                if (leasehold_event_kind(e) == LEASEHOLD_EVENT_STOP_WORK)
                    leasehold_group_work_stopped(groups[i], leasehold_event_term(e));
                if (leasehold_event_kind(e) == LEASEHOLD_EVENT_STARTED_LEADING)
                    return i;
            }
            fds[count++] = (struct pollfd){ .fd = leasehold_service_fd(services[i]), .events = POLLIN };
        }
        if (poll(fds, count, PATIENCE_MS) == 0)
            errx(1, "no term begins");
    }
}

static bool check(int leader)
{
    return leasehold_group_is_leading(groups[leader]);
}

/* As step() of docs/c.md. */
static bool idle_and_check(int leader)
{
    struct leasehold_term term = { .size = sizeof term };
    return leasehold_service_idle(services[leader], 0) > 0 && leasehold_group_term(groups[leader], &term) > 0;
}

static void measure_calls(const char *name, bool (*call)(int leader), int leader)
{
    for (int batch = 0; batch < BATCHES; batch++) {
        double began_us = now_us();
        for (int i = 0; i < CALLS; i++)
            if (!call(leader))
                errx(1, "the term has ended");
        printf("%s %f\n", name, (now_us() - began_us) / CALLS);
    }
}

int main(int argc, char **argv)
{
    if (argc != 2)
        errx(2, "usage: ratios HANDOVERS");

    /* The loser of a race for the new Lease would wait for up to 80 ms at the next free lock, and so for longer than the hold-off. */
    campaign(0);
    int leader = await_term();
    campaign(1);

    measure_calls("c_check", check, leader);
    measure_calls("c_idle_and_check", idle_and_check, leader);
    for (long left = strtol(argv[1], NULL, 10); left > 0; left--) {
        usleep(TERM_MS * 1000);
        double began_us = now_us();
        leasehold_group_resign(groups[leader], HOLD_OFF_MS * UINT64_C(1000000));
        int former = leader;
        leader = await_term();
        if (leader != former) /* on a busy machine, the standby can be too slow */
            printf("c_handover %f\n", now_us() - began_us);
    }

    for (int i = 0; i < CANDIDATES; i++) {
        leasehold_group_unref(groups[i]);
        leasehold_service_unref(services[i]);
    }
    return 0;
}
