/* The keys and values of settings files, from properties or YAML.
 *
 * Here: the list, and looking up a key. Not here: syntax (syntax.h), which entries count (profiles.h), what they mean (file.h). */
#ifndef LEASEHOLD_CAMEL_ENTRIES_H
#define LEASEHOLD_CAMEL_ENTRIES_H

#include <stddef.h>

#include "camel/properties.h"
#include "settings/options.h"

enum { ENTRIES_MAX = 40000, ENTRY_INACTIVE = -1 };
#define ENTRIES_UNREAD "Leasehold does not read %.300s, so the application may use another lock (docs/settings.md)"

struct entry {
    char *written;   /* the key as in the file, with dots between the levels of YAML */
    const char *key; /* within `written`: without a prefix like %prod. */
    char *value;     /* the items of a YAML list are lines */
    char *origin;    /* "FILE:LINE", or the name of a variable */
    enum property_form form;
    int source;      /* counts the files */
    int document;    /* counts the documents of all files */
    int rank;        /* a higher one overrides a lower one; ENTRY_INACTIVE: its profile is not active */
    size_t position; /* within one rank, a later entry overrides an earlier one */
};

/* Begin with all fields zero. */
struct entries {
    struct entry *list;
    size_t count;
    int source, document;    /* for the entries that are added next */
    char error[MESSAGE_MAX]; /* explains the error that a function has returned */
};

/* Adds a copy of a property. With line 0, `file` alone is the origin. Returns 0 or an error. */
int entries_add(struct entries *all, const char *file, const struct property *p);
void entries_free(struct entries *all);

/* Stores a message, and returns LEASEHOLD_ERR_OPTION. */
int entries_fail(struct entries *all, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Sorts the entries, so that each one overrides those before it. */
void entries_sort(struct entries *all);

/* Returns the active entry of this key that overrides the others, or NULL. A key with dots also finds its other spellings. */
const struct entry *entries_find(const struct entries *all, const char *key);

/* Replaces the placeholders in the value of an entry. Returns 0 and *ret, to be freed by the caller, or an error. */
int entries_resolve(struct entries *all, const struct entry *e, char **ret);

/* Compares as Spring Boot does: without regard to case and to the separators '-', '_' and '.'. If `key` begins with the whole words of
 * `begin`, returns the rest of `key`, which is empty or begins with '.' or '['. Else returns NULL. */
const char *key_after(const char *key, const char *begin);
bool key_is(const char *key, const char *other);

#endif
