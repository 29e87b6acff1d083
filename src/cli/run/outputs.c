#include "cli/run/outputs.h"

#include "cli/daemon/http.h"
#include "cli/daemon/status_file.h"
#include "cli/output/log.h"
#include "cli/run/once_every_log.h"
#include "status_server/status_server.h"

constexpr int64_t OUTAGE_PATIENCE_NS = 2 * NS_PER_S; /* How long the server may give no answer before the log reports an outage. */

bool outputs_open(struct outputs *o)
{
    const struct run_config *c = &o->run->config;
    leasehold_group *const *groups = o->elector->elections;
    o->run->log.outage.patience_ns = time_min(c->half_deadline_ns / 2, OUTAGE_PATIENCE_NS);
    o->run->log.optional = c->base_group;

    if (c->status_file) {
        o->status_file = status_file_open("run", c->status_file, o->run->pid, groups, c->group_count, c->one_of != NULL, false);
        if (!o->status_file)
            return false;
    }

    if (c->http && !(o->status_server = http_serve("run", o->run->http_fd, groups, c->group_count, NULL)))
        return false;

    /* It counts once, since the failure of an elector must show as a restart. */
    struct restart_file *kept = o->run->kept;
    if (o->status_server && kept && kept->started_s > 0)
        status_server_set_start(o->status_server, kept->started_s);
    if (kept)
        kept->started_s = 0;
    return true;
}

void outputs_close(struct outputs *o)
{
    o->status_server = status_server_close(o->status_server);
    o->status_file = status_file_close(o->status_file);
}

static void publish(struct outputs *o, const leasehold_event *e)
{
    if (o->run->events.fd >= 0 && events_write(&o->run->events, e) < 0) {
        cli_log("run", "cannot write events: %m; writing stops");
        o->run->events.fd = -1;
    }
    http_report(o->status_server, e);
    status_file_update(o->status_file, e);
}

void outputs_on_event(struct outputs *o, const leasehold_event *e)
{
    const struct elector *x = o->elector;
    const leasehold_group *g = leasehold_event_group(e);
    int kind = leasehold_event_kind(e);
    if (kind == LEASEHOLD_EVENT_CLOSED && !g) {
        status_file_update(o->status_file, e);
        job_log_end(&x->job, x->config->verbose);
        return;
    }

    if (kind == LEASEHOLD_EVENT_LEADER_CHANGED && !job_log_hides(x->config, &(struct log_event){ .kind = LOG_EVENT_STANDBY }))
        run_log_leader(&o->run->log, x->elections, x->config->group_count);

    /* Only slot 0 is reported, and not its base group. */
    if (!x->base_group || g != x->base_group)
        publish(o, e);
    else if (kind == LEASEHOLD_EVENT_STARTED_LEADING)
        o->run->log.optional = NULL;
}

static void announce_restart(const struct outputs *o)
{
    const char *local_lock = o->run->config.local_lock;
    struct restart_file content = { .memory = o->run->kept->memory };
    if (o->status_server)
        content.started_s = status_server_start_s(o->status_server);

    const char *reason = "another Pod's worker has run since ours, so the files of this container are out of date";
    if (run_config_has_hook(&o->run->config))
        reason = "the preStop hook may have drained this container";
    cli_log("run", "%s: exiting, to get a new one", reason);
    if (local_lock && restart_file_write(local_lock, &content) < 0)
        cli_log("run", "cannot write a file beside %s (%m): the next container will not know of the handover", local_lock);
}

void outputs_on_remarks(const struct outputs *o, unsigned remarks)
{
    const char *base_group = o->run->config.base_group;
    if (remarks & ELECTOR_STOOD_STILL)
        cli_log("run", "by the hardware clock the lease has expired: this machine was probably paused");
    if (remarks & ELECTOR_BASE_FORBIDDEN)
        cli_log("run",
                "the API server forbids the lock %s, so --slots does not see candidates without --slots: there can be one worker too many "
                "while you change between the two; add \"%s\" to the resourceNames of the Role, and restart",
                base_group, base_group);
    if (remarks & ELECTOR_SURVIVOR_WITHOUT_LEASE)
        cli_log("run", "leasehold may not kill the worker, and no longer renews the lease: kill it, or two workers can run");
    if (remarks & ELECTOR_DROPS_OLD_FILES)
        announce_restart(o);
    if (remarks & ELECTOR_BEGINS_TO_WORK)
        job_log_replaced(&o->elector->job);
}

void outputs_on_probes(struct outputs *o)
{
    if (o->status_server)
        status_server_set_worker(o->status_server, vitals_are_ready(&o->elector->vitals));
}

void outputs_on_dispatch(struct outputs *o)
{
    const struct elector *x = o->elector;
    if (elector_uses_base_group(x))
        slots_log_wait(x->base_group, x->elections[0], o->known_holder);
    run_log_server(&o->run->log, x->elections, x->config->group_count);
}

int64_t outputs_deadline(const struct outputs *o)
{
    return outage_next(&o->run->log.outage);
}

int outputs_fd(const struct outputs *o)
{
    return o->status_server ? status_server_fd(o->status_server) : -1;
}

void outputs_serve(struct outputs *o)
{
    status_server_turned(o->status_server);
}

int64_t outputs_probed_ns(const struct outputs *o)
{
    return o->status_server ? status_server_probed_ns(o->status_server) : 0;
}
