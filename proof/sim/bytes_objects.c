/* The lock objects of --depth bytes: where they are, which records a write changed, and whether it kept the data of others. */
#include "sim/bytes.h"

#include <stdio.h>
#include <string.h>

#include "base/bug.h"
#include "wire/heir.h"
#include "wire/managers.h"
#include "wire/object.h"

enum { RELEASED_MS = 1000 };

static const char namespace_[] = "default";

const char *bytes_lock_name(const struct world *w, int group)
{
    return w->setup.configmap ? "leaders" : w->group[group].name;
}

void bytes_request(const struct world *w, int group, enum store_verb verb, struct store_request *ret)
{
    *ret =
        (struct store_request){ .verb = verb, .resource = w->setup.configmap ? STORE_CONFIGMAPS : STORE_LEASES, .namespace_ = namespace_ };
    if (verb != STORE_CREATE)
        ret->name = bytes_lock_name(w, group);
}

const json_t *bytes_object(const struct world *w, int group)
{
    struct store_request r;
    bytes_request(w, group, STORE_GET, &r);
    return store_peek(w->store, r.resource, namespace_, r.name);
}

bool bytes_concerns(const struct world *w, int group, const json_t *object)
{
    const char *name = object_name(object);
    return !object || (name && strcmp(name, bytes_lock_name(w, group)) == 0);
}

void bytes_report_received(struct world *w, const struct transport_call *call, const json_t *object, bool follows)
{
    int64_t asked_at = call->stream ? w->now : call->sent_at;
    for (int g = 0; g < w->setup.groups; g++) {
        struct record record;
        struct fact fact = { .kind = FACT_RECEIVED, .who = call->who, .sent = asked_at, .after = &record };
        if (!w->process[call->who].candidacy[g].campaigns || !(object ? bytes_concerns(w, g, object) : call->part[g]))
            continue;
        w->dialect->read(object, w->group[g].name, &record);
        if (object && object_version(object, &fact.version) < 0)
            continue;
        managers_read_author(object, &fact.version);

        uint64_t *watched = &w->process[call->who].candidacy[g].watched;
        fact.version.previous = follows ? *watched : 0;
        if (call->stream)
            *watched = fact.version.resource_version;
        world_report(w, g, &fact);
    }
}

/* A copy without the fields that the groups of `who` may change, and without those that the server changes. */
static json_t *of_others(const struct world *w, int who, const json_t *object)
{
    static const char *const prefixes[] = { "leader.pod.",    "leader.timestamp.", "leasehold.term.",
                                            "leasehold.ask.", "leasehold.tries.",  "leasehold.stop." };
    json_t *copy = json_deep_copy(object);
    json_t *metadata = json_object_get(copy, "metadata"), *data = json_object_get(copy, "data");
    json_object_del(metadata, "resourceVersion");
    json_object_del(metadata, "managedFields");
    json_object_del(metadata, "generation");
    char key[64];
    for (int g = 0; g < w->setup.groups; g++)
        for (size_t i = 0; w->process[who].candidacy[g].campaigns && i < sizeof prefixes / sizeof *prefixes; i++) {
            snprintf(key, sizeof key, "%s%s", prefixes[i], w->group[g].name);
            json_object_del(data, key);
        }
    if (json_object_size(data) == 0)
        json_object_del(copy, "data"); /* the first key creates it */
    if (!w->setup.configmap) {
        json_object_del(json_object_get(metadata, "annotations"), "leasehold.dev/term");
        json_object_del(json_object_get(metadata, "annotations"), "leasehold.dev/handover"); /* a higher priority asks for the lock */
        json_object_del(json_object_get(metadata, "annotations"), "leasehold.dev/tries");    /* and notes that it has taken over */
        json_object_del(json_object_get(metadata, "annotations"), "leasehold.dev/stop");
        json_object_del(json_object_get(metadata, "annotations"), "leasehold.dev/address");
        json_object_del(json_object_get(metadata, "annotations"), "leasehold.dev/withdrawn");
        if (json_object_size(json_object_get(metadata, "annotations")) == 0)
            json_object_del(metadata, "annotations");
        static const char *const ours[] = { "holderIdentity", "leaseDurationSeconds", "leaseTransitions", "acquireTime", "renewTime" };
        json_t *spec = json_object_get(copy, "spec");
        for (size_t i = 0; i < sizeof ours / sizeof *ours; i++)
            json_object_del(spec, ours[i]);
        if (json_object_size(spec) == 0)
            json_object_del(copy, "spec");
    }
    return copy;
}

static enum election_purpose purpose_of(const struct record *before, const struct record *after)
{
    /* fabric8 releases the lock by a record with its own name and a duration of one second. */
    if (after->kind != RECORD_HELD || after->duration_ms == RELEASED_MS)
        return ELECTION_RELEASE;
    bool same = before->kind == RECORD_HELD && strcmp(before->holder, after->holder) == 0 && before->acquire_us == after->acquire_us &&
                before->mark.nonce == after->mark.nonce;
    return same ? ELECTION_RENEW : ELECTION_ACQUIRE;
}

/* Camel's electors take a lock when its stamp is older than a lease duration by their own clock. */
static void check_stamp(struct world *w, int who, int group, const struct fact *fact)
{
    const struct process *p = &w->process[who];
    if (fact->sent <= w->node[p->node].wall_moved_at)
        return; /* the wall clock was changed since, so that its reading at that moment is not known */
    int64_t wall_ns = clocks_read(&w->node[p->node].clocks, fact->sent).wall_ns;
    if (p->elector == ELECTOR_OURS && w->setup.configmap && fact->after->kind == RECORD_HELD && fact->after->renew_us < wall_ns / 1000)
        check_fail(&w->group[group].judge, CHECK_STAMP, fact->who, "%s wrote a stamp that is %.6f s old", p->name,
                   (double)(wall_ns - fact->after->renew_us * 1000) / 1e9);
}

/* Keeps a replaced record, which an operator may restore from a backup. */
static void keep_replaced(struct world *w, int group, const struct record *old, const json_t *before)
{
    struct group *g = &w->group[group];
    if (before)
        lock_kept_add(g->kept, &g->kept_count, &(struct lock_kept){ .record = *old, .object = (json_t *)before });
}

static void note_time(struct world *w, const struct record *old, const struct record *new, const struct fact *change)
{
    if (old->renew_us != new->renew_us || strcmp(change->base.uid, change->version.uid) != 0)
        w->written_ns = world_server_wall_ns(w);
}

static void report_note(struct world *w, int who, const json_t *before, const json_t *after, const struct record *record)
{
    struct withdrawals old, new;
    heir_read_withdrawals(w->dialect, before, w->group[0].name, &old);
    heir_read_withdrawals(w->dialect, after, w->group[0].name, &new);
    if (memcmp(&old, &new, sizeof old) != 0)
        world_report(w, 0, &(struct fact){ .kind = FACT_NOTED, .who = who, .after = record, .withdrawn = &new });
}

static void report_applied(struct world *w, const struct transport_call *call, int group, const json_t *before, const json_t *after)
{
    const struct process *p = &w->process[call->who];
    struct judge *judge = &w->group[group].judge;
    struct record old, new;
    bool part = call->part[group];
    w->dialect->read(before, w->group[group].name, &old);
    w->dialect->read(after, w->group[group].name, &new);
    if (!part && record_equal(&old, &new)) {
        if (w->menu.without_key_file)
            report_note(w, call->who, before, after, &new);
        return;
    }
    keep_replaced(w, group, &old, before);
    struct fact fact = { .kind = FACT_APPLIED,
                         .who = call->who,
                         .sent = part ? call->decided_at[group] : call->sent_at,
                         .purpose = purpose_of(&old, &new),
                         .write = before ? ELECTION_WRITE_REPLACE : ELECTION_WRITE_CREATE,
                         .before = &old,
                         .after = &new };
    if (before)
        object_version(before, &fact.base);
    object_version(after, &fact.version);
    managers_read_author(after, &fact.version);
    if (!p->candidacy[group].campaigns)
        check_fail(judge, CHECK_KEYS, SIM_NOBODY, "%s, which does not campaign in this group, wrote its record", p->name);
    else if (new.kind == RECORD_HELD && strcmp(new.holder, p->name) != 0)
        check_fail(judge, CHECK_KEYS, call->who, "%s wrote the name %s into the record", p->name, new.holder);
    note_time(w, &old, &new, &fact);
    check_stamp(w, call->who, group, &fact);
    world_report(w, group, &fact);
}

void bytes_apply(struct world *w, const struct transport_call *call, const struct store_request *request, struct store_answer *ret)
{
    const char *name = request->name ? request->name : object_name(request->body);
    json_t *before = json_incref((json_t *)store_peek(w->store, request->resource, namespace_, name));
    store_handle(w->store, request, world_server_wall_ns(w) / 1000, ret);
    if (ret->code == 200 || ret->code == 201) {
        json_t *kept = before ? of_others(w, call->who, before) : NULL, *now = of_others(w, call->who, ret->body);
        int changed = -1;
        for (int g = 0; g < w->setup.groups; g++)
            if (bytes_concerns(w, g, ret->body)) {
                changed = g;
                report_applied(w, call, g, before, ret->body);
            }
        if (kept && !json_equal(kept, now) && changed >= 0) {
            check_fail(&w->group[changed].judge, CHECK_KEYS, SIM_NOBODY, "%s changed what belongs to others", w->process[call->who].name);
            world_report(w, changed, &(struct fact){ .kind = FACT_FAULT, .who = SIM_NOBODY, .note = "lost", .flag = true });
        }
        json_decref(kept);
        json_decref(now);
    }
    json_decref(before);
}

void bytes_report_edit(struct world *w, int group, const json_t *before, const char *note)
{
    for (int g = 0; g < w->setup.groups; g++) {
        const json_t *after = bytes_object(w, g);
        struct record old, new;
        if (g != group && !w->setup.configmap)
            continue;
        w->dialect->read(before, w->group[g].name, &old);
        w->dialect->read(after, w->group[g].name, &new);
        struct fact fact = { .kind = FACT_OPERATED, .who = SIM_NOBODY, .before = &old, .after = &new, .note = note };
        if (before)
            object_version(before, &fact.base);
        if (after)
            object_version(after, &fact.version);
        note_time(w, &old, &new, &fact);
        world_note_duration(w, &new);
        managers_read_author(before, &fact.base);
        managers_read_author(after, &fact.version);
        bool is_written_again = w->menu.rollouts && fact.version.authored != fact.base.authored;
        /* An object with another uid is another lock, even if it has the same record. */
        if (!record_equal(&old, &new) || strcmp(fact.base.uid, fact.version.uid) != 0) {
            keep_replaced(w, g, &old, before);
            world_report(w, g, &fact);
        } else if (is_written_again) {
            world_report(w, g, &fact);
        }
    }
}

void bytes_ask(struct world *w, int who, const json_t *body, int64_t limit_ns)
{
    const struct process *p = &w->process[who];
    uint32_t slot = network_call(w, who, body != NULL);
    struct transport_call *call = &w->call[slot];
    bool creates = body && !p->object;
    call->method = strdup(!body ? "GET" : creates ? "POST" : "PUT");
    call->body = json_deep_copy(body);
    BUG_UNLESS(call->method && asprintf(&call->path, "%s/namespaces/%s/%s%s%s", w->dialect->path_prefix, namespace_, w->dialect->resource,
                                        creates ? "" : "/", creates ? "" : bytes_lock_name(w, p->group)) > 0);
    network_send(w, slot, limit_ns);
}
