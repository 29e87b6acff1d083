#include "fixtures.h"

#include <stdio.h>
#include <string.h>

enum { REPEATED_MAX = 300000 };

struct results out;
static struct results out_at_first;

static struct {
    char name[32];
    leasehold_options *options, *defaults;
    leasehold_service *service;
    leasehold_group *group;
    leasehold_roster *roster;
    leasehold_members *members;
    leasehold_cluster *cluster;
    leasehold_view *view;
    bool has_led;
} made;

void run_briefly(leasehold_service *s)
{
    CHECK_EQUAL(leasehold_service_dispatch(s), 0);
    server_pass_time(s);
}

void fixtures_open(int row_number)
{
    snprintf(made.name, sizeof made.name, "row-%d", row_number);

    memset(&out, UNWRITTEN, sizeof out);
    out.text[sizeof out.text - 1] = '\0';
    out.term.size = sizeof out.term;
    out.record.size = sizeof out.record;
    out.statistics.size = sizeof out.statistics;
    memcpy(&out_at_first, &out, sizeof out);
}

#define WRITTEN(handle) (out.handle == out_at_first.handle ? NULL : out.handle)

void fixtures_close(void)
{
    leasehold_members_unref(WRITTEN(members));
    leasehold_roster_unref(WRITTEN(roster));
    leasehold_group_unref(WRITTEN(group));
    leasehold_view_unref(WRITTEN(view));
    leasehold_cluster_unref(WRITTEN(cluster));
    leasehold_service_unref(WRITTEN(service));
    leasehold_options_unref(WRITTEN(options));

    leasehold_members_unref(made.members);
    leasehold_roster_unref(made.roster);
    leasehold_group_unref(made.group);
    leasehold_view_unref(made.view);
    leasehold_cluster_unref(made.cluster);
    leasehold_service_unref(made.service);
    leasehold_options_unref(made.options);
    leasehold_options_unref(made.defaults);

    /* A pointer that stayed here would hide a leak from LeakSanitizer. */
    memset(&out, 0, sizeof out);
    memset(&made, 0, sizeof made);
}

/* ---- results ---- */

bool out_is_unchanged(void)
{
    return memcmp((const char *)&out, (const char *)&out_at_first, sizeof out) == 0;
}

bool has_text(const char *text)
{
    return text && text[0];
}

bool is_null_or_empty(const char *text)
{
    return !has_text(text);
}

bool is_not_null(const void *pointer)
{
    return pointer != NULL;
}

bool is_not_zero(uint64_t number)
{
    return number != 0;
}

/* ---- names and files ---- */

const char *group_name(void)
{
    return made.name;
}

const char *repeated(char letter, size_t count)
{
    static char text[REPEATED_MAX + 1];
    CHECK(count <= REPEATED_MAX);
    memset(text, letter, count);
    text[count] = '\0';
    return text;
}

const char *file_with(const char *content)
{
    FILE *file = fopen(made.name, "w");
    CHECK(file);
    CHECK(fputs(content, file) >= 0);
    CHECK_EQUAL(fclose(file), 0);
    return made.name;
}

/* ---- options ---- */

static leasehold_options *set(leasehold_options *o, const char *name, const char *value)
{
    CHECK_EQUAL(leasehold_options_set(o, name, value), 0);
    return o;
}

leasehold_options *options(void)
{
    if (!made.options) {
        made.options = leasehold_options_new();
        set(made.options, "identity", POD_NAME);
        set(made.options, "lease-duration", "10m");
        set(made.options, "renew-interval", "500ms");
        set(made.options, "retry-period", "500ms");
    }
    return made.options;
}

leasehold_options *options_with(const char *name, const char *value)
{
    CHECK(!made.service && !made.cluster); /* they have copied the options already */
    return set(options(), name, value);
}

leasehold_options *defaults(void)
{
    if (!made.defaults)
        made.defaults = leasehold_options_new();
    CHECK(made.defaults);
    return made.defaults;
}

leasehold_options *defaults_with(const char *name, const char *value)
{
    return set(defaults(), name, value);
}

leasehold_options *contradicting_options(void)
{
    defaults_with("lease-duration", "5s");
    return defaults_with("renew-deadline", "9s");
}

/* ---- service ---- */

leasehold_service *service(void)
{
    if (!made.service) {
        CHECK_EQUAL(leasehold_service_open(&made.service, options()), 0);
        server_provide_pod(made.service);
    }
    return made.service;
}

leasehold_service *threaded_service(void)
{
    CHECK_EQUAL(leasehold_service_start_thread(service()), 0);
    return made.service;
}

leasehold_service *stopping_service(void)
{
    CHECK_EQUAL(leasehold_service_stop(service()), 0);
    return made.service;
}

leasehold_service *closed_service(void)
{
    CHECK_EQUAL(leasehold_service_idle(stopping_service(), LEASEHOLD_FOREVER), 0);
    return made.service;
}

void free_service(void)
{
    made.service = leasehold_service_unref(made.service);
}

const leasehold_event *await_event(int kind)
{
    const leasehold_event *event = NULL;
    while (leasehold_event_kind(event) != kind)
        AWAIT(service(), leasehold_service_next_event(service(), &event) == 1);
    return event;
}

/* ---- group ---- */

static leasehold_group *group_as(int role)
{
    if (!made.group)
        CHECK_EQUAL(leasehold_group_open(&made.group, service(), group_name(), role, NULL), 0);
    return made.group;
}

leasehold_group *candidate(void)
{
    return group_as(LEASEHOLD_CANDIDATE);
}

leasehold_group *observer(void)
{
    return group_as(LEASEHOLD_OBSERVER);
}

leasehold_group *leader(void)
{
    candidate();
    if (!made.has_led)
        await_event(LEASEHOLD_EVENT_STARTED_LEADING);
    made.has_led = true;
    return made.group;
}

leasehold_group *resigned_leader(void)
{
    CHECK_EQUAL(leasehold_group_resign(leader(), 0), 0);
    AWAIT(service(), !leasehold_group_is_leading(made.group));
    return made.group;
}

leasehold_group *closed_group(void)
{
    CHECK_EQUAL(leasehold_group_close(candidate()), 0);
    await_event(LEASEHOLD_EVENT_CLOSED);
    return made.group;
}

leasehold_group *orphaned_group(void)
{
    leader();
    free_service();
    return made.group;
}

/* ---- roster and its members ---- */

leasehold_roster *roster(void)
{
    if (!made.roster)
        CHECK_EQUAL(leasehold_roster_open(&made.roster, service(), NULL), 0);
    return made.roster;
}

leasehold_members *members(void)
{
    if (!made.members)
        AWAIT(service(), leasehold_roster_members(roster(), &made.members) == 1);
    return made.members;
}

/* ---- cluster and its view ---- */

leasehold_cluster *cluster(void)
{
    if (!made.cluster) {
        CHECK_EQUAL(leasehold_cluster_new(&made.cluster, options()), 0);
        server_provide_pod(leasehold_cluster_service(made.cluster));
    }
    return made.cluster;
}

leasehold_cluster *started_cluster(void)
{
    CHECK_EQUAL(leasehold_cluster_start(cluster()), 0);
    return made.cluster;
}

leasehold_service *service_of_cluster(void)
{
    return leasehold_cluster_service(cluster());
}

leasehold_view *view(void)
{
    if (!made.view)
        CHECK_EQUAL(leasehold_cluster_view(cluster(), group_name(), &made.view), 0);
    return made.view;
}

leasehold_view *leading_view(void)
{
    started_cluster();
    AWAIT(service_of_cluster(), leasehold_view_is_leading(view()));
    return made.view;
}
