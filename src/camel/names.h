/* Translates the settings of Camel's Kubernetes lock into ours. The names are those of KubernetesLockConfiguration and
 * KubernetesConfiguration, and the forms that they have in application.properties. docs/reference/camel.md has the table.
 *
 * Here: one name with its value. Not here: reading files, and whether the value is valid for our setting. */
#ifndef LEASEHOLD_CAMEL_NAMES_H
#define LEASEHOLD_CAMEL_NAMES_H

#include <stddef.h>

#include "settings/options.h"

struct camel_setting {
    enum setting_id id;
    char value[SETTING_TEXT_MAX + 1]; /* in the form that our setting needs */
};

#define CAMEL_PREFIX "camel.cluster.kubernetes."

enum camel_key { CAMEL_KEY_NONE = 0, CAMEL_KEY_KNOWN, CAMEL_KEY_UNKNOWN /* but with a prefix of Camel's */ };

/* Looks up a name in camel case or with dashes. *ret is the setting that it changes, or SETTINGS. */
enum camel_key camel_find(const char *name, enum setting_id *ret);

/* `name` has followed a prefix, and may have any spelling. Writes it after CAMEL_PREFIX in camel case. Returns false if it is unknown. */
bool camel_respell(const char *name, char *ret, size_t size);

/* Translates the value of a name that changes a setting. Returns 0 and *ret, or LEASEHOLD_ERR_OPTION with a message. */
int camel_translate(const char *name, const char *value, struct camel_setting *ret, char message[MESSAGE_MAX]);

#endif
