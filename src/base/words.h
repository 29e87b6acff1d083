/* Looks for a text in a list of words that ends with NULL. The list itself may be NULL. */
#ifndef LEASEHOLD_BASE_WORDS_H
#define LEASEHOLD_BASE_WORDS_H

#include <stdbool.h>
#include <string.h>
#include <strings.h>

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
