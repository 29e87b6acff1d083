#include "camel/profiles.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "camel/placeholders.h"
#include "camel/syntax.h"

enum { EXPRESSION_DEPTH_MAX = 32, RANKS_OF_A_FILE = 2 * PROFILES_MAX + 2 };

static const char separators[] = ", \t\n";

/* The active profiles. A later one overrides an earlier one. */
struct profiles {
    char names[PROFILES_MAX][PROFILE_NAME_MAX + 1];
    int count;
    bool are_known;
    leasehold_options *warnings;
};

/* Returns the place of a profile from 1, or 0 if it is not active. */
static int place_of(const struct profiles *p, const char *name, size_t size)
{
    for (int i = 0; i < p->count; i++)
        if (strlen(p->names[i]) == size && memcmp(p->names[i], name, size) == 0)
            return i + 1;
    return 0;
}

/* True for `key` itself and for an item like key[0]. */
static bool is_list(const struct entry *e, const char *key)
{
    const char *rest = key_after(e->key, key);
    return rest && rest[0] != '.';
}

/* ---- which profiles are active ---- */

static int activate(struct entries *all, struct profiles *p, const char *key);

/* Activates each profile of a list, followed by the members of its group. */
static int activate_names(struct entries *all, struct profiles *p, const char *names)
{
    int error = 0;
    for (size_t size; error == 0 && *(names += strspn(names, separators)); names += size) {
        char group[2 * PROFILE_NAME_MAX];
        size = strcspn(names, separators);
        if (place_of(p, names, size))
            continue;
        if (p->count == PROFILES_MAX || size > PROFILE_NAME_MAX)
            return entries_fail(all, "at most %d profiles can be active, with names of %d bytes", PROFILES_MAX, PROFILE_NAME_MAX);
        memcpy(p->names[p->count++], names, size);
        snprintf(group, sizeof group, "spring.profiles.group.%.*s", (int)size, names);
        error = activate(all, p, group);
    }
    return error;
}

/* Activates the profiles that the variable for `key` lists, or else the file. */
static int activate(struct entries *all, struct profiles *p, const char *key)
{
    const char *variable = placeholders_variable(key, "_");
    if (variable && variable[0])
        return activate_names(all, p, variable);

    int error = 0;
    for (size_t i = 0; error == 0 && i < all->count; i++) {
        const struct entry *e = &all->list[i];
        char *names = NULL;
        if (!is_list(e, key) || entries_find(all, e->key) != e)
            continue;
        error = entries_resolve(all, e, &names);
        if (error == 0)
            error = activate_names(all, p, names);
        else if (error == LEASEHOLD_ERR_OPTION) /* the profile may not matter to the lock */
            error = options_warn(p->warnings, "%s; no such profile is active", all->error);
        free(names);
    }
    return error;
}

static bool is_for_quarkus(const struct entries *all)
{
    for (size_t i = 0; i < all->count; i++)
        if (all->list[i].written[0] == '%' || key_after(all->list[i].key, "quarkus"))
            return true;
    return getenv("QUARKUS_PROFILE") != NULL;
}

/* Counts the variable and the documents that set a list. */
static int count_sources(const struct entries *all, const char *key)
{
    int count = placeholders_variable(key, "_") != NULL, document = -1;
    for (const struct entry *e = all->list; e && e < all->list + all->count; e++) {
        if (is_list(e, key) && e->document != document) {
            document = e->document;
            count++;
        }
    }
    return count;
}

static int find_quarkus_profiles(struct entries *all, struct profiles *p)
{
    int error = activate(all, p, "quarkus.config.profile.parent"), parents = p->count;
    if (error == 0 && count_sources(all, "spring.profiles.active") + count_sources(all, "spring.profiles.include") > 0)
        error = options_warn(p->warnings, ENTRIES_UNREAD, "Spring Boot's profiles beside settings of Quarkus");
    if (error == 0)
        error = activate(all, p, "quarkus.profile");
    return error == 0 && p->count == parents ? activate_names(all, p, "prod") : error;
}

static int find_spring_profiles(struct entries *all, struct profiles *p)
{
    int error = activate(all, p, "spring.profiles.include");
    if (error == 0 && count_sources(all, "spring.profiles.include") > 1)
        error = options_warn(p->warnings, ENTRIES_UNREAD, "more than one spring.profiles.include");
    if (error == 0)
        error = activate(all, p, "spring.profiles.active");
    if (error == 0 && p->count == 0)
        error = activate(all, p, "spring.profiles.default");
    return error == 0 && p->count == 0 ? activate_names(all, p, "default") : error;
}

/* ---- expressions of Spring Boot: "prod & (eu | !us), test" ---- */

struct expression {
    const struct profiles *profiles;
    const char *at;
    bool is_malformed;
};

/* Moves past the next character if it is one of `characters`. */
static bool skip(struct expression *x, const char *characters)
{
    x->at += strspn(x->at, " \t");
    bool found = *x->at && strchr(characters, *x->at);
    x->at += found;
    return found;
}

static bool any_holds(struct expression *x, int depth);

static bool operand_holds(struct expression *x, int depth)
{
    if (depth < EXPRESSION_DEPTH_MAX && skip(x, "!"))
        return !operand_holds(x, depth + 1);
    if (depth < EXPRESSION_DEPTH_MAX && skip(x, "(")) {
        bool holds = any_holds(x, depth + 1);
        x->is_malformed |= !skip(x, ")");
        return holds;
    }
    const char *name = x->at;
    x->at += strcspn(name, "!&|(), \t\n");
    x->is_malformed |= x->at == name;
    return place_of(x->profiles, name, (size_t)(x->at - name)) > 0;
}

static bool any_holds(struct expression *x, int depth)
{
    bool any = false;
    do {
        bool each = operand_holds(x, depth);
        while (skip(x, "&"))
            each &= operand_holds(x, depth);
        any |= each;
    } while (skip(x, "|,\n"));
    return any;
}

/* ---- which entries count ---- */

static bool runs_on(const char *platform)
{
    return key_is(platform, getenv("KUBERNETES_SERVICE_HOST") && getenv("KUBERNETES_SERVICE_PORT") ? "kubernetes" : "none");
}

/* Returns 1 if the conditions of a document hold, 0 if not, or an error. */
static int document_counts(struct entries *all, const struct profiles *p, size_t begin, size_t end)
{
    bool names_profile = false, has_profile = false;
    for (size_t i = begin; i < end; i++) {
        const struct entry *e = &all->list[i];
        if (key_is(e->key, "spring.config.activate.on-cloud-platform") && !runs_on(e->value))
            return 0;
        bool is_condition = is_list(e, "spring.config.activate.on-profile") || is_list(e, "spring.profiles");
        if (!is_condition || !e->value[0])
            continue;

        struct expression x = { .profiles = p, .at = e->value };
        names_profile = true;
        has_profile |= any_holds(&x, 0);
        if (x.is_malformed || *x.at)
            return entries_fail(all, "%s: %.80s is not a list of profiles, nor an expression like \"prod & !eu\"", e->origin, e->value);
    }
    return !names_profile || (has_profile && p->are_known);
}

/* In Quarkus, %prod.key overrides %prod,dev.key, which overrides key. */
static void rank_entry(const struct profiles *p, struct entry *e)
{
    const char *dot = e->written[0] == '%' ? strchr(e->written, '.') : NULL;
    e->rank = e->source * RANKS_OF_A_FILE;
    if (!dot)
        return;

    int best = 0, names = 0;
    for (const char *name = e->written + 1; name < dot; name += strcspn(name, ",.") + 1, names++) {
        int place = place_of(p, name, strcspn(name, ",."));
        best = place > best ? place : best;
    }
    e->key = dot + 1;
    e->rank = best ? e->rank + 2 * best + (names == 1) : ENTRY_INACTIVE;
}

static int rank_entries(struct entries *all, const struct profiles *p)
{
    for (size_t begin = 0, end = 0; begin < all->count; begin = end) {
        while (end < all->count && all->list[end].document == all->list[begin].document)
            rank_entry(p, &all->list[end++]);
        int counts = document_counts(all, p, begin, end);
        if (counts < 0)
            return counts;
        for (size_t i = begin; i < end && !counts; i++)
            all->list[i].rank = ENTRY_INACTIVE;
    }
    return 0;
}

/* For DIR/application.EXTENSION, adds the files DIR/application-PROFILE.* that exist. */
static int add_files(struct entries *all, const char *path, const char *profile)
{
    static const char stem[] = "application.", *const extensions[] = { "yaml", "yml", "properties" };
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    if (strncmp(name, stem, strlen(stem)) != 0)
        return 0;

    int error = 0;
    for (size_t i = 0; error == 0 && i < sizeof extensions / sizeof *extensions; i++) {
        char file[PATH_MAX], *text = NULL;
        size_t size;
        snprintf(file, sizeof file, "%.*sapplication-%.*s.%s", (int)(name - path), path, PROFILE_NAME_MAX, profile, extensions[i]);
        if (access(file, F_OK) != 0)
            continue;
        error = syntax_load(all, file, &text, &size);
        if (error == 0)
            error = syntax_read(all, file, text, size);
        free(text);
    }
    return error;
}

int profiles_apply(struct entries *all, const char *path, leasehold_options *warnings)
{
    /* Only entries outside of all profiles can say which profiles are active. */
    struct profiles p = { .warnings = warnings };
    int error = rank_entries(all, &p);
    if (error == 0)
        error = is_for_quarkus(all) ? find_quarkus_profiles(all, &p) : find_spring_profiles(all, &p);

    p.are_known = true;
    for (int i = 0; error == 0 && i < p.count; i++)
        error = add_files(all, path, p.names[i]);
    return error < 0 ? error : rank_entries(all, &p);
}
