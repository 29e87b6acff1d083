#include "settings/locks.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/dns.h"
#include "wire/managers.h"
#include "wire/object.h"
#include "wire/status.h"
#include "wire/note.h"

/* Returns "" if the setting is not set. */
static const char *text_of(const leasehold_options *o, enum lock_role role, size_t id)
{
    const struct former_value *former = &o->locks.former[id - SETTING_NAMESPACE];
    if (role == LOCK_FORMER && former->counts)
        return former->text;
    return o->values[id].text ? o->values[id].text : "";
}

static const char *or_else(const char *text, const char *other)
{
    return text[0] ? text : other;
}

void locks_normalize(char *name)
{
    for (; *name; name++)
        *name = (char)(isalnum((unsigned char)*name) || *name == '.' ? tolower((unsigned char)*name) : '-');
}

static void name_as_camel(const char *prefix, const char *group, struct lock_address *ret)
{
    snprintf(ret->name, sizeof ret->name, "%s-%s", prefix, group);
    locks_normalize(ret->name);
    for (size_t size = strlen(ret->name); size > 0 && strchr("-.", ret->name[size - 1]); size--)
        ret->name[size - 1] = '\0';
}

static void find(const leasehold_options *o, enum lock_role role, const char *namespace_, const char *group, struct lock_address *ret)
{
    const char *kind = role >= LOCK_CAMELS ? dialect_lease.name : or_else(text_of(o, role, SETTING_LOCK), dialect_lease.name);
    const char *name = or_else(text_of(o, role, SETTING_LOCK_NAME), setting_default(SETTING_LOCK_NAME, kind));
    bool is_former_name = role == LOCK_FORMER && o->locks.former[SETTING_LOCK_NAME - SETTING_NAMESPACE].counts;
    ret->dialect = dialect_find(kind);
    snprintf(ret->namespace_, sizeof ret->namespace_, "%s",
             role == LOCK_CAMELS_AT_HOME ? namespace_ : or_else(text_of(o, role, SETTING_NAMESPACE), namespace_));

    if (role >= LOCK_CAMELS)
        name_as_camel(o->locks.camels_prefix, group, ret);
    else if (o->locks.name_is_prefix && !ret->dialect->shared && !is_former_name)
        name_as_camel(name, group, ret);
    else
        snprintf(ret->name, sizeof ret->name, "%s", or_else(name, group));
}

bool locks_find(const leasehold_options *o, enum lock_role role, const char *namespace_, const char *group, struct lock_address *ret)
{
    struct lock_address named;
    find(o, role, namespace_, group, ret);
    find(o, LOCK_NAMED, namespace_, group, &named);
    bool is_elsewhere = strcmp(ret->namespace_, named.namespace_) != 0;
    if (role == LOCK_NAMED)
        return true;
    if (role == LOCK_FORMER && group[0] && !dns_is_subdomain(group)) /* earlier releases reject this name */
        return false;
    if (role == LOCK_FORMER)
        return is_elsewhere || ret->dialect != named.dialect || strcmp(ret->name, named.name) != 0;
    return o->locks.camels_prefix[0] && (role == LOCK_CAMELS || is_elsewhere);
}

bool locks_group_is_good(const leasehold_options *o, const char *group, char message[MESSAGE_MAX])
{
    struct lock_address lock;
    find(o, LOCK_NAMED, "", group, &lock);
    if (!lock.dialect->shared && !o->values[SETTING_LOCK_NAME].text)
        return options_name_is_good("group", group, message);

    /* A Lease with a name of its own takes the groups of both kinds. None of them needs an escape in logs, metrics or queries. */
    bool fits = (!lock.dialect->shared && dns_is_subdomain(group)) || dialect_configmap.group_is_good(group, message, MESSAGE_MAX);
    return fits && options_name_is_good("the name of the lock", lock.name, message);
}

bool locks_name_one_lease(const leasehold_options *o)
{
    return !options_dialect(o)->shared && o->values[SETTING_LOCK_NAME].text && !o->locks.name_is_prefix;
}

void locks_set_former(leasehold_options *found, const leasehold_options *former, const leasehold_options *before)
{
    for (size_t id = SETTING_NAMESPACE; setting_names_lock(id); id++) {
        struct former_value *value = &found->locks.former[id - SETTING_NAMESPACE];
        value->counts = former->values[id].text || found->values[id].text;
        snprintf(value->text, sizeof value->text, "%s", or_else(text_of(former, LOCK_NAMED, id), text_of(before, LOCK_FORMER, id)));
    }
}

int locks_put_named(const struct dialect *dialect, json_t *object, const char *group, const struct record *before, uint64_t nonce)
{
    if (before->mark.present && !note_is_of_holder(dialect, object, group, "named", before))
        return 0;
    return note_put_holder(dialect, object, group, "named", nonce);
}

static bool is_used(enum lock_role role, const struct dialect *dialect, const json_t *object, const char *group)
{
    struct record record;
    struct record_version version = { .author = 0 };
    dialect->read(object, group, &record);
    managers_read_author(object, &version);
    if (role == LOCK_FORMER)
        return (record.mark.present || version.author == RECORD_BY_LEASEHOLD) &&
               !note_is_of_holder(dialect, object, group, "named", &record);

    /* Camel labels only a Lease that it has created. In any other, it is a holder that is not a Leasehold. */
    bool is_labelled = dialect_lease_has_camel_label(object);
    bool is_ours = record_has_valid_mark(&record) || version.author == RECORD_BY_LEASEHOLD;
    return is_labelled || (record.kind == RECORD_HELD && !is_ours);
}

enum lock_use locks_judge(enum lock_role role, const struct lock_address *a, const char *group, int status, const char *body, size_t size)
{
    struct status parsed;
    json_t *object = NULL;
    enum lock_use use = LOCK_USE_UNKNOWN;
    if (status == 403)
        use = LOCK_FORBIDDEN;
    else if (status == 404 && status_parse(body, size, &parsed) == 0) /* the error page of a proxy proves nothing */
        use = LOCK_UNUSED;
    else if (status == 200 && object_parse(body, size, &object) == 0 && object_is(object, a->dialect->api_version, a->dialect->kind))
        use = is_used(role, a->dialect, object, group) ? LOCK_USED : LOCK_UNUSED;
    json_decref(object);
    return use;
}

static void explain_former(const struct lock_address *a, const char *group, char ret[MESSAGE_MAX])
{
    bool is_shared = a->dialect->shared;
    snprintf(ret, MESSAGE_MAX,
             "this group has used another lock than the settings name, so no candidate with these settings campaigns: set lock=%.9s, "
             "namespace=%.63s and lock-name=%.253s to stay there; or stop all candidates, and delete %.30s%.253s "
             "(docs/reference/camel.md#a-group-that-has-used-another-lock)",
             a->dialect->name, a->namespace_, a->name, is_shared ? "its key leasehold.term." : "that Lease", is_shared ? group : "");
}

static void explain_camel(const struct lock_address *camels, char ret[MESSAGE_MAX])
{
    snprintf(
        ret, MESSAGE_MAX,
        "a released version of Apache Camel leads this group with Lease %.63s/%.253s, so Leasehold does not campaign: delete that Lease "
        "when no such Camel runs any more",
        camels->namespace_, camels->name);
}

void locks_explain_use(enum lock_role role, const struct lock_address *a, const char *group, char ret[MESSAGE_MAX])
{
    if (role == LOCK_FORMER)
        explain_former(a, group, ret);
    else
        explain_camel(a, ret);
}

void locks_explain_forbidden(const struct lock_address *camels, char ret[MESSAGE_MAX])
{
    snprintf(
        ret, MESSAGE_MAX,
        "it is forbidden to read Lease %.63s/%.253s, so Leasehold would not notice an Apache Camel that leads this group with the same "
        "file: allow get on that Lease",
        camels->namespace_, camels->name);
}
