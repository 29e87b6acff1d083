#include "camel/keys.h"

#include <stdio.h>
#include <string.h>

#include "base/nearest.h"
#include "camel/names.h"

/* A shorter word is too often like one of our names by chance: "stock", "block" and "lock". */
enum { TYPO_LETTERS_LEAST = 7, TYPO_DIFFERENCE_MAX = 2 };

/* Returns what follows `prefix` and a dot, or NULL. */
static const char *below(const char *key, const char *prefix)
{
    const char *rest = key_after(key, prefix);
    return rest && rest[0] == '.' ? rest + 1 : NULL;
}

static const char *below_camels_prefix(const char *key)
{
    static const char *const prefixes[] = {
        "camel.cluster.kubernetes", /* Spring Boot */
        "camel.component.kubernetes.cluster.service",
        "camel.component.kubernetes-cluster",
        "quarkus.camel.cluster.kubernetes",
        "camel.k.master", /* Camel K */
        "camel.k.customizer.master",
        "customizer.master",
    };
    const char *rest = NULL;
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes && !rest; i++)
        rest = below(key, prefixes[i]);
    return rest;
}

bool keys_has_camels_prefix(const char *key)
{
    return below_camels_prefix(key) != NULL;
}

/* Returns the setting of this name in any spelling, or NULL. */
static const struct setting *find_relaxed(const char *name)
{
    for (const struct setting *s = settings_table; s < settings_table + SETTINGS; s++)
        if (key_is(name, s->name))
            return s;
    return NULL;
}

/* Only lock.name, since a warning would not prevent the wrong lock. Keys like user.name and retry.period are usual in applications. */
static bool is_ours_with_dots(const char *key)
{
    return strcmp(key, "lock.name") == 0;
}

struct keys keys_survey(const struct entries *all, const leasehold_options *target)
{
    struct keys file = { .target = target };
    for (size_t i = 0; i < all->count; i++) {
        const struct entry *e = &all->list[i];
        bool has_dot = e->written[strcspn(e->written, ".[")] == '.';
        bool has_prefix = below(e->key, "leasehold") != NULL;
        file.uses_prefix |= has_prefix;
        file.is_applications |= has_dot && !has_prefix && !is_ours_with_dots(e->key);
        if (e->rank != ENTRY_INACTIVE && below(e->key, "camel.beans") && strstr(e->value, ".KubernetesClusterService"))
            file.bean = e->key;
    }
    return file;
}

static void answer(struct key *ret, enum key_owner owner, const char *name)
{
    ret->owner = owner;
    snprintf(ret->name, sizeof ret->name, "%s", name);
}

static bool is_of_command(const struct keys *file, const char *name)
{
    return file->target && options_knows_other(file->target, name);
}

static void judge_ours(const struct keys *file, const char *name, const struct setting *s, struct key *ret)
{
    ret->id = s ? (enum setting_id)(s - settings_table) : SETTINGS;
    answer(ret, !s && is_of_command(file, name) ? KEY_OF_COMMAND : KEY_OF_LEASEHOLD, s ? s->name : name);
}

static void judge_camels(const char *name, struct key *ret)
{
    ret->owner = KEY_OF_CAMEL;
    if (camel_respell(name, ret->name, sizeof ret->name))
        camel_find(ret->name, &ret->id);
    else
        answer(ret, KEY_LOOKS_ALIKE, "Camel's lock has no such setting, see docs/reference/camel.md");
}

static void advise_prefix(const char *name, struct key *ret)
{
    ret->owner = KEY_LOOKS_ALIKE;
    snprintf(ret->name, sizeof ret->name, KEYS_ADVISE_PREFIX, name);
}

/* Returns the setting of the lock that a key of an application resembles, or NULL. */
static const char *resembled_setting(const char *key)
{
    struct nearest n = { .typed = key };
    for (const struct setting *s = settings_table; s < settings_table + SETTINGS; s++) {
        if (!(s->traits & SETTING_FOR_GROUP))
            continue;
        if (key_is(key, s->name))
            return s->name;
        nearest_offer(&n, s->name);
    }
    return strlen(key) >= TYPO_LETTERS_LEAST && n.difference <= TYPO_DIFFERENCE_MAX ? n.name : NULL;
}

static bool resembles_camels(const char *key)
{
    bool names_service = strcasestr(key, "cluster") && strcasestr(key, "kubernetes");
    bool is_trait = strcasestr(key, "trait") && strcasestr(key, "master.");
    return is_trait || (names_service && strcasestr(key, "camel"));
}

static void judge_applications(const char *key, struct key *ret)
{
    const char *nested = strcasestr(key, ".leasehold.");
    const char *resembled = nested ? nested + strlen(".leasehold.") : resembled_setting(key);
    if (resembled)
        advise_prefix(resembled, ret);
    else if (resembles_camels(key))
        answer(ret, KEY_LOOKS_ALIKE, "docs/settings.md lists the prefixes of Camel's lock");
    else if (key_after(key, "spring.config.import") || key_after(key, "quarkus.config.locations"))
        answer(ret, KEY_LOOKS_ALIKE, "Leasehold does not see settings of the lock that are imported");
}

/* At the top of an application's YAML, words like server, password and check are the application's. */
static bool is_common_word(const struct entry *e, const struct setting *s)
{
    bool names_lock = s && s->traits & SETTING_FOR_GROUP;
    return e->form == PROPERTY_YAML && !strchr(e->key, '-') && !names_lock;
}

void keys_judge(const struct keys *file, const struct entry *e, struct key *ret)
{
    const char *ours = below(e->key, "leasehold"), *camels = below_camels_prefix(e->key);
    const struct setting *s = setting_find(e->key);
    bool is_our_name = s || is_of_command(file, e->key);
    bool is_empty_section = e->form == PROPERTY_YAML && !e->value[0];
    if (!camels && file->bean) /* its declaration switches the service on */
        camels = e->key == file->bean ? "enabled" : below(e->key, file->bean);

    ret->id = SETTINGS;
    ret->is_ambiguous = (file->is_applications || file->uses_prefix) && !ours && !camels;
    answer(ret, KEY_OF_APPLICATION, "");
    if (camels)
        judge_camels(camels, ret);
    else if (is_empty_section || (file->is_applications && e->form == PROPERTY_NO_VALUE))
        return;
    else if (ours)
        judge_ours(file, ours, find_relaxed(ours), ret);
    else if (is_our_name && file->is_applications && is_common_word(e, s))
        advise_prefix(e->key, ret);
    else if (is_our_name)
        judge_ours(file, e->key, s, ret);
    else if (camel_find(e->key, &ret->id) == CAMEL_KEY_KNOWN)
        answer(ret, e->form == PROPERTY_YAML && ret->id == SETTINGS ? KEY_OF_APPLICATION : KEY_OF_CAMEL, e->key);
    else if (file->is_applications)
        judge_applications(e->key, ret);
    else
        judge_ours(file, e->key, is_ours_with_dots(e->key) ? find_relaxed(e->key) : NULL, ret);
}
