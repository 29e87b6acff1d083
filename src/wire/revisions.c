#include "wire/revisions.h"

#include <string.h>

#include "wire/note.h"
#include "wire/object.h"

bool revisions_name_is_good(const char *name)
{
    size_t size = 0;
    while (name[size] > ' ' && name[size] <= '~')
        size++;
    return !name[size] && size > 0 && size <= REVISIONS_NAME_MAX;
}

const struct revision *revisions_find(const struct revision_list *list, const char *name)
{
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->items[i].name, name) == 0)
            return &list->items[i];
    return NULL;
}

static bool read_name(const json_t *json, char ret[REVISIONS_NAME_MAX + 1])
{
    const char *name = object_text(json_object_get(json, "revision"));
    if (!name || !revisions_name_is_good(name))
        return false;
    memcpy(ret, name, strlen(name) + 1);
    return true;
}

static bool read_number(const json_t *json, const char *key, int *ret)
{
    const json_t *value = json_object_get(json, key);
    json_int_t number = json_integer_value(value);
    *ret = number < REVISIONS_NUMBER_MAX ? (int)number : REVISIONS_NUMBER_MAX;
    return !value || (json_is_integer(value) && number >= 0);
}

bool revisions_read_list(const json_t *json, struct revision_list *ret)
{
    while (ret->count < json_array_size(json) && ret->count < REVISIONS_MAX) {
        const json_t *item = json_array_get(json, ret->count);
        struct revision *r = &ret->items[ret->count++];
        r->at_ms = json_integer_value(json_object_get(item, "at"));
        if (!read_name(item, r->name) || !read_number(item, "startMs", &r->start_ms) || !read_number(item, "trials", &r->trials))
            return false;
    }
    return json_is_array(json);
}

int revisions_read(const struct dialect *d, const json_t *object, const char *group, struct revisions *ret)
{
    if (!note_text(d, object, group, REVISIONS_NOTE))
        return 0;

    json_t *json = note_read(d, object, group, REVISIONS_NOTE);
    struct revisions note = { .nonce = object_nonce(json_object_get(json, "nonce")),
                              .is_overdue = json_is_true(json_object_get(json, "overdue")),
                              .interrupts = json_is_true(json_object_get(json, "interrupts")) };
    bool has_lists = revisions_read_list(json_object_get(json, "proven"), &note.proven) &&
                     revisions_read_list(json_object_get(json, "tried"), &note.tried);
    bool is_whole = has_lists && note.nonce && read_name(json, note.revision) && read_number(json, "prolongedToS", &note.prolonged_to_s);
    json_decref(json);

    if (is_whole)
        *ret = note;
    return is_whole ? 1 : -1;
}

static json_t *unless_zero(json_int_t number)
{
    return number ? json_integer(number) : NULL;
}

json_t *revisions_pack_list(const struct revision_list *list)
{
    json_t *json = json_array();
    for (size_t i = 0; i < list->count; i++) {
        const struct revision *r = &list->items[i];
        json_t *item = json_pack("{s:s, s:o*, s:o*, s:o*}", "revision", r->name, "startMs", unless_zero(r->start_ms), "trials",
                                 unless_zero(r->trials), "at", unless_zero(r->at_ms));
        if (json_array_append_new(json, item) < 0) {
            json_decref(json);
            return NULL;
        }
    }
    return json;
}

int revisions_put(const struct dialect *d, json_t *object, const char *group, const struct revisions *note)
{
    char nonce[OBJECT_NONCE_SIZE];
    json_t *json = json_pack("{s:s, s:s, s:o*, s:o*, s:o*, s:o, s:o}", "revision", note->revision, "nonce",
                             object_nonce_text(note->nonce, nonce), "overdue", note->is_overdue ? json_true() : NULL, "prolongedToS",
                             unless_zero(note->prolonged_to_s), "interrupts", note->interrupts ? json_true() : NULL, "proven",
                             revisions_pack_list(&note->proven), "tried", revisions_pack_list(&note->tried));
    return note_put_json(d, object, group, REVISIONS_NOTE, json);
}
