#include "camel/former.h"

#include <stdlib.h>
#include <string.h>

#include "camel/names.h"
#include "camel/placeholders.h"
#include "camel/syntax.h"

struct reading {
    leasehold_options *o;
    struct entries all;
    struct camel_setting camel;
    bool has_camels, has_dotted, has_unknown;
};

/* The search in the file ends at the first key without a value. */
static const char *look_up(const void *context, const char *name)
{
    const struct entries *all = context;
    const char *variable = placeholders_variable(name, "_"), *value = NULL;
    for (size_t i = 0; i < all->count && all->list[i].form != PROPERTY_NO_VALUE; i++)
        if (strcmp(all->list[i].key, name) == 0)
            value = all->list[i].value;
    return variable ? variable : value;
}

static int set(struct reading *r, const struct entry *e, enum setting_id id, bool is_camels)
{
    char *value = NULL;
    if (!setting_names_lock(id))
        return 0;
    int error = placeholders_resolve(e->value, look_up, &r->all, &value, r->all.error);
    if (error == 0 && is_camels)
        error = camel_translate(e->key, value, &r->camel, r->all.error);
    if (error >= 0)
        error = leasehold_options_set(r->o, settings_table[id].name, is_camels ? r->camel.value : value);
    free(value);
    return error;
}

static int read_entry(struct reading *r, const struct entry *e)
{
    const struct setting *setting = setting_find(e->key);
    enum setting_id id;
    enum camel_key key = camel_find(e->key, &id);
    bool is_dotted = key == CAMEL_KEY_NONE && strchr(e->key, '.');
    if (e->form == PROPERTY_NO_VALUE)
        return is_dotted ? 0 : LEASEHOLD_ERR_OPTION;
    if (setting)
        return set(r, e, (enum setting_id)(setting - settings_table), false);
    if (options_knows_other(r->o, e->key))
        return 0;
    if (key != CAMEL_KEY_NONE) {
        r->has_camels = true;
        return key == CAMEL_KEY_UNKNOWN ? LEASEHOLD_ERR_OPTION : set(r, e, id, true);
    }
    /* Those releases reject every key with our prefix. But a group must keep its lock when such a key is added, unless it names the lock.
     */
    bool names_lock = key_is(e->key, "leasehold.lock") || key_is(e->key, "leasehold.lock-name") || key_is(e->key, "leasehold.namespace");
    if (is_dotted && !names_lock) {
        r->has_dotted = true;
        return 0;
    }
    r->has_unknown = true;
    return setting_nearest(e->key) ? LEASEHOLD_ERR_OPTION : 0;
}

int former_read(leasehold_options *o, const char *text, size_t size)
{
    struct reading *r = calloc(1, sizeof *r);
    if (!r)
        return LEASEHOLD_ERR_MEMORY;
    r->o = o;
    int error = syntax_read_properties(&r->all, "", text, size);
    for (size_t i = 0; error == 0 && i < r->all.count; i++)
        error = read_entry(r, &r->all.list[i]);

    if (error == 0 && r->has_unknown && !r->has_dotted)
        error = LEASEHOLD_ERR_OPTION;
    if (error == 0 && r->has_camels && !o->values[SETTING_LOCK].text)
        error = leasehold_options_set(o, "lock", "configmap");
    entries_free(&r->all);
    free(r);
    return error;
}
