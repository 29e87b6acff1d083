/* A plugin for plugin_host.c. Its functions return 0 on success. */
#include <leasehold/leasehold.h>

LEASEHOLD_EXPORT int plugin_open(void);
LEASEHOLD_EXPORT int plugin_lead(void);
LEASEHOLD_EXPORT int plugin_close(void);

static leasehold_service *service;

int plugin_open(void)
{
    leasehold_options *o = leasehold_options_new();
    bool failed = leasehold_options_load_environment(o) < 0 || leasehold_service_open(&service, o) < 0;
    leasehold_options_unref(o);
    if (failed || leasehold_group_open(NULL, service, "reports", LEASEHOLD_CANDIDATE, NULL) < 0)
        return 1;
    return leasehold_service_start_thread(service);
}

static int on_event(void *user, const leasehold_event *e)
{
    (void)user;
    if (leasehold_event_kind(e) == LEASEHOLD_EVENT_STOP_WORK)
        return leasehold_group_work_stopped(leasehold_event_group(e), leasehold_event_term(e));
    return leasehold_event_kind(e) == LEASEHOLD_EVENT_STARTED_LEADING;
}

int plugin_lead(void)
{
    return leasehold_service_run(service, on_event, NULL) != 1;
}

int plugin_close(void)
{
    leasehold_service_stop(service);
    int result = leasehold_service_run(service, on_event, NULL);
    service = leasehold_service_unref(service);
    return result;
}
