/* Turns the facts and the results of src/inject into findings. Pure functions. Not here: the rules of `inject` itself. */
#ifndef LEASEHOLD_CLI_PREFLIGHT_JUDGE_H
#define LEASEHOLD_CLI_PREFLIGHT_JUDGE_H

#include "cli/doctor/report.h"
#include "cli/inject/step.h"
#include "cli/preflight/facts.h"

/* Returns the page of the manual if Helm, Flux or Argo CD applies the workload, or else NULL. */
const char *judge_page_of_tool(const struct facts *f, const struct inject *j);

/* True if the Pods of `j` use the service account that the conversion adds. */
bool judge_has_new_account(const struct inject *j);

/* Reports the refusals of a step with this grade, and its warnings. Leaves out what the report has already. */
void judge_step(struct doctor_report *r, const char *what, const struct inject *j, enum doctor_grade grade);

/* Fails if the step is unsafe, or undoes another conversion. Warns if it is unproven, or if the workload is missing. */
void judge_safety(struct doctor_report *r, const struct step_facts *f, const struct step *s);

/* Judges what `inject` cannot see: accounts, running Pods, the program's options, and the server. `j` is the next step. */
void judge_setup(struct doctor_report *r, const struct facts *f, const struct inject *j);

#endif
