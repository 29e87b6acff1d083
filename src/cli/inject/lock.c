#include "cli/inject/lock.h"

#include <string.h>

#include "base/append.h"
#include "inject/running.h"
#include "inject/tree.h"
#include "settings/locks.h"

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
