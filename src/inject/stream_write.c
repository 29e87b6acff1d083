#include <stdint.h>
#include <string.h>
#include <yaml.h>

#include "inject/stream.h"
#include "inject/tree.h"

static bool write_scalar(yaml_emitter_t *out, const char *tag, const char *text, size_t size, yaml_scalar_style_t style)
{
    yaml_event_t e;
    /* Older versions of libyaml lack the const. */
    return yaml_scalar_event_initialize(&e, NULL, (yaml_char_t *)(uintptr_t)tag, (yaml_char_t *)(uintptr_t)text, (int)size, !tag, !tag,
                                        style) &&
           yaml_emitter_emit(out, &e);
}

static bool write_verbatim(yaml_emitter_t *out, const char *marked)
{
    size_t tag_size = strcspn(marked + 1, (const char[]){ TREE_VERBATIM, '\0' });
    const char *text = marked + tag_size + 2;
    char *tag = strndup(marked + 1, tag_size);
    bool written = tag && write_scalar(out, tag_size ? tag : NULL, text, strlen(text), YAML_PLAIN_SCALAR_STYLE);
    free(tag);
    return written;
}

/* libyaml adds quotes where the syntax needs them, but not where the type does. */
static bool write_string(yaml_emitter_t *out, const char *text, size_t size)
{
    if (text[0] == TREE_VERBATIM)
        return write_verbatim(out, text);

    /* libyaml would end a line with one of these, and kubectl would not see a --- after it. */
    bool has_unicode_break = strstr(text, "\u2028") || strstr(text, "\u2029");
    if (has_unicode_break || !tree_is_plain_text(text))
        return write_scalar(out, NULL, text, size, YAML_DOUBLE_QUOTED_SCALAR_STYLE);
    return write_scalar(out, NULL, text, size, strchr(text, '\n') ? YAML_LITERAL_SCALAR_STYLE : YAML_PLAIN_SCALAR_STYLE);
}

static bool write_node(yaml_emitter_t *out, json_t *node);

static bool write_sequence(yaml_emitter_t *out, json_t *list)
{
    yaml_event_t e;
    if (!yaml_sequence_start_event_initialize(&e, NULL, NULL, true, YAML_BLOCK_SEQUENCE_STYLE) || !yaml_emitter_emit(out, &e))
        return false;
    TREE_EACH (item, list)
        if (!write_node(out, item))
            return false;
    return yaml_sequence_end_event_initialize(&e) && yaml_emitter_emit(out, &e);
}

static bool write_mapping(yaml_emitter_t *out, json_t *mapping)
{
    yaml_event_t e;
    const char *key;
    json_t *value;
    if (!yaml_mapping_start_event_initialize(&e, NULL, NULL, true, YAML_BLOCK_MAPPING_STYLE) || !yaml_emitter_emit(out, &e))
        return false;
    json_object_foreach (mapping, key, value)
        if (!write_string(out, key, strlen(key)) || !write_node(out, value))
            return false;
    return yaml_mapping_end_event_initialize(&e) && yaml_emitter_emit(out, &e);
}

static bool write_node(yaml_emitter_t *out, json_t *node)
{
    if (json_is_object(node))
        return write_mapping(out, node);
    if (json_is_array(node))
        return write_sequence(out, node);
    if (json_is_string(node))
        return write_string(out, json_string_value(node), json_string_length(node));

    char word[64]; /* a number, a boolean or null */
    return write_scalar(out, NULL, word, json_dumpb(node, word, sizeof word, JSON_ENCODE_ANY), YAML_PLAIN_SCALAR_STYLE);
}

static bool write_documents(yaml_emitter_t *out, json_t *documents)
{
    yaml_event_t e;
    if (!yaml_stream_start_event_initialize(&e, YAML_UTF8_ENCODING) || !yaml_emitter_emit(out, &e))
        return false;
    TREE_EACH (document, documents) {
        if (!yaml_document_start_event_initialize(&e, NULL, NULL, NULL, true) || !yaml_emitter_emit(out, &e))
            return false;
        if (!write_node(out, document) || !yaml_document_end_event_initialize(&e, true) || !yaml_emitter_emit(out, &e))
            return false;
    }
    return yaml_stream_end_event_initialize(&e) && yaml_emitter_emit(out, &e);
}

char *stream_write(json_t *documents)
{
    yaml_emitter_t out;
    char *text = NULL;
    size_t size;
    FILE *memory = open_memstream(&text, &size);
    if (!memory)
        return NULL;

    bool written = yaml_emitter_initialize(&out);
    if (written) {
        yaml_emitter_set_output_file(&out, memory);
        yaml_emitter_set_unicode(&out, true);
        yaml_emitter_set_width(&out, -1);
        written = write_documents(&out, documents);
        yaml_emitter_delete(&out);
    }

    if (fclose(memory) == 0 && written)
        return text;
    free(text);
    return NULL;
}
