/* Findings about the origins of the settings, and about the other locks to which a settings file leads. */
#include <string.h>

#include "cli/doctor/doctor.h"

static bool is_secret(const struct setting *s, const char *text)
{
    return s->type == SETTING_SECRET || (s == &settings_table[SETTING_SERVER] && strchr(text, '@'));
}

void doctor_judge_origins(const leasehold_options *o, struct doctor_report *r)
{
    for (size_t i = 0; i < SETTINGS; i++) {
        const struct setting *s = &settings_table[i];
        const struct setting_value *value = &o->values[i];
        if (value->text && !(s->traits & SETTING_FOR_LIBRARY))
            doctor_find(r, DOCTOR_OK, "origin", "%s is %.200s (%s)", s->name, is_secret(s, value->text) ? "set" : value->text,
                        value->origin ? value->origin : "option");
    }

    /* Without their values, since a command for --check may contain a password. */
    for (const struct option_other *other = o->others; other; other = other->next)
        if (options_other(o, other->name) == other->value)
            doctor_find(r, DOCTOR_OK, "origin", "%s is set (%s)", other->name, other->origin);
    doctor_find(r, DOCTOR_OK, "origin", "settings that are not listed here have their default");
}

void doctor_judge_other_lock(enum lock_role role, const struct lock_address *lock, const char *group, enum lock_use use,
                             struct doctor_report *r)
{
    char text[MESSAGE_MAX];
    if (use == LOCK_USE_UNKNOWN) {
        doctor_find(r, DOCTOR_FAIL, "lock", "%s %s/%s cannot be read, and a candidate waits for that", lock->dialect->kind,
                    lock->namespace_, lock->name);
        doctor_advise(r, "see docs/settings.md");
    } else if (use == LOCK_USED) {
        locks_explain_use(role, lock, group, text);
        doctor_find(r, DOCTOR_FAIL, "lock", "%s", text);
    } else if (role == LOCK_FORMER) {
        return;
    } else if (use == LOCK_UNUSED) {
        doctor_find(r, DOCTOR_OK, "lock", "no Apache Camel has used Lease %s/%s", lock->namespace_, lock->name);
    } else {
        locks_explain_forbidden(lock, text);
        doctor_find(r, DOCTOR_WARN, "lock", "%s", text);
    }
}
