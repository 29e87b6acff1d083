#include "cli/options/scanner.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* The code by which getopt names an option is its letter, or for the long form this plus its index. */
enum { FIRST_LONG = 1000 };

void scanner_begin(struct scanner *s, int argc, char **argv, bool stops_at_operand)
{
    *s = (struct scanner){ .argc = argc, .argv = argv };
    /* The colon makes getopt return ":" for a missing value, and "?" for an unknown option. */
    snprintf(s->letters, sizeof s->letters, "%s:", stops_at_operand ? "+" : "");
    optind = 0; /* resets getopt in glibc completely */
    opterr = 0;
}

void scanner_add(struct scanner *s, const struct setting *option)
{
    struct option name = { option->name, optional_argument, NULL, FIRST_LONG + (int)s->count };
    if (flags_needs_value(option))
        name.has_arg = required_argument;
    else if (option->traits & SETTING_TAKES_NO_VALUE)
        name.has_arg = no_argument;

    s->names[s->count] = name;
    s->options[s->count++] = option;

    size_t used = strlen(s->letters);
    if (option->letter)
        snprintf(s->letters + used, sizeof s->letters - used, "%c%s", option->letter, flags_needs_value(option) ? ":" : "");
}

static size_t index_of(const struct scanner *s, int code)
{
    if (code >= FIRST_LONG)
        return (size_t)(code - FIRST_LONG);

    size_t i = 0;
    while (s->options[i]->letter != code)
        i++;
    return i;
}

/* Returns why getopt has returned "?". */
static enum scan_result reason_of_refusal(void)
{
    if (optopt == 0)
        return SCAN_UNKNOWN_NAME;
    return optopt >= FIRST_LONG ? SCAN_NEEDLESS_VALUE : SCAN_UNKNOWN_LETTER;
}

/* Returns the value that getopt has found. Accepts -o=json like -o json, as kubectl does. */
static char *value_in(const char *word)
{
    bool is_short = word[0] == '-' && word[1] != '-';
    bool is_in_word = optarg && optarg > word && optarg <= word + strlen(word);
    return is_short && is_in_word && optarg[0] == '=' ? optarg + 1 : optarg;
}

/* True if `word` has this name up to its first '=', perhaps spelled as in other programs: lockname, lock_name or lockName. */
static bool spells(const char *word, const char *name)
{
    for (; *name; name++) {
        if (*name == '-')
            word += *word == '-' || *word == '_';
        else if (tolower((unsigned char)*word++) != *name)
            return false;
    }
    return *word == '\0' || *word == '=';
}

/* If getopt is about to begin a word that has the whole name of a long option behind one dash, returns that option. */
static const struct setting *look_ahead(struct scanner *s)
{
    char **word = s->argv + (s->next ? s->next : 1), **end = s->argv + s->argc;
    while (word < end && ((*word)[0] != '-' || !(*word)[1]))
        word++; /* an operand */
    if (word >= end || *word == s->word)
        return NULL;

    s->word = *word;
    for (size_t i = 0; i < s->count; i++)
        if (spells(s->word + 1, s->options[i]->name))
            return s->options[i];
    return NULL;
}

bool scanner_next(struct scanner *s, struct scan *ret)
{
    const struct setting *meant = look_ahead(s);
    int code = getopt_long(s->argc, s->argv, s->letters, s->names, NULL);
    s->next = optind;
    if (code == -1)
        return false;

    *ret = (struct scan){ .word = optind > 1 && optind <= s->argc ? s->argv[optind - 1] : "", .letter = (char)optopt, .meant = meant };
    if (code == '?') {
        ret->result = reason_of_refusal();
        return true;
    }
    if (code == ':') {
        ret->result = SCAN_MISSING_VALUE;
        ret->option = s->options[index_of(s, optopt)];
        return true;
    }

    ret->index = index_of(s, code);
    ret->option = s->options[ret->index];
    ret->value = value_in(ret->word);

    const char *before = s->last[ret->index], *value = ret->value ? ret->value : "yes";
    bool adds_line = ret->option->type == SETTING_LINES;
    ret->replaces = !adds_line && before && strcmp(before, value) != 0;
    s->last[ret->index] = value;
    return true;
}
