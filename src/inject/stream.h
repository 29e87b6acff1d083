/* Converts between text and a list of documents (tree.h). Aliases and merge keys are resolved as kubectl does, and comments are lost.
 *
 * Not here: src/kube/yaml.h, which reads one document and interprets its scalars. */
#ifndef LEASEHOLD_INJECT_STREAM_H
#define LEASEHOLD_INJECT_STREAM_H

#include <jansson.h>

#include "base/message.h"

/* Each alias counts as a copy of its value. base/yaml_limits.h has more limits. */
enum { STREAM_BYTES_MAX = 32 << 20, STREAM_VALUES_MAX = 1000000, STREAM_ALIASES_MAX = 10000 };

/* Reads YAML or JSON. Returns the documents that are not empty, or NULL and a message. */
json_t *stream_read(const char *text, size_t size, char message[MESSAGE_MAX]);
/* Returns YAML, which the caller frees. NULL: out of memory. */
char *stream_write(json_t *documents);

#endif
