/* Reads the values of an options object: those that are set, those that are derived, and defaults. */
#include "settings/options.h"

#include <stdio.h>

#include "base/bug.h"
#include "wire/dialect.h"

int options_result(leasehold_options *o, int error, const char *message)
{
    if (o)
        snprintf(o->error, sizeof o->error, "%s", error >= 0 ? "" : message && message[0] ? message : leasehold_strerror(error));
    return error;
}

int options_refuse(leasehold_options *o, const char *argument)
{
    char message[MESSAGE_MAX];
    snprintf(message, sizeof message, "%s: %s", leasehold_strerror(LEASEHOLD_ERR_ARGUMENT), argument);
    return options_result(o, LEASEHOLD_ERR_ARGUMENT, message);
}

const char *leasehold_options_error(const leasehold_options *o)
{
    return o ? o->error : "";
}

void leasehold_options_set_log(leasehold_options *o, leasehold_log_fn *fn, void *user)
{
    if (!o)
        return;
    o->log = fn;
    o->log_user = user;
}

const char *options_value(const leasehold_options *o, enum setting_id id)
{
    if (o && o->values[id].text)
        return o->values[id].text;
    if (o && id == SETTING_RENEW_DEADLINE && o->renew_deadline[0])
        return o->renew_deadline;
    if (o && id == SETTING_RETRY_PERIOD && o->retry_period[0])
        return o->retry_period;
    const char *lock = o ? o->values[SETTING_LOCK].text : NULL;
    return setting_default(id, lock ? lock : settings_table[SETTING_LOCK].default_text);
}

int64_t options_number(const leasehold_options *o, enum setting_id id)
{
    if (o && o->values[id].text)
        return o->values[id].number;
    const char *text = options_value(o, id);
    char ignored[MESSAGE_MAX];
    int64_t number = 0;
    BUG_UNLESS(!text[0] || setting_parse(&settings_table[id], text, &number, ignored) == 0);
    return number;
}

const struct dialect *options_dialect(const leasehold_options *o)
{
    const struct dialect *dialect = dialect_find(options_value(o, SETTING_LOCK));
    BUG_UNLESS(dialect); /* the setting has no other choices */
    return dialect;
}

const char *leasehold_options_get(const leasehold_options *o, const char *name)
{
    const struct setting *setting = name ? setting_find(name) : NULL;
    /* Only programs see the lease that follows other settings: options_election() begins with that of the table. */
    if (o && setting == &settings_table[SETTING_LEASE_DURATION] && !o->values[SETTING_LEASE_DURATION].text && o->lease_duration[0])
        return o->lease_duration;
    return setting ? options_value(o, (enum setting_id)(setting - settings_table)) : NULL;
}
