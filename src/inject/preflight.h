/* `leasehold preflight`: the objects that check a conversion while the application still runs (docs/reference/inject.md). */
#ifndef LEASEHOLD_INJECT_PREFLIGHT_H
#define LEASEHOLD_INJECT_PREFLIGHT_H

#include "inject/inject.h"

#define PREFLIGHT_LABEL "leasehold.dev/preflight" /* of all these objects */
/* Of the Pod: names the container that runs the check. */
#define PREFLIGHT_CONTAINER_ANNOTATION "kubectl.kubernetes.io/default-container"
/* Of the Pod: the thousandths of a CPU that the application's Pods request beyond it, for the containers that it lacks. */
#define PREFLIGHT_CPU_ANNOTATION "leasehold.dev/omitted-cpu"
/* The name by which the Pod calls `doctor`. Under this name, `doctor` allows for the differences from the application's Pods. */
#define PREFLIGHT_COMMAND "__preflight"
/* The mount paths, separated by colons, at which the application has files and the Pod has none. */
#define PREFLIGHT_FOLDERS_VARIABLE "_LEASEHOLD_MISSING_FOLDERS"

/* Replaces the documents, which are converted already, by these objects. */
void preflight_replace_documents(struct inject *j);

/* Returns the thousandths of a CPU that a Pod of the application will request. `pod` is the check's Pod, as the server has created it. */
json_int_t preflight_cpu_request(json_t *pod);

#endif
