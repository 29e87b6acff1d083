#include "camel/file.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "camel/apply.h"
#include "camel/former.h"
#include "camel/keys.h"
#include "camel/placeholders.h"
#include "camel/profiles.h"
#include "camel/syntax.h"
#include "settings/locks.h"

/* True for a variable that the frameworks read and Leasehold does not. */
static bool is_unread(const char *key)
{
    if (key_after(key, "spring.profiles"))
        return !placeholders_variable(key, "_"); /* it is written in lower case */
    return key_is(key, "spring.application.json") || key_after(key, "spring.config") || key_is(key, "quarkus.config.locations");
}

/* In the frameworks, a variable like CAMEL_CLUSTER_KUBERNETES_CONFIGMAPNAME overrides all files. */
static int add_variable(struct entries *all, const char *variable, leasehold_options *warnings)
{
    char key[KEY_NAME_MAX], origin[KEY_NAME_MAX];
    size_t size = strcspn(variable, "=");
    if (!variable[size] || size >= sizeof key)
        return 0;
    for (size_t i = 0; i < size; i++)
        key[i] = (char)(variable[i] == '_' ? '.' : tolower((unsigned char)variable[i]));
    key[size] = '\0';
    snprintf(origin, sizeof origin, "variable %.*s", (int)size, variable);
    if (!keys_has_camels_prefix(key))
        return variable[size + 1] && is_unread(key) ? options_warn(warnings, ENTRIES_UNREAD, origin) : 0;
    int error = entries_add(all, origin, &(struct property){ .name = key, .value = variable + size + 1 });
    if (error == 0)
        all->list[all->count - 1].rank = INT_MAX / 2;
    return error;
}

/* Collects the entries of the file, of its profiles' files and of the environment, in the order of their precedence. */
static int collect(struct entries *all, const char *source, const char *text, size_t size, leasehold_options *warnings)
{
    int error = syntax_read(all, source, text, size);
    if (error == 0)
        error = profiles_apply(all, source, warnings);
    if (error == 0 && keys_survey(all, NULL).is_applications) {
        if (access(".env", F_OK) == 0)
            error = options_warn(warnings, ENTRIES_UNREAD, "the file .env");
        for (size_t i = 0; error == 0 && environ && environ[i]; i++)
            error = add_variable(all, environ[i], warnings);
    }
    entries_sort(all);
    return error;
}

int options_parse(leasehold_options *o, const char *source, const char *text, size_t size)
{
    struct entries all = {};
    leasehold_options *found = leasehold_options_new(), *former = leasehold_options_new();
    int error = found && former ? collect(&all, source, text, size, found) : LEASEHOLD_ERR_MEMORY;
    if (error == 0)
        error = apply_entries(found, o, source, &all);

    if (error == 0) {
        former->other_names = o->other_names;
        error = former_read(former, text, size);
        if (error == 0)
            locks_set_former(found, former, o);
        else if (error == LEASEHOLD_ERR_OPTION)
            error = 0;
    }

    if (error == 0)
        options_move(o, found);
    else
        leasehold_options_unref(found);
    leasehold_options_unref(former);
    entries_free(&all);
    return options_result(o, error, error == LEASEHOLD_ERR_MEMORY ? NULL : all.error);
}

int leasehold_options_load(leasehold_options *o, const char *path)
{
    if (!o || !path)
        return options_refuse(o, "path");
    struct entries none = {};
    char *text = NULL;
    size_t size;
    int error = syntax_load(&none, path, &text, &size), reason = errno;
    if (error < 0) {
        options_result(o, error, none.error);
        errno = reason;
        return error;
    }
    error = options_parse(o, path, text, size);
    free(text);
    return error;
}
