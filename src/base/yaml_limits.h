/* The limits that the readers of YAML share: kube/yaml.c, camel/flatten.c and inject/stream_read.c. libyaml's time grows with the square of
 * each of these numbers, so a reader checks them before libyaml has read much further.
 *
 * Not here: limits of size, which depend on what is read. The functions are inline, because base is also built without libyaml. */
#ifndef LEASEHOLD_BASE_YAML_LIMITS_H
#define LEASEHOLD_BASE_YAML_LIMITS_H

#include <string.h>
#include <yaml.h>

enum {
    YAML_DEPTH_MAX = 100,    /* levels of lists and mappings; a kubeconfig has a lower limit */
    YAML_ANCHORS_MAX = 1000, /* &name; only yaml_parser_load() needs this limit */
    YAML_TAGS_MAX = 10,      /* lines of %TAG */
};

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

/* ---- a first pass, before yaml_parser_load() ---- */

/* What the pass has read so far. */
struct yaml_counts {
    size_t depth, values, aliases, anchors, documents;
};

struct yaml_excess {
    const char *what; /* NULL: none */
    size_t line;
};

/* Returns the words for the limit that is exceeded, or NULL. */
typedef const char *yaml_limits_fn(const struct yaml_counts *counts);

static inline void yaml_limits_count(struct yaml_counts *counts, const yaml_event_t *event)
{
    bool is_scalar = event->type == YAML_SCALAR_EVENT;
    bool begins_list = event->type == YAML_SEQUENCE_START_EVENT;
    bool begins_mapping = event->type == YAML_MAPPING_START_EVENT;

    counts->depth += begins_list || begins_mapping;
    counts->depth -= event->type == YAML_SEQUENCE_END_EVENT || event->type == YAML_MAPPING_END_EVENT;
    counts->values += is_scalar || begins_list || begins_mapping;
    counts->aliases += event->type == YAML_ALIAS_EVENT;
    counts->documents += event->type == YAML_DOCUMENT_START_EVENT;

    counts->anchors += is_scalar && event->data.scalar.anchor;
    counts->anchors += begins_list && event->data.sequence_start.anchor;
    counts->anchors += begins_mapping && event->data.mapping_start.anchor;
}

/* Reads up to the first excess, an event of the type `last`, or the end of the text. Returns false after an error of the parser. */
static inline bool yaml_limits_check(yaml_parser_t *parser, yaml_limits_fn *excess_of, yaml_event_type_t last, struct yaml_excess *ret)
{
    struct yaml_counts counts = {};
    yaml_event_t event;
    while (yaml_parser_parse(parser, &event)) {
        yaml_limits_count(&counts, &event);
        *ret = (struct yaml_excess){ .what = excess_of(&counts), .line = event.start_mark.line + 1 };
        bool is_last = event.type == last || event.type == YAML_STREAM_END_EVENT;
        yaml_event_delete(&event);

        if (ret->what || is_last)
            return true;
    }
    return false;
}

#endif
