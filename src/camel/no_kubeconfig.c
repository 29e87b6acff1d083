/* Stands in for flatten.c without libyaml: with LEASEHOLD_KUBECONFIG=OFF, and in the static library of the test double. */
#include "camel/flatten.h"

int flatten_yaml(struct entries *all, const char *file, const char *)
{
    return entries_fail(all, "%.200s is YAML, but this library was built without libyaml: write the settings as properties", file);
}
