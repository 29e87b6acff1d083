#include "service/features/heirs_report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/time.h"
#include "service/group.h"
#include "service/lock.h"
#include "service/metrics.h"
#include "service/features/kubernetes_events.h"

enum { HEIRS_TEXT_MAX = 2 * LEASEHOLD_IDENTITY_MAX + 8, CONDITION_TEXT_MAX = HEIRS_TEXT_MAX + 32 };
/* In a rollout, the heirs can be on the leader's machine until the next Pod has started. */
enum { ONE_MACHINE_QUIET_LEASES = 4 };

static const struct known *find_heir(const struct heirs *h, uint64_t seat)
{
    for (int k = 0; k < HEIRS_KNOWN_MAX && seat; k++)
        if (h->known[k].nonce == seat)
            return &h->known[k];
    return NULL;
}

static void find_names(const struct heirs *h, const uint64_t heir[RECORD_HEIRS_MAX], const char *ret[RECORD_HEIRS_MAX])
{
    for (int i = 0; i < RECORD_HEIRS_MAX; i++) {
        const struct known *k = find_heir(h, heir[i]);
        ret[i] = k ? k->identity : NULL;
        if (heir[i] == election_seat(&h->group->election))
            ret[i] = h->group->identity;
    }
}

/* Returns true if the loss of our machine would cost the long lease. One heir that survives prevents this, but no other standby does.
 * Without heirs there is no long lease. A machine that is not known counts as another one.
 *
 * The default's long lease ends before Kubernetes replaces the Pods of a lost node, so it needs no such report. */
static bool is_on_one_machine(const struct heirs *h, const uint64_t heir[RECORD_HEIRS_MAX])
{
    uint64_t ours = h->group->service->host.peers.place;
    for (int i = 0; i < RECORD_HEIRS_MAX && heir[i]; i++) {
        const struct known *k = find_heir(h, heir[i]);
        if (!k || k->place != ours)
            return false;
    }
    return heir[0] && ours && h->is_chosen;
}

/* Writes the heirs of our record, as in "b and c". */
static void write_heirs(const struct heirs *h, char heirs[HEIRS_TEXT_MAX])
{
    const char *names[RECORD_HEIRS_MAX];
    find_names(h, election_record(&h->group->election)->mark.heir, names);
    snprintf(heirs, HEIRS_TEXT_MAX, "%s%s%s", names[0] ? names[0] : "", names[0] && names[1] ? " and " : "", names[1] ? names[1] : "");
}

/* Writes what the work depends on in an outage, as the end of a sentence. */
static void write_condition(const struct heirs *h, char ret[CONDITION_TEXT_MAX])
{
    char heirs[HEIRS_TEXT_MAX];
    write_heirs(h, heirs);
    if (outlive_is_own_heir(&election_record(&h->group->election)->mark))
        snprintf(ret, CONDITION_TEXT_MAX, ", since there is no standby");
    else
        snprintf(ret, CONDITION_TEXT_MAX, ", as long as %s can be reached", heirs);
}

static void log_lack_of_heirs(const struct heirs *h)
{
    leasehold_service *s = h->group->service;
    unsigned wanted_port = options_value(s->options, SETTING_OUTLIVE_ADDRESS)[0] ? 0 : s->options->traits.peer_port;
    bool has_other_port = s->options->traits.pod && wanted_port && strtoul(heir_port_of(s->host.peers.address), NULL, 10) != wanted_port;
    if (has_other_port)
        service_log(
            s, LEASEHOLD_LOG_WARNING,
            "%s: no standby promises to wait, so an outage of the API server stops the work; UDP port %u is not available, so choose "
            "another one with outlive-address, and allow it between the candidates",
            h->group->name, wanted_port);
    else if (election_settings(&h->group->election)->without_key_file)
        service_log(s, LEASEHOLD_LOG_WARNING,
                    "%s: no standby promises to wait, so an outage of the API server stops the work; " HEIR_UDP_ADVICE, h->group->name,
                    heir_port_of(s->host.peers.address));
    else
        service_log(s, LEASEHOLD_LOG_WARNING,
                    "%s: no other candidate promises to wait, so an outage of the API server stops the work; others need the option "
                    "outlive, the same key, and a way to %s by UDP",
                    h->group->name, s->host.peers.address);
}

void heirs_log(struct heirs *h)
{
    const struct election *e = &h->group->election;
    const uint64_t *heir = election_record(e)->mark.heir;
    int64_t now_ns = service_now(h->group->service).boot_ns;
    int64_t long_ns = election_settings_long_lease_ns(election_settings(e));
    char left[SETTING_DURATION_MAX], condition[CONDITION_TEXT_MAX];
    if (!long_ns) /* a job with a short interval wants no heirs, nor does a leader beside another elector */
        return;

    if (memcmp(h->logged, heir, sizeof h->logged) != 0) {
        memcpy(h->logged, heir, sizeof h->logged);
        int level = h->heirless_ns == LEASEHOLD_NEVER ? LEASEHOLD_LOG_WARNING : LEASEHOLD_LOG_INFO; /* it withdraws the warning below */
        h->heirless_ns = 0;
        write_condition(h, condition);
        setting_duration_text(election_settings_outlive_within_ns(election_settings(e), long_ns), left);
        if (heir[0])
            service_log(h->group->service, level, "%s: without the API server, the work can go on for %s%s", h->group->name, left,
                        condition);
    }
    if (!heir[0] && h->heirless_ns == 0)
        h->heirless_ns = now_ns;
    if (h->heirless_ns == 0 || now_ns - h->heirless_ns < election_settings_usual_lease_ns(election_settings(e)))
        return;
    h->heirless_ns = LEASEHOLD_NEVER;
    log_lack_of_heirs(h);
}

void heirs_log_spread(struct heirs *h)
{
    const leasehold_group *g = h->group;
    const struct record *record = election_record(&g->election);
    int64_t now_ns = service_now(g->service).boot_ns;
    char lease[SETTING_DURATION_MAX], heirs[HEIRS_TEXT_MAX];
    if (!is_on_one_machine(h, record->mark.heir)) {
        if (h->one_machine_ns == LEASEHOLD_NEVER)
            service_log(g->service, LEASEHOLD_LOG_WARNING, "%s: the loss of this machine no longer costs the long lease", g->name);
        h->one_machine_ns = 0;
        return;
    }

    if (h->one_machine_ns == 0)
        h->one_machine_ns = now_ns;
    if (now_ns - h->one_machine_ns < ONE_MACHINE_QUIET_LEASES * election_settings_usual_lease_ns(election_settings(&g->election)))
        return;

    h->one_machine_ns = LEASEHOLD_NEVER;
    write_heirs(h, heirs);
    setting_duration_text(record->duration_ms / 1000 * NS_PER_S, lease);
    service_log(g->service, LEASEHOLD_LOG_WARNING,
                "%s: the leader and all its heirs (%s) run on one machine: if it is lost, no worker runs for %s; " HEIR_SPREAD_ADVICE,
                g->name, heirs, lease);
}

/* Returns for how long the work may still go on without a renewal. */
static int64_t left_ns(const struct heirs *h)
{
    const struct election *e = &h->group->election;
    return election_renewed_at(e).boot_ns + election_settings_outlive_ns(election_settings(e)) - service_now(h->group->service).boot_ns;
}

void heirs_log_outage(struct heirs *h)
{
    const struct election *e = &h->group->election;
    int64_t now_ns = service_now(h->group->service).boot_ns, renewed_ns = election_renewed_at(e).boot_ns;
    char left[SETTING_DURATION_MAX], condition[CONDITION_TEXT_MAX];
    bool goes_on = now_ns - renewed_ns > election_settings_term_ns(election_settings(e));
    if (goes_on == (h->outage_ns != 0))
        return;
    if (!goes_on) {
        char outage[SETTING_DURATION_MAX];
        setting_duration_text((now_ns - h->outage_ns) / NS_PER_MS * NS_PER_MS, outage);
        service_log(h->group->service, LEASEHOLD_LOG_WARNING, "%s: the lease is renewed again after %s", h->group->name, outage);
        kubernetes_events_outlived(h->group, now_ns - h->outage_ns);
        h->outage_ns = 0;
        return;
    }
    h->outage_ns = renewed_ns;
    write_condition(h, condition);
    setting_duration_text(left_ns(h) / NS_PER_S * NS_PER_S, left);
    service_log(h->group->service, LEASEHOLD_LOG_WARNING, "%s: the lease cannot be renewed; the work goes on for up to %s%s",
                h->group->name, left, condition);
}

void heirs_count(const leasehold_group *g, struct metrics_row *row)
{
    const struct election *e = &g->election;
    const struct heirs *h = g->states[FEATURE_HEIRS];
    row->outlives = true;
    row->reports_heirs = h->is_chosen;
    if (election_state(e) != ELECTION_LEADER)
        return;
    for (int i = 0; i < RECORD_HEIRS_MAX; i++)
        row->heirs += election_record(e)->mark.heir[i] != 0;
    row->is_on_one_machine = is_on_one_machine(h, election_record(e)->mark.heir);
    if (row->heirs)
        row->outlive_ns = time_max(left_ns(h), 0);
}

bool heirs_lack_lock(const leasehold_group *g)
{
    if (mutex_lock(g->mutex) < 0)
        return false;
    const struct heirs *h = g->states[FEATURE_HEIRS];
    bool lacks_lock = h && g->lock && !h->has_seen_lock && !election_settings_create_lock(election_settings(&g->election));
    mutex_unlock(g->mutex);
    return lacks_lock;
}

int heirs_put(const leasehold_group *g, json_t *object, const struct election_write *write)
{
    const struct heirs *h = g->states[FEATURE_HEIRS];
    const char *names[RECORD_HEIRS_MAX];
    if (write->purpose == ELECTION_RELEASE)
        return 0;
    find_names(h, write->record.mark.heir, names);

    struct heir_leader note = h->own;
    snprintf(note.address, sizeof note.address, "%s", g->service->host.peers.address);
    note.is_on_one_machine = is_on_one_machine(h, write->record.mark.heir);
    return heir_put_leader(g->lock->dialect, object, g->name, &note, names);
}
