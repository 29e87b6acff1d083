/* Turns YAML into entries, as Spring Boot and Quarkus do: the keys of all levels are joined by dots. */
#ifndef LEASEHOLD_CAMEL_FLATTEN_H
#define LEASEHOLD_CAMEL_FLATTEN_H

#include "camel/entries.h"

/* Aliases can make a document endless, so there are limits for the entries. base/yaml_limits.h has those for the text. */
enum { FLATTEN_DEPTH_MAX = 32, FLATTEN_KEY_MAX = 1024, FLATTEN_BYTES_MAX = 4 << 20 };

/* Adds the entries of all documents in `text`. Returns 0, or an error that all->error explains. */
int flatten_yaml(struct entries *all, const char *file, const char *text);

#endif
