/* Counts violations, and keeps a message about the first one. */
#include <stdarg.h>
#include <stdio.h>

#include "sim/check.h"

static const char *const names[CHECK_NAMES] = {
    [CHECK_EXCLUSIVE] = "exclusive", [CHECK_REPLACE] = "replace",   [CHECK_RENEWAL] = "renewal",   [CHECK_TOKEN] = "token",
    [CHECK_LEADING] = "leading",     [CHECK_NEEDLESS] = "needless", [CHECK_LIVENESS] = "liveness", [CHECK_BUDGET] = "budget",
    [CHECK_LISTENER] = "listener",   [CHECK_KEYS] = "keys",         [CHECK_FENCED] = "fenced",     [CHECK_STAMP] = "stamp",
    [CHECK_HEIRS] = "heirs",         [CHECK_GAP] = "gap",           [CHECK_EVIDENCE] = "evidence",
};

const char *check_name(enum check_name name)
{
    return names[name];
}

void check_excuse(struct judge *j, enum check_name name, enum limit limit)
{
    j->counts.excused[limit]++;
    j->counts.overlaps[limit] += name == CHECK_EXCLUSIVE;
}

__attribute__((format(printf, 4, 0))) static void fail(struct judge *j, enum check_name name, int charged, const char *format,
                                                       va_list arguments)
{
    if (charged != SIM_NOBODY && j->ledger[charged].foreign) {
        check_excuse(j, name, LIMIT_OTHER_ELECTOR);
        return;
    }
    j->counts.violations[name]++;
    if (j->failed)
        return;
    j->failed = true;
    j->first = name;
    int used = snprintf(j->message, sizeof j->message, "at %.6f s, %s: ", (double)j->now / 1e9, names[name]);
    vsnprintf(j->message + used, sizeof j->message - (size_t)used, format, arguments);
}

void check_fail(struct judge *j, enum check_name name, int charged, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    fail(j, name, charged, format, arguments);
    va_end(arguments);
}

void check_fail_timed(struct judge *j, enum check_name name, int charged, const char *format, ...)
{
    va_list arguments;
    if (j->ledger[charged].adrift) {
        check_excuse(j, name, LIMIT_WRONG_CLOCK);
        return;
    }
    va_start(arguments, format);
    fail(j, name, charged, format, arguments);
    va_end(arguments);
}
