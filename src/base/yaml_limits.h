/* The limits that the readers of YAML share: kube/yaml.c, camel/flatten.c and inject/stream_read.c. libyaml's time grows with the square of
 * each of these numbers, so a reader checks them before libyaml has read much further.
 *
 * Not here: limits of size, which depend on what is read. The functions are inline, because base is also built without libyaml. */
#ifndef LEASEHOLD_BASE_YAML_LIMITS_H
#define LEASEHOLD_BASE_YAML_LIMITS_H

#include <stdbool.h>
#include <string.h>
#include <yaml.h>

enum {
    YAML_DEPTH_MAX = 100,    /* levels of lists and mappings; a kubeconfig has a lower limit */
    YAML_ANCHORS_MAX = 1000, /* &name; only yaml_parser_load() needs this limit */
    YAML_TAGS_MAX = 10,      /* lines of %TAG */
};

static inline bool yaml_limits_has_anchor(const yaml_event_t *event)
{
    switch (event->type) {
    case YAML_SCALAR_EVENT:
        return event->data.scalar.anchor != NULL;
    case YAML_SEQUENCE_START_EVENT:
        return event->data.sequence_start.anchor != NULL;
    case YAML_MAPPING_START_EVENT:
        return event->data.mapping_start.anchor != NULL;
    default:
        return false;
    }
}

static inline bool yaml_limits_has_many_tags(const char *text, size_t size)
{
    static const char tag[] = "%TAG";
    const char *end = text + size;
    size_t count = 0;
    for (const char *at = text; count <= YAML_TAGS_MAX && (at = memmem(at, (size_t)(end - at), tag, strlen(tag))); at++) {
        unsigned char before = at == text ? '\n' : (unsigned char)at[-1];
        count += before == '\n' || before == '\r' || before >= 0x80; /* U+0085 and U+2028 end lines, too */
    }
    return count > YAML_TAGS_MAX;
}

#endif
