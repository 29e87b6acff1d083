/* The findings of `doctor` and `preflight --live`, and how they are printed. */
#ifndef LEASEHOLD_CLI_DOCTOR_REPORT_H
#define LEASEHOLD_CLI_DOCTOR_REPORT_H

#include <stddef.h>

#define DOCTOR_LABEL_ADVICE "without the label, a Service reaches no Pod: see docs/troubleshooting.md#a-webhook-rejects-the-label"

enum {
    DOCTOR_WHAT_MAX = 32,                               /* bytes of the name of a check with its NUL */
    DOCTOR_TEXT_MAX = 900,                              /* bytes of a finding or an advice with its NUL; longer ones are truncated */
    DOCTOR_GROUPS_MAX = 64,                             /* as many as --one-of takes; a finding names further slots */
    DOCTOR_FINDINGS_MAX = 320 + 16 * DOCTOR_GROUPS_MAX, /* more than all checks together can find */
};

enum doctor_grade { DOCTOR_OK = 0, DOCTOR_WARN, DOCTOR_FAIL };

struct doctor_finding {
    enum doctor_grade grade;
    char what[DOCTOR_WHAT_MAX]; /* the name of the check: one word */
    char finding[DOCTOR_TEXT_MAX];
    char advice[DOCTOR_TEXT_MAX]; /* "": no advice */
};

struct doctor_report {
    struct doctor_finding list[DOCTOR_FINDINGS_MAX];
    size_t count;
};

void doctor_find(struct doctor_report *r, enum doctor_grade grade, const char *what, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Adds advice to the last finding. */
void doctor_advise(struct doctor_report *r, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns "ok", "warn" or "fail". The string is static. */
const char *doctor_grade_name(enum doctor_grade grade);
/* True if there is a finding with DOCTOR_FAIL. */
bool doctor_failed(const struct doctor_report *r);

/* Prints one line on stdout: "GRADE  WHAT: FINDING; ADVICE". */
void doctor_print_finding(const struct doctor_finding *f);
/* Prints all findings, as text or as lines of JSON that name `group`, which may be NULL. Returns the exit code. */
int doctor_print_report(const struct doctor_report *r, bool json, const char *group);

#endif
