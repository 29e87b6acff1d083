/* Messages for the user. */
#include <stdarg.h>

#include "inject/internal.h"

/* Returns false if the list has the sentence already, or if `at` is beyond its limit. */
__attribute__((format(printf, 3, 0))) static bool insert(json_t *list, size_t at, const char *format, va_list arguments)
{
    char text[INJECT_MESSAGE_MAX];
    vsnprintf(text, sizeof text, format, arguments); /* NOLINT(clang-analyzer-valist.Uninitialized) */
    if (at >= INJECT_MESSAGES_MAX || tree_find(list, "", text))
        return false;

    int error = json_array_insert_new(list, at, json_string_nocheck(text)); /* the limit may have cut a character */
    if (json_array_size(list) > INJECT_MESSAGES_MAX)
        json_array_remove(list, INJECT_MESSAGES_MAX);
    return error == 0;
}

bool inject_report(json_t *list, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    insert(list, json_array_size(list), format, arguments);
    va_end(arguments);
    return false;
}

void inject_warn(struct inject *j, enum inject_rank rank, const char *format, ...)
{
    size_t at = 0;
    for (enum inject_rank earlier = 0; earlier <= rank; earlier++)
        at += j->ranked[earlier];

    va_list arguments;
    va_start(arguments, format);
    if (insert(j->warnings, at, format, arguments))
        j->ranked[rank]++;
    va_end(arguments);
}

const char *inject_one_pod_advice(const struct inject *j)
{
    /* --live can choose a second step without the option, to keep the standbys of the running workload. */
    bool is_assumed = j->request->step == INJECT_SECOND && !j->request->final_replicas;
    return j->request->replicas && !is_assumed ? "keep one replica and omit --replicas" : "keep one replica";
}
