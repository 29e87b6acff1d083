/* Stands in for stream_read.c and stream_write.c in a build without libyaml. */
#include "inject/stream.h"

json_t *stream_read(const char *, size_t, char message[MESSAGE_MAX])
{
    snprintf(message, MESSAGE_MAX, "this build cannot read YAML: build with LEASEHOLD_KUBECONFIG=ON");
    return NULL;
}

char *stream_write(json_t *)
{
    return NULL;
}
