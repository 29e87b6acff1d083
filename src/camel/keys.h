/* Says whose key an entry has: ours, that of Camel's lock, or the application's. docs/reference/camel.md has the rules.
 *
 * Here: spellings, prefixes and look-alikes. Not here: values. */
#ifndef LEASEHOLD_CAMEL_KEYS_H
#define LEASEHOLD_CAMEL_KEYS_H

#include "camel/entries.h"

enum key_owner {
    KEY_OF_APPLICATION = 0,
    KEY_OF_LEASEHOLD, /* a setting, or a mistake where only settings may stand */
    KEY_OF_COMMAND,   /* see options_knows_other() */
    KEY_OF_CAMEL,
    KEY_LOOKS_ALIKE, /* not used, but probably meant for the lock */
};

enum { KEY_NAME_MAX = 512 };
#define KEYS_ADVISE_PREFIX "if it is meant for Leasehold, write leasehold.%.80s"

struct key {
    enum key_owner owner;
    enum setting_id id;      /* SETTINGS: it changes no setting */
    bool is_ambiguous;       /* it has no prefix in a file that an application may read, and use the same word for itself */
    char name[KEY_NAME_MAX]; /* in one spelling: ours, or as camel_translate() takes it. LOOKS_ALIKE: advice */
};

/* What is known of the whole file. */
struct keys {
    const leasehold_options *target; /* the file is loaded into these options */
    bool is_applications;            /* it is the file of an application, and not only a list of settings */
    bool uses_prefix;                /* a key begins with `leasehold.`, so the others may be an application's */
    const char *bean;                /* Camel Main: the key that declares a KubernetesClusterService; NULL: none */
};

/* The result lives as long as `all`. */
struct keys keys_survey(const struct entries *all, const leasehold_options *target);
void keys_judge(const struct keys *file, const struct entry *e, struct key *ret);

/* True if the key has a prefix under which a framework configures Camel's lock. */
bool keys_has_camels_prefix(const char *key);

#endif
