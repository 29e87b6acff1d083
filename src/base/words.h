/* Compares a text with words. A list of words ends with NULL, and may be NULL itself. */
#ifndef LEASEHOLD_BASE_WORDS_H
#define LEASEHOLD_BASE_WORDS_H

#include <string.h>
#include <strings.h>

static inline bool words_begin_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static inline bool words_have(const char *const *words, const char *text)
{
    while (words && *words && strcmp(*words, text) != 0)
        words++;
    return words && *words;
}

static inline bool words_have_in_any_case(const char *const *words, const char *text)
{
    while (words && *words && strcasecmp(*words, text) != 0)
        words++;
    return words && *words;
}

#endif
