#include "camel/apply.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/append.h"
#include "base/words.h"
#include "camel/keys.h"
#include "camel/names.h"
#include "settings/labels.h"
#include "settings/locks.h"

struct reading {
    leasehold_options *o; /* the values so far; its error is the message about the present entry */
    const leasehold_options *target;
    struct entries *all;
    struct keys keys;
    struct camel_setting camel;
    const struct entry *first_of_camel, *label_key, *label_value;
    bool has_settings;
    bool has_plain_server;             /* a key without a prefix names the server, and is ambiguous */
    const struct entry *common_server; /* the key `server`, if it is ambiguous; see apply_common_server() */
    bool has_two_servers;              /* that one is the application's, since another key names ours */
    bool configures_service;           /* keys with a prefix configure the cluster service of a released Camel */
    bool names_lease, names_configmap; /* as Camel's type of resource */
};

/* Values may stand in quotes, and may be followed by a comment. That is accepted if these characters cannot be part of such a value. If
 * they can, as in a password, returns LEASEHOLD_ERR_OPTION with a message that says how to write the value. */
static int check_form(leasehold_options *o, const struct entry *e, enum setting_type type)
{
    bool is_secret = type == SETTING_SECRET, is_text = is_secret || type == SETTING_TEXT || type == SETTING_LINES;
    const char *wrong = NULL;
    if (e->form == PROPERTY_QUOTED && is_secret)
        wrong = "is in quotes: leave them out, or write \\\" and \\' if they belong to it";
    else if (e->form == PROPERTY_COMMENTED && is_text)
        wrong = "has a # after a blank: put a comment on a line of its own, or write \\# if it belongs to the value";
    else if (e->form == PROPERTY_UNCLOSED && !is_secret)
        wrong = "begins with a quote that does not end it: leave it out, or write \\\" and \\' if it belongs to the value";
    if (wrong)
        snprintf(o->error, sizeof o->error, "%.80s %s", e->key, wrong);
    return wrong ? LEASEHOLD_ERR_OPTION : 0;
}

/* Puts the origin before the message of r->o. */
static int locate(struct reading *r, const struct entry *e, int error)
{
    return error == LEASEHOLD_ERR_OPTION ? entries_fail(r->all, "%s: %s", e->origin, r->o->error) : error;
}

/* ---- Camel's keys ---- */

/* Adds KEY=VALUE to the selector, in place of another value of that key. */
static int add_label(leasehold_options *o, const char *label)
{
    char others[SETTING_SELECTOR_MAX + 1], kept[SETTING_SELECTOR_MAX + 1] = "", message[MESSAGE_MAX], *rest = NULL;
    if (!labels_are_good(label)) {
        snprintf(message, sizeof message, "%.400s is no valid label, like app=reports", label);
        return options_result(o, LEASEHOLD_ERR_OPTION, message);
    }

    snprintf(others, sizeof others, "%s", options_value(o, SETTING_SELECTOR));
    for (const char *other = strtok_r(others, ",", &rest); other; other = strtok_r(NULL, ",", &rest))
        if (strncmp(other, label, strcspn(label, "=") + 1) != 0)
            append_text(kept, sizeof kept, "%s%s", kept[0] ? "," : "", other);
    int error = leasehold_options_set(o, "selector", kept[0] ? kept : NULL);
    return error < 0 ? error : options_add(o, SETTING_SELECTOR, label);
}

static int set_camels(struct reading *r, const struct entry *e, const struct key *key, const char *value)
{
    char *translated = r->camel.value, message[MESSAGE_MAX];
    bool is_prefix = key->id == SETTING_LOCK_NAME && words_begin_with(key->name, CAMEL_PREFIX);
    if (!value[0] && key->id != SETTING_SELECTOR)
        return 0;
    int error = camel_translate(key->name, value, &r->camel, r->o->error);
    if (error < 0)
        return error;
    if (is_prefix)
        locks_normalize(translated);

    error =
        key->id == SETTING_SELECTOR ? add_label(r->o, translated) : leasehold_options_set(r->o, settings_table[key->id].name, translated);
    if (error < 0) {
        snprintf(message, sizeof message, "%.80s: %.500s", e->key, r->o->error);
        return options_result(r->o, error, message);
    }

    if (is_prefix) {
        r->o->locks.name_is_prefix = true;
        snprintf(r->o->locks.camels_prefix, sizeof r->o->locks.camels_prefix, "%.*s", SETTING_NAME_MAX, translated);
    } else if (key->id == SETTING_LOCK) {
        r->names_lease = strcmp(translated, "lease") == 0;
        /* Camel K also writes resourceType, but Camel ignores it. */
        r->names_configmap = !r->names_lease && strcmp(key->name, CAMEL_PREFIX "leaseResourceType") == 0;
    }
    return 0;
}

/* Notes what a key of Camel's says besides its value. */
static int note_camels(struct reading *r, const struct entry *e, const struct key *key)
{
    if (!r->first_of_camel)
        r->first_of_camel = e;
    r->configures_service |= words_begin_with(key->name, CAMEL_PREFIX);
    if (strcmp(key->name, CAMEL_PREFIX "labelKey") == 0)
        r->label_key = e;
    if (strcmp(key->name, CAMEL_PREFIX "labelValue") == 0)
        r->label_value = e;
    if (strcmp(key->name, CAMEL_PREFIX "rebalancing") == 0 && setting_truth(e->value) == 1)
        return options_warn(r->o, "%s: %.120s is not used: see the option balance in docs/members.md", e->origin, e->written);
    return 0;
}

static int add_label_of_camel_k(struct reading *r)
{
    char *key = NULL, *value = NULL;
    int error = entries_resolve(r->all, r->label_key, &key);
    if (error == 0)
        error = entries_resolve(r->all, r->label_value, &value);
    if (error == 0 && key[0]) {
        snprintf(r->camel.value, sizeof r->camel.value, "%s=%s", key, value);
        error = locate(r, r->label_key, add_label(r->o, r->camel.value));
    }
    free(key);
    free(value);
    return error < 0 ? error : options_set_origin(r->o, SETTING_SELECTOR, r->label_key->origin);
}

static int set_implied(struct reading *r, enum setting_id id, const char *value)
{
    char origin[MESSAGE_MAX];
    snprintf(origin, sizeof origin, "default for Camel's keys, as in %s", r->first_of_camel->origin);
    int error = leasehold_options_set(r->o, settings_table[id].name, value);
    return error < 0 ? error : options_set_origin(r->o, id, origin);
}

static int complete_camels(struct reading *r)
{
    const char *usual_name = setting_default(SETTING_LOCK_NAME, "configmap");
    struct lock_hints *locks = &r->o->locks;
    if (r->names_configmap)
        locks->camels_prefix[0] = '\0';
    else if (r->configures_service && !locks->camels_prefix[0])
        snprintf(locks->camels_prefix, sizeof locks->camels_prefix, "%s", usual_name);

    int error = r->label_key && r->label_value ? add_label_of_camel_k(r) : 0;
    if (error == 0 && !r->o->values[SETTING_LOCK].text)
        error = set_implied(r, SETTING_LOCK, "configmap");
    bool has_name = r->o->values[SETTING_LOCK_NAME].text || r->target->values[SETTING_LOCK_NAME].text;
    if (error == 0 && r->names_lease && !has_name) {
        error = set_implied(r, SETTING_LOCK_NAME, usual_name);
        locks->name_is_prefix = true;
    }
    return error;
}

/* ---- any key ---- */

static int set_value(struct reading *r, const struct entry *e, const struct key *key, const char *value)
{
    if (key->owner == KEY_OF_COMMAND)
        return options_set_other(r->o, key->name, value, e->origin);
    int error = check_form(r->o, e, settings_table[key->id].type);
    if (error == 0)
        error = key->owner == KEY_OF_CAMEL ? set_camels(r, e, key, value) : leasehold_options_set(r->o, key->name, value);
    return error < 0 ? error : options_set_origin(r->o, key->id, e->origin);
}

static int resolve_and_set(struct reading *r, const struct entry *e, const struct key *key)
{
    /* Do not resolve placeholders in our secrets, since a password may look like one. In Camel's settings they are always resolved, as
     * Camel does it. */
    if (key->owner == KEY_OF_LEASEHOLD && settings_table[key->id].type == SETTING_SECRET)
        return locate(r, e, set_value(r, e, key, e->value));

    char *value = NULL;
    int error = entries_resolve(r->all, e, &value);
    bool is_needless = key->id < SETTINGS && r->target->is_needless[key->id];
    if (error < 0)
        return error == LEASEHOLD_ERR_OPTION && is_needless ? 0 : error;
    error = locate(r, e, set_value(r, e, key, value));
    free(value);
    return error;
}

/* True if the value may be a secret of the application. The API server would get it with every request. */
static bool is_ambiguous_credential(const struct key *key)
{
    bool is_token = key->id == SETTING_TOKEN || key->id == SETTING_TOKEN_FILE;
    return key->is_ambiguous && (is_token || key->id == SETTING_USERNAME || key->id == SETTING_PASSWORD);
}

/* Call this after an entry was applied. It may have had no effect, for example if its placeholder has no value. */
static void note_server(struct reading *r, const struct entry *e, const struct key *key)
{
    const struct setting_value *server = &r->o->values[SETTING_SERVER];
    if (key->id == SETTING_SERVER && server->origin && strcmp(server->origin, e->origin) == 0)
        r->has_plain_server = key->is_ambiguous && options_value(r->o, SETTING_SERVER)[0];
}

static int apply_entry(struct reading *r, const struct entry *e)
{
    struct key key;
    keys_judge(&r->keys, e, &key);
    if (is_ambiguous_credential(&key)) /* see apply_credential(). Used or not, a key of Camel's selects the kind of lock. */
        return key.owner == KEY_OF_CAMEL && e->rank != ENTRY_INACTIVE ? note_camels(r, e, &key) : 0;

    bool has_effect = key.id < SETTINGS || key.owner == KEY_OF_COMMAND;
    if (e->rank == ENTRY_INACTIVE && has_effect)
        return options_warn(r->o, "%s: %.120s is not used: its profile is not active (%s)", e->origin, e->written,
                            e->written[0] == '%' ? "QUARKUS_PROFILE" : "SPRING_PROFILES_ACTIVE");
    if (key.owner == KEY_OF_APPLICATION || e->rank == ENTRY_INACTIVE)
        return 0;
    if (key.owner == KEY_LOOKS_ALIKE)
        return options_warn(r->o, "%s: %.120s is not used: %s", e->origin, e->written, key.name);
    if (e->form == PROPERTY_NO_VALUE && !r->keys.is_applications)
        return entries_fail(r->all, "%s: \"%.80s\" is not of the form name = value", e->origin, e->key);
    if (key.owner == KEY_OF_LEASEHOLD && !has_effect)
        return locate(r, e, leasehold_options_set(r->o, key.name, "")); /* it fails, and explains why */
    if (entries_find(r->all, e->key) != e)
        return 0;

    r->has_settings = true;
    if (key.is_ambiguous && key.owner == KEY_OF_LEASEHOLD && key.id == SETTING_SERVER) {
        r->common_server = e;
        return 0;
    }

    int error = key.owner == KEY_OF_CAMEL ? note_camels(r, e, &key) : 0;
    if (error == 0 && has_effect)
        error = resolve_and_set(r, e, &key);
    note_server(r, e, &key);
    return error;
}

/* Many applications name their own backend `server`. So that key counts only if no other one names the server, whatever their order, and
 * its server does not get the kubeconfig's login. Call this after all other entries. */
static int apply_common_server(struct reading *r)
{
    const struct entry *e = r->common_server;
    r->has_two_servers = r->o->values[SETTING_SERVER].text != NULL;
    if (r->has_two_servers)
        return 0;

    struct key key;
    keys_judge(&r->keys, e, &key);
    int error = resolve_and_set(r, e, &key);
    note_server(r, e, &key);
    r->o->has_doubtful_server = r->has_plain_server;
    return error;
}

/* `password` belongs to `server` in the same file: either both are ours, or both are the application's. But if the file uses the prefix,
 * our password would have it, too. Camel's `oauthToken` has no such prefix. */
static bool belongs_to_server(const struct reading *r, const struct key *credential)
{
    bool is_applications = r->keys.uses_prefix || r->has_two_servers;
    return r->has_plain_server && (credential->owner == KEY_OF_CAMEL || !is_applications);
}

/* Applies an entry if it is an ambiguous credential. Call this last, since the server decides. Any other server must not get it. */
static int apply_credential(struct reading *r, const struct entry *e)
{
    struct key key;
    keys_judge(&r->keys, e, &key);
    if (!is_ambiguous_credential(&key) || entries_find(r->all, e->key) != e)
        return 0;

    bool is_set_with_prefix = r->o->values[key.id].text && !r->o->is_tied_to_server[key.id];
    if (!belongs_to_server(r, &key) || is_set_with_prefix)
        return options_warn(r->o, "%s: %.120s is not used: " KEYS_ADVISE_PREFIX, e->origin, e->written, settings_table[key.id].name);

    int error = resolve_and_set(r, e, &key);
    r->o->is_tied_to_server[key.id] = r->o->values[key.id].text != NULL;
    return error;
}

int apply_entries(leasehold_options *o, const leasehold_options *target, const char *file, struct entries *all)
{
    struct reading *r = calloc(1, sizeof *r);
    if (!r)
        return LEASEHOLD_ERR_MEMORY;
    r->o = o;
    r->target = target;
    r->all = all;
    r->keys = keys_survey(all, target);

    int error = 0;
    for (size_t i = 0; error == 0 && i < all->count; i++)
        error = apply_entry(r, &all->list[i]);
    if (error == 0 && r->common_server)
        error = apply_common_server(r);
    for (size_t i = 0; error == 0 && i < all->count; i++)
        error = apply_credential(r, &all->list[i]);
    if (error == 0 && r->first_of_camel)
        error = complete_camels(r);
    if (error == 0 && r->keys.is_applications && !r->has_settings)
        error = options_warn(o, "%.200s has no settings of Leasehold or of Camel's lock: see docs/settings.md", file);
    free(r);
    return error;
}
