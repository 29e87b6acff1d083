#include "cli/doctor/report.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/time_text.h"
#include "cli/options/command.h"
#include "cli/output/document.h"
#include "cli/output/log.h"
#include "cli/output/text.h"
#include "io/now.h"

void doctor_find(struct doctor_report *r, enum doctor_grade grade, const char *what, const char *format, ...)
{
    if (r->count == DOCTOR_FINDINGS_MAX)
        return;
    struct doctor_finding *f = &r->list[r->count++];
    va_list arguments;
    *f = (struct doctor_finding){ .grade = grade };
    snprintf(f->what, sizeof f->what, "%s", what);
    va_start(arguments, format);
    vsnprintf(f->finding, sizeof f->finding, format, arguments);
    va_end(arguments);
}

void doctor_advise(struct doctor_report *r, const char *format, ...)
{
    va_list arguments;
    if (r->count == 0)
        return;
    va_start(arguments, format);
    vsnprintf(r->list[r->count - 1].advice, sizeof r->list[0].advice, format, arguments);
    va_end(arguments);
}

const char *doctor_grade_name(enum doctor_grade grade)
{
    static const char *const names[] = { [DOCTOR_OK] = "ok", [DOCTOR_WARN] = "warn", [DOCTOR_FAIL] = "fail" };
    return names[grade];
}

bool doctor_failed(const struct doctor_report *r)
{
    for (size_t i = 0; i < r->count; i++)
        if (r->list[i].grade == DOCTOR_FAIL)
            return true;
    return false;
}

/* ---- printing ---- */

void doctor_print_finding(const struct doctor_finding *f)
{
    static const enum text_color colors[] = { [DOCTOR_OK] = TEXT_GREEN, [DOCTOR_WARN] = TEXT_YELLOW, [DOCTOR_FAIL] = TEXT_RED };
    printf("%s%-4s%s  %s: ", text_color(stdout, colors[f->grade]), doctor_grade_name(f->grade), text_color(stdout, TEXT_NO_COLOR), f->what);
    text_put(stdout, f->finding);
    if (f->advice[0])
        fputs("; ", stdout);
    text_put(stdout, f->advice);
    putchar('\n');
}

/* Converts a message of the server to JSON. It may end within a character, since it was truncated. */
static json_t *message_json(const char *text)
{
    size_t size = strlen(text);
    json_t *json = json_stringn(text, size);
    for (int cut = 1; !json && cut < 4 && (size_t)cut < size; cut++)
        json = json_stringn(text, size - (size_t)cut);
    return json ? json : json_string("(no text)");
}

static int print_json(const struct doctor_finding *f, const char *group)
{
    char time[TIME_TEXT_MICRO_SIZE];
    const char *what = strcmp(f->what, "permissions") == 0 ? "rights" : f->what; /* its name in JSON, by which scripts select it */
    time_text_format(now_wall_us(), time);
    return document_print_json(json_pack("{s:s, s:s?, s:s, s:s, s:o, s:o, s:s}", "event", "check", "group", group, "what", what, "result",
                                         doctor_grade_name(f->grade), "finding", message_json(f->finding), "advice",
                                         f->advice[0] ? message_json(f->advice) : json_null(), "time", time));
}

int doctor_print_report(const struct doctor_report *r, bool json, const char *group)
{
    for (size_t i = 0; i < r->count; i++) {
        if (!json) {
            doctor_print_finding(&r->list[i]);
        } else if (print_json(&r->list[i], group) < 0) {
            cli_log("doctor", "out of memory");
            return EXIT_FAILED;
        }
    }
    return doctor_failed(r) ? EXIT_FAILED : EXIT_OK;
}
