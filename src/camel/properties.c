#include "camel/properties.h"

#include <stdint.h>
#include <string.h>

#include "base/ascii.h"
#include "base/utf8.h"

static const char blanks[] = " \t\f\r";

struct properties properties_begin(char *text)
{
    return (struct properties){ text, 1, 0 };
}

/* Returns the next line without leading blanks. Its line break is overwritten with NUL. */
static char *next_line(struct properties *p)
{
    char *line = p->next, *end = strpbrk(line, "\r\n");
    p->next = NULL;
    p->line++;
    if (end) {
        bool both = end[0] == '\r' && end[1] == '\n';
        *end = '\0';
        p->next = end + 1 + both;
    }
    return line + strspn(line, blanks);
}

static bool goes_on(const char *line)
{
    size_t size = strlen(line), slashes = 0;
    while (slashes < size && line[size - 1 - slashes] == '\\')
        slashes++;
    return slashes % 2 == 1;
}

/* Returns the next line, joined with the lines that follow it after a backslash. The text is moved within the buffer. */
static char *next_logical_line(struct properties *p)
{
    char *line = next_line(p);
    while (line[0] != '#' && line[0] != '!' && goes_on(line)) {
        char *end = line + strlen(line) - 1;
        *end = '\0';
        if (!p->next)
            break;
        const char *more = next_line(p);
        memmove(end, more, strlen(more) + 1);
    }
    return line;
}

static int hex4(const char *text, uint32_t *ret)
{
    uint32_t value = 0;
    for (int i = 0; i < 4; i++) {
        int digit = ascii_hex_digit(text[i]);
        if (digit < 0)
            return -1;
        value = value << 4 | (uint32_t)digit;
    }
    *ret = value;
    return 0;
}

/* Decodes the character after "\u". Characters above U+FFFF consist of two such escapes. Returns the text after them, or NULL if they are
 * not valid. */
static const char *decode_unicode(const char *from, char **to)
{
    uint32_t c, low;
    if (hex4(from, &c) < 0 || (c >= 0xdc00 && c <= 0xdfff))
        return NULL;
    from += 4;
    if (c >= 0xd800 && c <= 0xdbff) {
        if (from[0] != '\\' || from[1] != 'u' || hex4(from + 2, &low) < 0 || low < 0xdc00 || low > 0xdfff)
            return NULL;
        c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
        from += 6;
    }
    *to += utf8_from_code_point(c ? c : 0x7f, *to); /* a string cannot have NUL; a setting rejects DEL, too */
    return from;
}

/* Replaces the escapes in place, since the result is never longer. Returns 0, or -1 if an escape is not valid. */
static int unescape(char *text)
{
    static const char named[] = "tnrf", meant[] = "\t\n\r\f";
    char *to = text;
    const char *from = text;
    while (*from) {
        if (*from != '\\') {
            *to++ = *from++;
            continue;
        }
        from++;
        const char *at = *from ? strchr(named, *from) : NULL;
        if (*from == 'u') {
            from = decode_unicode(from + 1, &to);
            if (!from)
                return -1;
        } else if (*from) {
            *to = *from;
            if (at)
                *to = meant[at - named];
            to++;
            from++;
        }
    }
    *to = '\0';
    return 0;
}

/* Returns the first '=', ':' or blank without a backslash before it, or the end of the line. */
static char *end_of_name(char *line)
{
    for (; *line; line++) {
        if (*line == '\\' && line[1])
            line++;
        else if (strchr("=: \t\f", *line))
            break;
    }
    return line;
}

static void cut_blanks(char *text)
{
    size_t size = strlen(text);
    while (size > 0 && strchr(blanks, text[size - 1]) && !(size > 1 && text[size - 2] == '\\'))
        text[--size] = '\0';
}

/* Removes U+00A0 at both ends. It looks like a blank, and comes with text that was copied from a web page. */
static char *cut_hard_blanks(char *text)
{
    static const char hard[] = "\xc2\xa0";
    size_t size = strlen(text);
    while (strncmp(text, hard, 2) == 0) {
        text += 2 + strspn(text + 2, blanks);
        size = strlen(text);
    }
    while (size >= 2 && memcmp(text + size - 2, hard, 2) == 0) {
        text[size - 2] = '\0';
        cut_blanks(text);
        size = strlen(text);
    }
    return text;
}

/* Removes quotes around the value or a comment after it. Quotes and # with a backslash before them are part of the value. */
static enum property_form remove_quotes_or_comment(char **value)
{
    char *text = *value, quote = text[0];
    if (strncmp(text, "#class:", strlen("#class:")) == 0) /* declares a bean in Camel */
        return PROPERTY_PLAIN;
    if (quote != '"' && quote != '\'') {
        for (char *at = text; *at; at++) {
            if (*at == '#' && (at == text || strchr(blanks, at[-1]))) {
                *at = '\0';
                cut_blanks(text);
                return PROPERTY_COMMENTED;
            }
        }
        return PROPERTY_PLAIN;
    }
    char *end = text + 1;
    while (*end && *end != quote)
        end += *end == '\\' && end[1] ? 2 : 1;
    const char *rest = *end ? end + 1 + strspn(end + 1, blanks) : end;
    if (!*end || (*rest && *rest != '#'))
        return PROPERTY_UNCLOSED;
    *end = '\0';
    *value = text + 1;
    return PROPERTY_QUOTED;
}

static bool is_separator(const char *line)
{
    bool has_dashes = strncmp(line, "#---", 4) == 0 || strncmp(line, "!---", 4) == 0;
    return has_dashes && strchr("\r\n", line[4 + strspn(line + 4, " \t")]);
}

int properties_next(struct properties *p, struct property *ret)
{
    while (p->next) {
        int number = p->line;
        p->document += is_separator(p->next);
        char *line = next_logical_line(p);
        if (!line[0] || line[0] == '#' || line[0] == '!')
            continue;
        char *end = end_of_name(line), *value = end + strspn(end, blanks);
        bool separated = *value == '=' || *value == ':';
        if (separated)
            value += 1 + strspn(value + 1, blanks);
        *ret = (struct property){ line, value, number, PROPERTY_PLAIN };
        bool has_value = separated || *value;
        *end = '\0';
        if (!has_value) {
            ret->form = PROPERTY_NO_VALUE;
            return 1;
        }
        cut_blanks(value);
        value = cut_hard_blanks(value);
        ret->form = remove_quotes_or_comment(&value);
        ret->value = value;
        return unescape(line) < 0 || unescape(value) < 0 ? -1 : 1;
    }
    return 0;
}
