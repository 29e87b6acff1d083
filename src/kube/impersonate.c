/* Makes the headers for impersonation, by which requests act as another user. Pure. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/ascii.h"
#include "kube/internal.h"
#include "kube/kubeconfig.h"
#include "leasehold/errors.h"

bool kube_line_good(const char *text)
{
    for (; *text != '\0'; text++)
        if ((unsigned char)*text < ' ' || *text == 0x7f)
            return false;
    return true;
}

char *kube_extra_line(const char *key, const char *value)
{
    char *line = NULL;
    size_t size;
    FILE *to = open_memstream(&line, &size);
    if (!to)
        return NULL;
    /* As in client-go: "%XX" for '%' and for characters that are not allowed in the name of a header. */
    for (; *key != '\0'; key++) {
        bool is_allowed = strchr(ASCII_ALPHANUMERIC "!#$&'*+-.^_`|~", *key) != NULL;
        fprintf(to, is_allowed ? "%c" : "%%%02X", (unsigned char)*key);
    }
    fprintf(to, ": %s", value);
    if (fclose(to) == 0)
        return line;
    free(line);
    return NULL;
}

/* Writes each line of `lines` after the header name `name`. */
static void put(FILE *to, const char *name, const char *lines)
{
    while (lines && *lines != '\0') {
        size_t size = strcspn(lines, "\n");
        if (size > 0)
            fprintf(to, "%s%.*s\n", name, (int)size, lines);
        lines += size + (lines[size] == '\n');
    }
}

/* Converts "KEY=VALUE" pairs, one a line, by kube_extra_line(). */
static int read_extra(const char *pairs, FILE *to, char *message)
{
    for (size_t size; *pairs != '\0'; pairs += size + (pairs[size] == '\n')) {
        size = strcspn(pairs, "\n");
        if (size == 0)
            continue;

        char *key = strndup(pairs, size);
        if (!key)
            return kube_fail_memory(message);
        char *equals = strchr(key, '=');
        if (!equals || equals == key || equals[1] == '\0') {
            int error = kube_fail(message, LEASEHOLD_ERR_CONFIG, "--as-user-extra is \"%.*s\": write KEY=VALUE", KUBE_SHOW(key));
            free(key);
            return error;
        }

        *equals = '\0';
        char *line = kube_extra_line(key, equals + 1);
        if (line)
            fprintf(to, "%s\n", line);
        free(key);
        free(line);
        if (!line)
            return kube_fail_memory(message);
    }
    return 0;
}

/* True if one of the lines has the same key as `line`. */
static bool has_key(const char *lines, const char *line)
{
    size_t key = strcspn(line, ":") + 1;
    for (; *lines != '\0'; lines += strcspn(lines, "\n") + 1)
        if (strncmp(lines, line, key) == 0)
            return true;
    return false;
}

int kube_override_extra(char **extra, const char *pairs, char message[MESSAGE_MAX])
{
    char *given = NULL, *all = NULL;
    size_t size;
    FILE *to = kube_given(pairs) ? open_memstream(&given, &size) : NULL;
    if (!to)
        return kube_given(pairs) ? kube_fail_memory(message) : 0;
    int error = read_extra(pairs, to, message);
    if (fclose(to) != 0 && error == 0)
        error = kube_fail_memory(message);
    to = error == 0 ? open_memstream(&all, &size) : NULL;
    if (!to) {
        free(given);
        return error != 0 ? error : kube_fail_memory(message);
    }
    for (const char *line = *extra ? *extra : ""; *line != '\0'; line += strcspn(line, "\n"), line += *line == '\n')
        if (!has_key(given, line))
            fprintf(to, "%.*s\n", (int)strcspn(line, "\n"), line);
    fprintf(to, "%s", given);
    free(given);
    if (fclose(to) != 0) {
        free(all);
        return kube_fail_memory(message);
    }
    free(*extra);
    *extra = all;
    return 0;
}

int kube_impersonate(const struct kubeconfig *k, const char *where, char **ret_lines, char message[MESSAGE_MAX])
{
    bool has_details = k->as_uid || k->as_groups || k->as_extra;
    if (!k->as && !has_details)
        return 0;
    if (!k->as)
        return kube_fail(message, LEASEHOLD_ERR_CONFIG, "%s has a uid, groups or extras to impersonate, but no user: give one with --as",
                         where);
    if (!kube_line_good(k->as) || (k->as_uid && !kube_line_good(k->as_uid)))
        return kube_fail(message, LEASEHOLD_ERR_CONFIG, "%s has a user to impersonate whose name or uid contains a control character",
                         where);

    char *lines = NULL;
    size_t size = 0;
    FILE *to = open_memstream(&lines, &size);
    if (!to)
        return kube_fail_memory(message);
    put(to, "Impersonate-User: ", k->as);
    put(to, "Impersonate-Uid: ", k->as_uid);
    put(to, "Impersonate-Group: ", k->as_groups);
    put(to, "Impersonate-Extra-", k->as_extra);
    int error = fclose(to) == 0 ? 0 : kube_fail_memory(message);
    if (error == 0 && size > KUBE_IMPERSONATION_MAX)
        error = kube_fail(message, LEASEHOLD_ERR_CONFIG, "%s has more than %d bytes of groups and extras to impersonate", where,
                          KUBE_IMPERSONATION_MAX);
    if (error == 0)
        *ret_lines = lines;
    else
        free(lines);
    return error;
}
