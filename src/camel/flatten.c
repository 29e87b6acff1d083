#include "camel/flatten.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "base/yaml_limits.h"

struct walk {
    struct entries *all;
    const char *file;
    yaml_document_t document;
    char key[FLATTEN_KEY_MAX + 1]; /* of the present node */
    size_t bytes;                  /* of the keys and values so far */
};

/* A mapping that merges others by <<. Its own keys hide theirs. */
struct merger {
    const yaml_node_t *mapping;
    const struct merger *outer;
};

static const yaml_node_t *node_at(struct walk *w, int index)
{
    return yaml_document_get_node(&w->document, index);
}

/* Returns "" for null, and "?" for a list or mapping. */
static const char *text_of(const yaml_node_t *node)
{
    if (node->type != YAML_SCALAR_NODE)
        return "?";
    const char *text = (const char *)node->data.scalar.value;
    bool is_null = strcmp(text, "~") == 0 || strcasecmp(text, "null") == 0;
    return is_null && node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE ? "" : text;
}

static int fail(struct walk *w, const yaml_node_t *node, const char *why)
{
    return entries_fail(w->all, "%.200s:%zu: %s", w->file, node->start_mark.line + 1, why);
}

static int add(struct walk *w, const yaml_node_t *node, const char *value)
{
    w->bytes += strlen(value);
    return entries_add(w->all, w->file, &(struct property){ w->key, value, (int)node->start_mark.line + 1, PROPERTY_YAML });
}

static int add_list(struct walk *w, const yaml_node_t *list)
{
    char *lines = NULL;
    size_t size = 0, written = 0;
    FILE *stream = open_memstream(&lines, &size);
    if (!stream)
        return LEASEHOLD_ERR_MEMORY;
    const yaml_node_item_t *first = list->data.sequence.items.start;
    for (const yaml_node_item_t *item = first; item < list->data.sequence.items.top && written <= FLATTEN_BYTES_MAX; item++)
        written += (size_t)fprintf(stream, "%s%s", item == first ? "" : "\n", text_of(node_at(w, *item)));
    int error = fclose(stream) == 0 && lines ? add(w, list, lines) : LEASEHOLD_ERR_MEMORY;
    free(lines);
    return error;
}

static bool is_hidden(struct walk *w, const struct merger *m, const char *key)
{
    for (; m; m = m->outer)
        for (const yaml_node_pair_t *pair = m->mapping->data.mapping.pairs.start; pair < m->mapping->data.mapping.pairs.top; pair++)
            if (strcmp(text_of(node_at(w, pair->key)), key) == 0)
                return true;
    return false;
}

static int visit(struct walk *w, const yaml_node_t *node, const struct merger *merger, int depth);

static int visit_child(struct walk *w, const char *name, const yaml_node_t *value, int depth)
{
    size_t size = strlen(w->key);
    bool needs_dot = size > 0 && name[0] && name[0] != '[';
    if (size + needs_dot + strlen(name) > FLATTEN_KEY_MAX)
        return fail(w, value, "the key is too long");
    if (needs_dot)
        w->key[size] = '.';
    memcpy(w->key + size + needs_dot, name, strlen(name) + 1);
    int error = visit(w, value, NULL, depth);
    w->key[size] = '\0';
    return error;
}

static int visit_mapping(struct walk *w, const yaml_node_t *mapping, const struct merger *merger, int depth)
{
    int error = 0;
    for (const yaml_node_pair_t *pair = mapping->data.mapping.pairs.start; error == 0 && pair < mapping->data.mapping.pairs.top; pair++) {
        const char *name = text_of(node_at(w, pair->key));
        if (strcmp(name, "<<") == 0)
            error = visit(w, node_at(w, pair->value), &(struct merger){ mapping, merger }, depth);
        else if (!is_hidden(w, merger, name))
            error = visit_child(w, name, node_at(w, pair->value), depth);
    }
    return error;
}

/* `merger` is NULL unless the node is the value of a <<. */
static int visit(struct walk *w, const yaml_node_t *node, const struct merger *merger, int depth)
{
    w->bytes += strlen(w->key) + sizeof(struct entry);
    if (depth > FLATTEN_DEPTH_MAX || w->bytes > FLATTEN_BYTES_MAX)
        return fail(w, node, "the YAML is too deep or too large, or an alias refers to itself");
    if (node->type == YAML_MAPPING_NODE)
        return visit_mapping(w, node, merger, depth + 1);
    if (node->type == YAML_SCALAR_NODE)
        return add(w, node, text_of(node));
    if (!merger)
        return add_list(w, node);

    /* Of several merged mappings the first one counts, so it is added last. */
    int error = 0;
    for (const yaml_node_item_t *end = node->data.sequence.items.top; error == 0 && end > node->data.sequence.items.start; end--)
        error = visit(w, node_at(w, end[-1]), merger, depth + 1);
    return error;
}

/* Does not show the text of the line, which may be a secret. */
static int explain(struct walk *w, const yaml_parser_t *parser)
{
    if (!parser->problem)
        return LEASEHOLD_ERR_MEMORY;
    if (parser->error == YAML_READER_ERROR)
        return entries_fail(w->all, "%.200s is not valid YAML (%s at byte %zu): save it as UTF-8", w->file, parser->problem,
                            parser->problem_offset);

    const char *why = parser->problem;
    int character = parser->error == YAML_SCANNER_ERROR ? *parser->buffer.pointer : 0;
    if (character == '@')
        why = "use the file in which the build has replaced @NAME@";
    else if (character == '\t')
        why = "indent with blanks, not with tabs";
    return entries_fail(w->all, "%.200s:%zu: this is not valid YAML: %s", w->file, parser->problem_mark.line + 1, why);
}

/* Returns 1 after a document, 0 at the end of the text, or an error. */
static int read_document(struct walk *w, yaml_parser_t *parser)
{
    if (!yaml_parser_load(parser, &w->document))
        return explain(w, parser);
    const yaml_node_t *root = yaml_document_get_root_node(&w->document);
    int error = 0, more = root != NULL;
    w->all->document++;
    if (root && root->type == YAML_MAPPING_NODE)
        error = visit(w, root, NULL, 0);
    else if (root && text_of(root)[0])
        error = fail(w, root, "this YAML document has no lines of the form key: value");
    yaml_document_delete(&w->document);
    return error < 0 ? error : more;
}

static const char *excess_of(const struct yaml_counts *counts)
{
    static_assert(YAML_DEPTH_MAX == 100 && YAML_ANCHORS_MAX == 1000, "the sentences say so");
    if (counts->depth > YAML_DEPTH_MAX)
        return "is too deep: it may have 100 levels";
    if (counts->anchors > YAML_ANCHORS_MAX)
        return "has more than 1000 anchors: use fewer";
    return NULL;
}

/* Leaves errors of syntax to read_document(). */
static int check_limits(struct walk *w, yaml_parser_t *parser)
{
    struct yaml_excess excess;
    if (!yaml_limits_check(parser, excess_of, YAML_STREAM_END_EVENT, &excess))
        return parser->problem ? 0 : LEASEHOLD_ERR_MEMORY;
    return excess.what ? entries_fail(w->all, "%.200s:%zu: the YAML %s", w->file, excess.line, excess.what) : 0;
}

static int read_documents(struct walk *w, yaml_parser_t *parser)
{
    int result = 1;
    while (result == 1)
        result = read_document(w, parser);
    return result;
}

static int run_pass(struct walk *w, const char *text, int (*pass)(struct walk *w, yaml_parser_t *parser))
{
    yaml_parser_t parser;
    if (!yaml_parser_initialize(&parser))
        return LEASEHOLD_ERR_MEMORY;
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, strlen(text));
    int result = pass(w, &parser);
    yaml_parser_delete(&parser);
    return result;
}

int flatten_yaml(struct entries *all, const char *file, const char *text)
{
    if (yaml_limits_has_many_tags(text, strlen(text)))
        return entries_fail(all, "%.200s has more than %d lines of %%TAG: remove them", file, YAML_TAGS_MAX);

    struct walk w = { .all = all, .file = file };
    int error = run_pass(&w, text, check_limits);
    return error < 0 ? error : run_pass(&w, text, read_documents);
}
