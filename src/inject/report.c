/* Messages for the user. */
#include <stdarg.h>

#include "inject/internal.h"

static void add(json_t *list, const char *format, va_list arguments) __attribute__((format(printf, 2, 0)));
static void add(json_t *list, const char *format, va_list arguments)
{
    char text[INJECT_MESSAGE_MAX];
    vsnprintf(text, sizeof text, format, arguments); /* NOLINT(clang-analyzer-valist.Uninitialized) */
    if (!tree_find(list, "", text))
        json_array_append_new(list, json_string_nocheck(text)); /* the limit may have cut a character */
}

bool inject_refuse(struct inject *j, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    add(j->refusals, format, arguments);
    va_end(arguments);
    return false;
}

void inject_warn(struct inject *j, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    add(j->warnings, format, arguments);
    va_end(arguments);
}

void inject_next(struct inject *j, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    add(j->steps, format, arguments);
    va_end(arguments);
}

void inject_suggest(struct inject *j, const char *option, json_t *value)
{
    json_object_set_new(j->changes, option, value);
}
