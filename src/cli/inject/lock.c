#include "cli/inject/lock.h"

#include <string.h>

#include "base/append.h"
#include "inject/inject.h"
#include "inject/running.h"
#include "inject/tree.h"
#include "settings/locks.h"

/* ---- the name of the lock ---- */

/* Returns NULL if `run` would reject the words. */
static leasehold_options *read_settings(json_t *words)
{
    static const char *const options[] = { "--lock", "--lock-name" };
    leasehold_options *o = leasehold_options_new();
    for (size_t i = 0; o && i < sizeof options / sizeof *options; i++) {
        const char *value = running_option(words, options[i]);
        if (value && leasehold_options_set(o, options[i] + strlen("--"), value) < 0)
            o = leasehold_options_unref(o);
    }
    return o;
}

static void add_lock(json_t *locks, const leasehold_options *o, const char *group)
{
    char name[MESSAGE_MAX] = "";
    struct lock_address lock;
    locks_find(o, LOCK_NAMED, "", group, &lock);
    if (lock.dialect->shared)
        append_text(name, sizeof name, "group %s of ", group);
    append_text(name, sizeof name, "%s %s", lock.dialect->kind, lock.name);
    json_object_set_new_nocheck(locks, name, json_true());
}

/* Returns an object whose keys name the locks: one for each group of --one-of. Slots do not count, since slot 0 also needs the lock of
 * the group. */
static json_t *locks_of(json_t *object)
{
    json_t *locks = json_object(), *words = running_arguments(object);
    leasehold_options *o = read_settings(words);
    const char *list = running_option(words, "--one-of"), *groups = list ? list : tree_text(json_array_get(words, 0), "");

    while (o && groups[0]) {
        char group[SETTING_NAME_MAX + 1];
        size_t size = strcspn(groups, ",");
        snprintf(group, sizeof group, "%.*s", (int)size, groups);
        add_lock(locks, o, group);
        groups += groups[size] ? size + 1 : size;
    }
    leasehold_options_unref(o);
    json_decref(words);
    return locks;
}

bool lock_is_same(json_t *one, json_t *other)
{
    json_t *ours = locks_of(one), *theirs = locks_of(other);
    bool is_same = json_object_size(ours) > 0 && json_equal(ours, theirs);
    json_decref(ours);
    json_decref(theirs);
    return is_same;
}

const char *lock_describe(json_t *object, char ret[MESSAGE_MAX])
{
    json_t *locks = locks_of(object);
    ret[0] = '\0';
    for (void *at = json_object_iter(locks); at; at = json_object_iter_next(locks, at))
        append_item(ret, MESSAGE_MAX, json_object_iter_key(at));
    json_decref(locks);
    return ret;
}

/* ---- the setting in-application ---- */

/* Returns the last value of the option in the words of `run`, or NULL. Like `run`, it accepts an abbreviation. */
static const char *in_application_option(json_t *words)
{
    const char *value = NULL;
    TREE_EACH (word, words) {
        const char *text = tree_text(word, "");
        size_t size = strcspn(text, "=");
        if (size >= strlen("--in-") && strncmp(text, "--in-application", size) == 0)
            value = text[size] ? text + size + 1 : "yes";
    }
    return value;
}

/* Appends a text like "configMapKeyRef settings mode". It omits the fields for which the server adds a default. */
static void describe_source(json_t *value_from, char ret[MESSAGE_MAX])
{
    static const char *const fields[] = { "name", "volumeName", "path", "key", "fieldPath" };
    const char *kind;
    json_t *source;
    json_object_foreach(value_from, kind, source)
    {
        append_text(ret, MESSAGE_MAX, "%s", kind);
        for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
            if (tree_get(source, fields[i]))
                append_text(ret, MESSAGE_MAX, " %s", tree_text(source, fields[i]));
    }
}

const char *lock_describe_in_application(json_t *object, char ret[MESSAGE_MAX])
{
    const struct setting *setting = &settings_table[SETTING_IN_APPLICATION];
    json_t *words = running_arguments(object), *variable = running_variable(object, INJECT_APPLICATION_VARIABLE);
    const char *option = in_application_option(words), *value = option ? option : tree_text(variable, "value");

    ret[0] = '\0';
    if (value[0])
        append_text(ret, MESSAGE_MAX, "%s", setting_spelling(setting, value));
    else if (tree_get(variable, "valueFrom"))
        describe_source(tree_get(variable, "valueFrom"), ret);
    else
        append_text(ret, MESSAGE_MAX, "no");
    json_decref(words);
    return ret;
}

bool lock_has_same_in_application(json_t *one, json_t *other)
{
    char ours[MESSAGE_MAX], theirs[MESSAGE_MAX];
    return strcmp(lock_describe_in_application(one, ours), lock_describe_in_application(other, theirs)) == 0;
}
