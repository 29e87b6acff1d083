/* Messages for the user. */
#include <stdarg.h>

#include "inject/internal.h"

bool inject_report(json_t *list, const char *format, ...)
{
    char text[INJECT_MESSAGE_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments); /* NOLINT(clang-analyzer-valist.Uninitialized) */
    va_end(arguments);

    if (json_array_size(list) < INJECT_MESSAGES_MAX && !tree_find(list, "", text))
        json_array_append_new(list, json_string_nocheck(text)); /* the limit may have cut a character */
    return false;
}

const char *inject_one_pod_advice(const struct inject *j)
{
    return j->request->replicas && !j->request->assumes_replicas ? "keep one replica and omit --replicas" : "keep one replica";
}
