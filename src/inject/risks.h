/* The risks of standbys: dangers that the input shows, although only its user knows whether they are real (docs/reference/inject.md#risks).
 *
 * Here and in risks.c: --accept, and whether a risk is a refusal or a warning. Not here: finding them (pod_risks.c, services.c, rights.c).
 */
#ifndef LEASEHOLD_INJECT_RISKS_H
#define LEASEHOLD_INJECT_RISKS_H

#include "inject/inject.h"

/* Sets the fields for risks in struct inject, and writes the annotation that remembers --accept. Call it once `objects` is complete. */
void risks_prepare(struct inject *j);

/* Refuses, warns, or is silent. The text has the form "HARM: REMEDY; if CONDITION". `has_begun` means that the workload had the same
 * risk before this update. Returns true if the user gets the message, or has accepted the risk. */
bool risks_report(struct inject *j, enum inject_risk risk, bool has_begun, const char *format, ...) __attribute__((format(printf, 4, 5)));

/* If a risk is refused, adds a refusal for an annotation that was meant to accept it, but is misspelled. Call it last. */
void risks_explain_refusals(struct inject *j);

/* pod_risks.c. Call it once `services` and `options` are complete, and before the Pod is wrapped. */
void risks_check_pod(struct inject *j);

#endif
