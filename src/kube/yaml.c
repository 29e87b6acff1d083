#include "kube/yaml.h"

#include <string.h>

#include "base/base64.h"
#include "base/yaml_limits.h"
#include "kube/internal.h"
#include "leasehold/errors.h"

enum { YAML_MERGES_MAX = 100 };

/* Reports the line at which libyaml stopped, but not its text, which may be a secret. */
static int explain_error(const char *file, const yaml_parser_t *parser, char message[MESSAGE_MAX])
{
    /* After some failed allocations libyaml sets no error code. */
    if (parser->error == YAML_MEMORY_ERROR || parser->error == YAML_NO_ERROR)
        return kube_fail_memory(message);
    return kube_fail(message, LEASEHOLD_ERR_CONFIG, "%s: line %zu is not YAML (%s): write YAML or JSON", file,
                     parser->problem_mark.line + 1, parser->problem ? parser->problem : "unreadable");
}

static const char *excess_of_file(const struct yaml_counts *counts)
{
    if (counts->anchors > YAML_ANCHORS_MAX)
        return "more than 1000 anchors";
    if (counts->aliases > KUBE_YAML_ALIASES_MAX)
        return "more than 1000 aliases";
    if (counts->depth > KUBE_YAML_DEPTH_MAX)
        return "more than 32 levels";
    if (counts->values > KUBE_YAML_FILE_NODES_MAX)
        return "more than 1000000 values";
    return NULL;
}

static const char *excess_of_request(const struct yaml_counts *counts)
{
    const char *excess = excess_of_file(counts);
    if (excess)
        return excess;
    if (counts->values > KUBE_YAML_NODES_MAX)
        return "more than 50000 values";
    if (counts->documents > 1)
        return "more than one YAML document";
    return NULL;
}

static_assert(YAML_ANCHORS_MAX == 1000 && KUBE_YAML_ALIASES_MAX == 1000 && KUBE_YAML_NODES_MAX == 50000 &&
                  KUBE_YAML_FILE_NODES_MAX == 1000000 && KUBE_YAML_DEPTH_MAX == 32,
              "the sentences above say so");

/* Returns 0, or an error and its message. For text from a request (`alone`) UTF-8 is required, because yaml_limits_has_many_tags() finds no
 * %TAG line in UTF-16. */
static int open_parser(yaml_parser_t *parser, const char *text, size_t size, bool alone, char message[MESSAGE_MAX])
{
    if (!yaml_parser_initialize(parser))
        return kube_fail_memory(message);
    if (alone)
        yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(parser, (const unsigned char *)text, size);
    return 0;
}

static int check_limits(const char *file, const char *text, size_t size, bool alone, char message[MESSAGE_MAX])
{
    if (yaml_limits_has_many_tags(text, size))
        return kube_fail(message, LEASEHOLD_ERR_CONFIG, "%s has more than %d lines of %%TAG, which is over the limit", file, YAML_TAGS_MAX);

    yaml_parser_t parser;
    int error = open_parser(&parser, text, size, alone, message);
    if (error != 0)
        return error;

    struct yaml_excess excess;
    bool is_read = alone ? yaml_limits_check(&parser, excess_of_request, YAML_STREAM_END_EVENT, &excess)
                         : yaml_limits_check(&parser, excess_of_file, YAML_DOCUMENT_END_EVENT, &excess);
    if (!is_read)
        error = explain_error(file, &parser, message);
    else if (excess.what)
        error = kube_fail(message, LEASEHOLD_ERR_CONFIG, "%s has %s by line %zu, which is over the limit", file, excess.what, excess.line);
    yaml_parser_delete(&parser);
    return error;
}

/* Replaces base64 by its bytes, which need less room. PyYAML writes values of type `bytes` as !!binary. */
static int decode_binary(const char *file, yaml_node_t *node, char message[MESSAGE_MAX])
{
    struct kube_bytes bytes;
    int error = base64_decode((const char *)node->data.scalar.value, node->data.scalar.length, &bytes.data, &bytes.size);
    if (error == LEASEHOLD_ERR_MEMORY)
        return kube_fail_memory(message);
    if (error != 0)
        return kube_fail(message, LEASEHOLD_ERR_CONFIG, "%s: the value in line %zu is marked as !!binary, but is not base64", file,
                         node->start_mark.line + 1);
    memcpy(node->data.scalar.value, bytes.data, bytes.size);
    node->data.scalar.value[bytes.size] = '\0';
    node->data.scalar.length = bytes.size;
    node->data.scalar.style = YAML_DOUBLE_QUOTED_SCALAR_STYLE; /* so that it is always text, even if it reads "null" or "true" */
    kube_bytes_free(&bytes);
    return 0;
}

static int decode_binaries(const char *file, yaml_document_t *document, char message[MESSAGE_MAX])
{
    int error = 0;
    for (yaml_node_t *node = document->nodes.start; node < document->nodes.top && error == 0; node++)
        if (node->type == YAML_SCALAR_NODE && node->tag && strcmp((const char *)node->tag, "tag:yaml.org,2002:binary") == 0)
            error = decode_binary(file, node, message);
    return error;
}

int kube_yaml_load(const char *file, const char *text, size_t size, bool alone, yaml_document_t *ret_document, char message[MESSAGE_MAX])
{
    int error = check_limits(file, text, size, alone, message);
    if (error != 0)
        return error;
    yaml_parser_t parser;
    error = open_parser(&parser, text, size, alone, message);
    if (error != 0)
        return error;
    if (!yaml_parser_load(&parser, ret_document))
        error = explain_error(file, &parser, message);
    yaml_parser_delete(&parser);
    if (error != 0)
        return error;
    error = decode_binaries(file, ret_document, message);
    if (error != 0)
        yaml_document_delete(ret_document);
    return error;
}

void kube_yaml_fail_memory(struct kube_yaml *yaml)
{
    if (yaml->error == 0)
        yaml->error = kube_fail_memory(yaml->message);
}

char *kube_yaml_copy(struct kube_yaml *yaml, const char *text)
{
    if (yaml->error != 0 || !text)
        return NULL;

    char *copy = strdup(text);
    if (!copy)
        kube_yaml_fail_memory(yaml);
    return copy;
}

static bool is_word(const yaml_node_t *node, const char *text)
{
    if (!node || node->type != YAML_SCALAR_NODE)
        return false;
    return node->data.scalar.length == strlen(text) && memcmp(node->data.scalar.value, text, node->data.scalar.length) == 0;
}

bool kube_yaml_is_null(const yaml_node_t *node)
{
    if (node->type != YAML_SCALAR_NODE || node->data.scalar.style != YAML_PLAIN_SCALAR_STYLE)
        return false;
    return is_word(node, "") || is_word(node, "~") || is_word(node, "null") || is_word(node, "Null") || is_word(node, "NULL");
}

/* A search for one key, which also searches mappings merged by <<. Because of aliases a mapping may merge itself, so the number of mappings
 * is limited. */
struct search {
    struct kube_yaml *yaml;
    const char *where, *key;
    unsigned mappings;
};

static yaml_node_t *search_mapping(struct search *s, yaml_node_t *mapping);

/* Searches the value of a <<. It is a mapping, or a list of mappings; in a list the first one that has the key counts. */
static yaml_node_t *search_merged(struct search *s, yaml_node_t *node)
{
    struct kube_yaml *yaml = s->yaml;
    yaml_node_t *found = NULL;
    if (!node || node->type != YAML_SEQUENCE_NODE)
        return search_mapping(s, node);
    for (yaml_node_item_t *item = node->data.sequence.items.start; item < node->data.sequence.items.top && !found; item++)
        if (yaml->error == 0)
            found = search_mapping(s, yaml_document_get_node(yaml->document, *item));
    return found;
}

/* Searches one mapping. The last match counts, whether it is the key itself or a << that contains it. YAML has another rule, but kubectl
 * reads mappings like this. */
static yaml_node_t *search_mapping(struct search *s, yaml_node_t *mapping)
{
    struct kube_yaml *yaml = s->yaml;
    yaml_node_t *found = NULL;
    if (!mapping || mapping->type != YAML_MAPPING_NODE || ++s->mappings > YAML_MERGES_MAX) {
        yaml->error =
            kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG, "%s: %s has a << that is not a mapping, or merges more than %d of them",
                      yaml->file, s->where, YAML_MERGES_MAX);
        return NULL;
    }
    for (yaml_node_pair_t *pair = mapping->data.mapping.pairs.start; pair < mapping->data.mapping.pairs.top && yaml->error == 0; pair++) {
        yaml_node_t *name = yaml_document_get_node(yaml->document, pair->key), *value = yaml_document_get_node(yaml->document, pair->value);
        if (is_word(name, "<<") && name->data.scalar.style == YAML_PLAIN_SCALAR_STYLE) {
            yaml_node_t *merged = search_merged(s, value);
            found = merged ? merged : found;
        } else if (is_word(name, s->key)) {
            found = value;
        }
    }
    return yaml->error == 0 ? found : NULL;
}

yaml_node_t *kube_yaml_get(struct kube_yaml *yaml, yaml_node_t *mapping, const char *where, const char *key)
{
    struct search s = { .yaml = yaml, .where = where, .key = key };
    if (yaml->error != 0 || !mapping || mapping->type != YAML_MAPPING_NODE)
        return NULL;
    yaml_node_t *found = search_mapping(&s, mapping);
    return found && !kube_yaml_is_null(found) ? found : NULL;
}

const char *kube_yaml_text(struct kube_yaml *yaml, yaml_node_t *mapping, const char *where, const char *key)
{
    yaml_node_t *node = kube_yaml_get(yaml, mapping, where, key);
    if (!node)
        return NULL;
    if (node->type != YAML_SCALAR_NODE || memchr(node->data.scalar.value, '\0', node->data.scalar.length)) {
        yaml->error = kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG, "%s: %s of %s must be text", yaml->file, key, where);
        return NULL;
    }
    return node->data.scalar.length > 0 ? (const char *)node->data.scalar.value : NULL;
}

/* Returns the value of a key if it has this type. Else it is an error, which names the type as `what`. */
static yaml_node_t *get_typed(struct kube_yaml *yaml, yaml_node_t *mapping, const char *where, const char *key, yaml_node_type_t type,
                              const char *what)
{
    yaml_node_t *node = kube_yaml_get(yaml, mapping, where, key);
    if (!node || node->type == type)
        return node;
    yaml->error = kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG, "%s: %s of %s must be %s", yaml->file, key, where, what);
    return NULL;
}

yaml_node_t *kube_yaml_mapping(struct kube_yaml *yaml, yaml_node_t *mapping, const char *where, const char *key)
{
    return get_typed(yaml, mapping, where, key, YAML_MAPPING_NODE, "a mapping");
}

yaml_node_t *kube_yaml_list(struct kube_yaml *yaml, yaml_node_t *mapping, const char *where, const char *key)
{
    return get_typed(yaml, mapping, where, key, YAML_SEQUENCE_NODE, "a list");
}

const char *kube_yaml_word(const yaml_node_t *node)
{
    bool text = node && node->type == YAML_SCALAR_NODE && !memchr(node->data.scalar.value, '\0', node->data.scalar.length);
    return text ? (const char *)node->data.scalar.value : NULL;
}

bool kube_yaml_is_truth(const char *word, bool *ret)
{
    static const char *const truths[] = { "true", "True", "TRUE", "y", "Y", "yes", "Yes", "YES", "on", "On", "ON" };
    static const char *const lies[] = { "false", "False", "FALSE", "n", "N", "no", "No", "NO", "off", "Off", "OFF" };
    static_assert(sizeof truths == sizeof lies, "each has its opposite");
    for (size_t i = 0; i < sizeof truths / sizeof truths[0]; i++) {
        *ret = strcmp(word, truths[i]) == 0;
        if (*ret || strcmp(word, lies[i]) == 0)
            return true;
    }
    return false;
}

bool kube_yaml_truth(struct kube_yaml *yaml, yaml_node_t *mapping, const char *where, const char *key)
{
    const char *text = kube_yaml_text(yaml, mapping, where, key);
    bool truth = false;
    if (!text || kube_yaml_is_truth(text, &truth))
        return truth;
    yaml->error = kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG, "%s: %s of %s is %.*s: write true or false", yaml->file, key, where,
                            KUBE_SHOW(text));
    return false;
}

yaml_node_t *kube_yaml_named(struct kube_yaml *yaml, yaml_node_t *root, const char *list, const char *name)
{
    yaml_node_t *items = kube_yaml_get(yaml, root, "the file", list);
    if (!items)
        return NULL;
    if (items->type != YAML_SEQUENCE_NODE) {
        yaml->error = kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG, "%s: %s must be a list", yaml->file, list);
        return NULL;
    }

    for (yaml_node_item_t *item = items->data.sequence.items.start; item < items->data.sequence.items.top; item++) {
        yaml_node_t *node = yaml_document_get_node(yaml->document, *item);
        const char *its_name = kube_yaml_text(yaml, node, list, "name");
        bool is_readable = yaml->error == 0 && node && node->type == YAML_MAPPING_NODE;
        if (is_readable && strcmp(its_name ? its_name : "", name) == 0)
            return node;
    }
    return NULL;
}
