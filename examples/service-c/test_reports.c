/* Tests of the work, without a cluster. The clock of the election moves only when a test moves it. */
#define _GNU_SOURCE
#include "reports.h"

#include <leasehold/testing.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char last_token[64];

static void expect(bool good, const char *what)
{
    if (good)
        return;
    fprintf(stderr, "not so: %s\n", what);
    exit(1);
}

static void write_report(void *user, const char *token)
{
    (void)user;
    snprintf(last_token, sizeof last_token, "%s", token);
}

static void handle_events(leasehold_service *s, struct reports *r)
{
    const leasehold_event *e;
    leasehold_service_dispatch(s);
    while (leasehold_service_next_event(s, &e) == 1)
        reports_on_event(r, e);
    usleep(1000);
}

/* A new term can begin only when the work of the last one has ended. */
static void lead_again(leasehold_service *s, leasehold_group *g, struct reports *r)
{
    for (int tries = 0; leasehold_testing_make_leader(g) != 0; tries++) {
        expect(tries < 10000, "the work of the last term ends");
        handle_events(s, r);
    }
}

/* Handles events until this many reports are written. */
static void write_more(leasehold_service *s, struct reports *r, int more)
{
    int wanted = reports_written(r) + more;
    for (int tries = 0; reports_written(r) < wanted; tries++) {
        expect(tries < 10000, "the leader writes reports");
        handle_events(s, r);
    }
}

int main(void)
{
    struct reports r = { .write = write_report, .interval_ms = 1 };
    struct leasehold_term term = { .size = sizeof term };
    leasehold_service *s = NULL;
    leasehold_group *g = NULL;
    reports_init(&r);
    expect(leasehold_service_open(&s, NULL) == 0 && leasehold_group_open(&g, s, "reports", LEASEHOLD_CANDIDATE, NULL) == 0, "it opens");
    expect(leasehold_testing_let_lead(g, "another") == 0 && leasehold_service_dispatch(s) == 0, "another process leads");
    expect(reports_written(&r) == 0, "a standby writes nothing");

    /* The term is over before the program reads that it has begun. */
    expect(leasehold_testing_make_leader(g) == 0 && leasehold_testing_lose(g) == 0, "it leads, and loses the lock");
    lead_again(s, g, &r);
    expect(reports_written(&r) == 0, "no report begins after the loss");

    expect(leasehold_group_term(g, &term) == 1, "it leads");
    write_more(s, &r, 3);
    expect(strcmp(last_token, term.token) == 0, "each report has the token of its term");

    leasehold_testing_lose(g); /* the work notices that without an event, too */
    int written = reports_written(&r);
    usleep(20000);
    expect(reports_written(&r) <= written + 1, "after the loss no further report begins");

    lead_again(s, g, &r);
    write_more(s, &r, 3);
    leasehold_service_stop(s);
    expect(leasehold_service_run(s, reports_on_event, &r) == 0, "it closes, with its work stopped and the lease released");
    leasehold_group_unref(g);
    leasehold_service_unref(s);
    puts("good");
    return 0;
}
