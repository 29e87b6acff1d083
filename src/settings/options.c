/* Sets the values of an options object, and derives others from them. */
#include "settings/options.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/nearest.h"
#include "base/words.h"

/* Derives the lease that a library has with these settings. */
static void derive_lease(leasehold_options *o)
{
    struct election_settings s;
    o->lease_duration[0] = '\0';
    if (options_try_library_election(o, &s))
        setting_duration_text(s.lease_duration_ns, o->lease_duration);
}

leasehold_options *leasehold_options_new(void)
{
    leasehold_options *o = calloc(1, sizeof *o);
    if (o)
        derive_lease(o);
    return o;
}

static void drop(struct setting_value *value, enum setting_type type)
{
    if (value->text && type == SETTING_SECRET)
        explicit_bzero(value->text, strlen(value->text));
    free(value->text);
    free(value->origin);
    *value = (struct setting_value){ NULL, 0, NULL };
}

/* Removes a value, and what a file has said about it. */
static void unset(leasehold_options *o, size_t id)
{
    drop(&o->values[id], settings_table[id].type);
    o->is_tied_to_server[id] = false;
    if (id == SETTING_SERVER)
        o->has_doubtful_server = false;
    if (setting_names_lock(id))
        o->locks.former[id - SETTING_NAMESPACE].counts = false;
    if (id == SETTING_LOCK_NAME)
        o->locks.name_is_prefix = false;
}

/* Call this before `server` replaces the present server. NULL: there will be none. */
static void drop_tied_credentials(leasehold_options *o, const char *server)
{
    if (server && strcmp(server, options_value(o, SETTING_SERVER)) == 0)
        return;
    for (size_t id = 0; id < SETTINGS; id++) {
        if (!o->is_tied_to_server[id])
            continue;
        const char *name = settings_table[id].name;
        unset(o, id);
        /* Without memory for the warning, the credential must still go. */
        (void)options_warn(o, "%s of the settings file is not used, since the file's server is overridden: write leasehold.%s to use it",
                           name, name);
    }
}

/* Call this after `o` has got the values of `from`. */
static void take_hints(leasehold_options *o, const leasehold_options *from)
{
    o->locks.name_is_prefix |= from->locks.name_is_prefix;
    if (from->locks.camels_prefix[0])
        memcpy(o->locks.camels_prefix, from->locks.camels_prefix, sizeof o->locks.camels_prefix);
    for (size_t i = 0; i < SETTINGS_OF_LOCK; i++)
        if (from->locks.former[i].counts)
            o->locks.former[i] = from->locks.former[i];
}

/* Derives the defaults that follow from other settings. */
static void derive(leasehold_options *o)
{
    struct election_settings s;
    o->renew_deadline[0] = o->retry_period[0] = '\0';
    derive_lease(o);

    bool has_other_defaults =
        o->values[SETTING_LEASE_DURATION].text || o->values[SETTING_RENEW_DEADLINE].text || o->values[SETTING_STOP_TIMEOUT].text;
    if (!has_other_defaults || !options_try_election(o, &s))
        return;
    setting_duration_text(s.renew_deadline_ns, o->renew_deadline);
    setting_duration_text(s.retry_period_ns, o->retry_period);
}

/* Stores a copy of a valid value, or removes the present one if value.text is NULL. Returns 0 or LEASEHOLD_ERR_MEMORY. */
static int store(leasehold_options *o, size_t id, struct setting_value value)
{
    char *copy = value.text ? strdup(value.text) : NULL;
    if (value.text && !copy)
        return LEASEHOLD_ERR_MEMORY;
    if (id == SETTING_SERVER)
        drop_tied_credentials(o, copy);
    unset(o, id);
    o->values[id] = (struct setting_value){ copy, value.number, NULL };
    derive(o);
    return 0;
}

int leasehold_options_set(leasehold_options *o, const char *name, const char *value)
{
    char message[MESSAGE_MAX] = "";
    if (!o || !name)
        return options_refuse(o, "name");
    const struct setting *setting = setting_find(name);
    if (!setting) {
        const struct setting *same = setting_nearest(name);
        struct nearest n = { .typed = name };
        for (size_t i = 0; i < SETTINGS; i++)
            nearest_offer(&n, settings_table[i].name);
        const char *near = n.name ? n.name : same ? same->name : NULL;
        snprintf(message, sizeof message, "there is no setting %.80s%s%s", name, near ? "; did you mean " : "", near ? near : "");
        return options_result(o, LEASEHOLD_ERR_OPTION, message);
    }
    struct setting_value parsed = { NULL, 0, NULL };
    int error = value ? setting_parse(setting, value, &parsed.number, message) : 0;
    if (error == 0 && value)
        parsed.text = (char *)(uintptr_t)setting_spelling(setting, value);
    return options_result(o, error < 0 ? error : store(o, (size_t)(setting - settings_table), parsed), message);
}

int options_set_duration(leasehold_options *o, enum setting_id id, int64_t ns)
{
    char text[SETTING_DURATION_MAX]; /* only to be shown */
    setting_duration_text(ns, text);
    return store(o, id, (struct setting_value){ .text = text, .number = ns });
}

int options_add(leasehold_options *o, enum setting_id id, const char *value)
{
    const char *before = o->values[id].text;
    char *joined = NULL;
    if (before && asprintf(&joined, "%s%c%s", before, settings_table[id].type == SETTING_LINES ? '\n' : ',', value) < 0)
        return options_result(o, LEASEHOLD_ERR_MEMORY, NULL);
    int error = leasehold_options_set(o, settings_table[id].name, before ? joined : value);
    free(joined);
    return error;
}

int options_set_origin(leasehold_options *o, enum setting_id id, const char *origin)
{
    struct setting_value *value = &o->values[id];
    if (!value->text || value->origin)
        return 0;
    value->origin = strdup(origin);
    return value->origin ? 0 : LEASEHOLD_ERR_MEMORY;
}

int options_warn(leasehold_options *o, const char *format, ...)
{
    char text[MESSAGE_MAX] = "further warnings about the settings are not shown";
    va_list arguments;
    if (o->warning_count == OPTIONS_WARNINGS_MAX)
        return 0;
    va_start(arguments, format);
    if (o->warning_count < OPTIONS_WARNINGS_MAX - 1)
        vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);

    char *copy = strdup(text);
    if (!copy)
        return LEASEHOLD_ERR_MEMORY;
    o->warnings[o->warning_count++] = copy;
    return 0;
}

void options_forget_warnings(leasehold_options *o)
{
    while (o->warning_count > 0)
        free(o->warnings[--o->warning_count]);
}

int leasehold_options_load_environment(leasehold_options *o)
{
    if (!o)
        return LEASEHOLD_ERR_ARGUMENT;
    char message[MESSAGE_MAX] = "";
    leasehold_options *found = leasehold_options_new();
    int error = found ? 0 : LEASEHOLD_ERR_MEMORY;
    for (const struct setting *s = settings_table; error == 0 && s < settings_table + SETTINGS; s++) {
        /* Ignore variables for settings that a program makes in its code. For example, confirm-stop=no would let the lock be released while
         * the program still works. */
        char variable[SETTING_VARIABLE_MAX], origin[SETTING_NAME_MAX];
        const char *value = s->traits & SETTING_FOR_LIBRARY ? NULL : setting_in_environment(s->name, variable);
        if (!value)
            continue;
        snprintf(origin, sizeof origin, "variable %s", variable);
        error = leasehold_options_set(found, s->name, value);
        if (error == 0)
            error = options_set_origin(found, (enum setting_id)(s - settings_table), origin);
        if (error == LEASEHOLD_ERR_OPTION)
            snprintf(message, sizeof message, "environment variable %s: %.500s", variable, found->error);
    }
    if (error == 0)
        options_move(o, found);
    else
        leasehold_options_unref(found);
    return options_result(o, error, message);
}

/* ---- options of commands ---- */

bool options_knows_other(const leasehold_options *o, const char *name)
{
    return words_have(o->other_names, name);
}

char *options_other(const leasehold_options *o, const char *name)
{
    for (const struct option_other *other = o->others; other; other = other->next)
        if (strcmp(other->name, name) == 0)
            return other->value;
    return NULL;
}

static struct option_other *drop_other(struct option_other *other)
{
    struct option_other *next = other->next;
    free(other->name);
    free(other->value);
    free(other->origin);
    free(other);
    return next;
}

/* The newest value is stored first, so options_other() finds it. */
int options_set_other(leasehold_options *o, const char *name, const char *value, const char *origin)
{
    struct option_other *other = calloc(1, sizeof *other);
    if (!other)
        return LEASEHOLD_ERR_MEMORY;
    *other = (struct option_other){ NULL, strdup(name), strdup(value), strdup(origin) };
    if (!other->name || !other->value || !other->origin) {
        drop_other(other);
        return LEASEHOLD_ERR_MEMORY;
    }
    other->next = o->others;
    o->others = other;
    return 0;
}

/* ---- whole objects ---- */

leasehold_options *leasehold_options_unref(leasehold_options *o)
{
    for (size_t i = 0; o && i < SETTINGS; i++)
        drop(&o->values[i], settings_table[i].type);
    while (o && o->others)
        o->others = drop_other(o->others);
    if (o)
        options_forget_warnings(o);
    free(o);
    return NULL;
}

/* Without origins and the values of options_set_other(), since only commands need them. */
leasehold_options *leasehold_options_copy(const leasehold_options *o)
{
    leasehold_options *copy = leasehold_options_new();
    for (size_t i = 0; copy && o && i < SETTINGS; i++)
        if (o->values[i].text && store(copy, i, o->values[i]) < 0)
            copy = leasehold_options_unref(copy);
    for (size_t i = 0; copy && o && i < o->warning_count; i++)
        if (options_warn(copy, "%s", o->warnings[i]) < 0)
            copy = leasehold_options_unref(copy);
    if (copy && o) {
        copy->locks = o->locks;
        memcpy(copy->is_tied_to_server, o->is_tied_to_server, sizeof o->is_tied_to_server);
        copy->has_doubtful_server = o->has_doubtful_server;
        leasehold_options_set_log(copy, o->log, o->log_user);
        copy->host = o->host;
        copy->traits = o->traits;
    }
    return copy;
}

int options_merge(const leasehold_options *base, const leasehold_options *overrides, leasehold_options **ret, char message[MESSAGE_MAX])
{
    leasehold_options *merged = leasehold_options_copy(base);
    int error = merged ? 0 : LEASEHOLD_ERR_MEMORY;
    for (size_t i = 0; overrides && error == 0 && i < SETTINGS; i++) {
        if (!overrides->values[i].text)
            continue;
        if (settings_table[i].traits & SETTING_FOR_GROUP) {
            error = store(merged, i, overrides->values[i]);
        } else {
            snprintf(message, MESSAGE_MAX, "%s is the same for all groups of a service", settings_table[i].name);
            error = LEASEHOLD_ERR_OPTION;
        }
    }
    if (error == 0 && overrides)
        take_hints(merged, overrides);
    if (error == 0)
        *ret = merged;
    else
        leasehold_options_unref(merged);
    return error;
}

void options_move(leasehold_options *o, leasehold_options *from)
{
    if (from->values[SETTING_SERVER].text)
        drop_tied_credentials(o, from->values[SETTING_SERVER].text);
    for (size_t i = 0; i < SETTINGS; i++) {
        if (!from->values[i].text)
            continue;
        unset(o, i);
        o->values[i] = from->values[i];
        o->is_tied_to_server[i] = from->is_tied_to_server[i];
        from->values[i] = (struct setting_value){ NULL, 0, NULL };
    }
    o->has_doubtful_server |= from->has_doubtful_server;
    take_hints(o, from);
    for (size_t i = 0; i < from->warning_count && o->warning_count < OPTIONS_WARNINGS_MAX; i++) {
        o->warnings[o->warning_count++] = from->warnings[i];
        from->warnings[i] = NULL;
    }
    struct option_other **end = &from->others;
    while (*end)
        end = &(*end)->next;
    *end = o->others;
    o->others = from->others;
    from->others = NULL;
    leasehold_options_unref(from);
    derive(o);
}

int leasehold_options_check(leasehold_options *o)
{
    char message[MESSAGE_MAX] = "";
    struct election_settings ignored;
    if (!o)
        return LEASEHOLD_ERR_ARGUMENT;
    if (strcmp(options_value(o, SETTING_BALANCE), "even") == 0 && !options_value(o, SETTING_SELECTOR)[0])
        return options_result(o, LEASEHOLD_ERR_SETTINGS,
                              "balance is even, but selector is empty: set it to the labels of the Pods that share the groups");
    return options_result(o, options_election(o, &ignored, message), message);
}
