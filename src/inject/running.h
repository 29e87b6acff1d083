/* What the objects of a cluster show about a workload. Each `workload` is a Deployment or StatefulSet. */
#ifndef LEASEHOLD_INJECT_RUNNING_H
#define LEASEHOLD_INJECT_RUNNING_H

#include <jansson.h>

/* Returns the object of this kind and name, or NULL. */
json_t *running_find(json_t *objects, const char *kind, const char *name);
/* Returns spec.replicas, or the server's default. This also works for a manifest. */
int running_replicas(json_t *workload);
bool running_has_ended(json_t *pod);
/* True if `object` is a Pod of the workload. Here the workload can be of any kind. */
bool running_owns(json_t *workload, json_t *object);
/* Likewise, but only if the Pod has not ended. */
bool running_is_pod_of(json_t *workload, json_t *object);
/* False if the Pod's status shows that its wrapped container does not run, or if the Pod is being deleted. */
bool running_may_work(json_t *pod);
/* True if `object` is a Pod that matches the workload's selector, and has not ended. */
bool running_selects(json_t *workload, json_t *object);

/* These take a workload or a Pod. */
/* Returns NULL if `object` is not wrapped. */
json_t *running_wrapped_container(json_t *object);
/* Returns a new array of the words between `leasehold run` and "--". It is empty if `object` is not wrapped. */
json_t *running_arguments(json_t *object);
/* Returns the last value of the option in such words, or NULL. */
const char *running_option(json_t *arguments, const char *option);
bool running_is_wrapped(json_t *object);
bool running_has_plain_container(json_t *object, const char *name);
bool running_has_releaser(json_t *object);
bool running_has_key_file(json_t *object);
/* Returns the item with this name in the env of the wrapped container, or NULL. */
json_t *running_variable(json_t *object, const char *name);

/* True if the workload has a label or an annotation with this key. */
bool running_has_mark(json_t *workload, const char *key);
bool running_is_of_argo(json_t *workload);

/* Only a workload that comes from the server can show this. `is_wrapped` describes its template. */
bool running_may_have_unwrapped_pods(json_t *workload, bool is_wrapped);

#endif
