#include "fake/store/managers.h"

#include "fake/store/fields.h"
#include "wire/object.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { CAUSES_MAX = 100 }; /* in one conflict */

static const char managed_fields[] = "managedFields";
static const char update[] = "Update", apply[] = "Apply";

/* ---- entries ---- */

static const json_t *fields_of(const json_t *entry)
{
    return json_object_get(entry, "fieldsV1");
}

static json_t *new_entry(const json_t *object, const char *manager, const char *operation, bool status, json_t *fields, int64_t now_us)
{
    json_t *entry = store_must(json_pack("{s:o, s:s, s:s, s:o, s:s, s:o}", "manager", store_text(manager), "operation", operation,
                                         "apiVersion", store_string(object, "apiVersion"), "time", store_stamp(now_us, false), "fieldsType",
                                         "FieldsV1", "fieldsV1", fields));
    if (status)
        store_set(entry, "subresource", json_string("status"));
    return entry;
}

/* The index of this manager's entry for this kind of write, or the size of the list if there is none. */
static size_t place_of(const json_t *entries, const char *manager, const char *operation, bool status)
{
    size_t i = 0;
    while (i < json_array_size(entries)) {
        const json_t *entry = json_array_get(entries, i);
        if (strcmp(store_string(entry, "manager"), manager) == 0 && strcmp(store_string(entry, "operation"), operation) == 0 &&
            (store_string(entry, "subresource")[0] != '\0') == status)
            break;
        i++;
    }
    return i;
}

/* Returns the entry with these fields: a new reference, or NULL if there are no fields. Takes ownership of `fields`. An entry that does
 * not change is returned itself. */
static json_t *entry_with(json_t *entry, json_t *fields)
{
    if (json_object_size(fields) == 0) {
        json_decref(fields);
        return NULL;
    }
    if (json_equal(fields, fields_of(entry))) {
        json_decref(fields);
        return json_incref(entry);
    }
    json_t *changed = store_must(json_copy(entry));
    store_set(changed, "fieldsV1", fields);
    return changed;
}

/* Removes these fields from all entries except the writer's. Returns a new list. */
static json_t *without(const json_t *entries, size_t writer, const json_t *taken)
{
    json_t *rest = store_must(json_array()), *entry;
    size_t i;
    json_array_foreach((json_t *)(uintptr_t)entries, i, entry)
    {
        json_t *left = i == writer ? json_incref(entry) : entry_with(entry, store_fields_minus(fields_of(entry), taken));
        if (left)
            store_add(rest, left);
    }
    return rest;
}

/* Sets the fields of the writer's entry, and changes the list in place. Takes ownership of `fields`. */
static void give(json_t *entries, const json_t *object, const char *manager, const char *operation, bool status, json_t *fields,
                 int64_t now_us)
{
    size_t place = place_of(entries, manager, operation, status);

    if (place == json_array_size(entries)) {
        if (json_object_size(fields) > 0)
            store_add(entries, new_entry(object, manager, operation, status, fields, now_us));
        else
            json_decref(fields);
        return;
    }
    json_t *before = json_array_get(entries, place), *entry = entry_with(before, fields);
    if (entry && entry != before) /* an entry that does not change keeps its time */
        store_set(entry, "time", store_stamp(now_us, false));
    if (entry)
        BUG_UNLESS(json_array_set_new(entries, place, entry) == 0);
    else
        json_array_remove(entries, place);
}

static int compare_entries(const void *a, const void *b)
{
    static const char *const keys[] = { "operation", "time", "manager", "apiVersion", "subresource" };
    int order = 0;
    for (size_t i = 0; order == 0 && i < sizeof keys / sizeof keys[0]; i++)
        order = strcmp(store_string(*(json_t *const *)a, keys[i]), store_string(*(json_t *const *)b, keys[i]));
    return order;
}

/* Returns a new list with the same entries in the real server's order. */
static json_t *sorted(const json_t *entries)
{
    size_t count = json_array_size(entries);
    json_t **entry = calloc(count, sizeof(json_t *)), *list = store_must(json_array());
    BUG_UNLESS(entry);
    for (size_t i = 0; i < count; i++)
        entry[i] = json_array_get(entries, i);
    qsort(entry, count, sizeof(json_t *), compare_entries);
    for (size_t i = 0; i < count; i++)
        store_add(list, json_incref(entry[i]));
    free(entry);
    return list;
}

/* Stores the list in the object's metadata. Takes ownership of it. */
static void set_entries(json_t *object, json_t *entries)
{
    if (json_array_size(entries) > 0)
        store_set(store_meta(object), managed_fields, sorted(entries));
    else
        json_object_del(store_meta(object), managed_fields);
    json_decref(entries);
}

static const char *manager_of(const struct store_call *c)
{
    const char *manager = c->request->manager;
    return manager && manager[0] != '\0' ? manager : "unknown";
}

/* ---- writes other than apply ---- */

static bool are_entries(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        const char *operation = store_string(entry, "operation");
        if (store_string(entry, "manager")[0] == '\0' || !json_is_object(fields_of(entry)) ||
            (strcmp(operation, update) != 0 && strcmp(operation, apply) != 0))
            return false;
    }
    return json_array_size(list) > 0;
}

/* The entries before this write, borrowed. They are those in the client's body if they are valid, else those of the old object. NULL if
 * neither has any, or if the client sent an empty list or one empty entry, which resets managedFields. */
static const json_t *entries_before(const json_t *old, const json_t *draft)
{
    const json_t *known = json_object_get(store_meta(old), managed_fields);
    const json_t *sent = json_object_get(store_meta(draft), managed_fields);
    const json_t *first = json_array_get(sent, 0);

    if (sent && !first)
        return NULL;
    if (json_array_size(sent) == 1 && json_is_object(first) && json_object_size(first) == 0)
        return NULL;
    return are_entries(sent) ? sent : known;
}

void store_managers_create(const struct store_call *c, json_t *draft)
{
    /* The status, and the spec of a Namespace, are the server's. An empty spec has no owner. */
    json_t *spec = store_is_kind(c->type, "Namespace") ? json_object_get(draft, "spec") : NULL, *status = json_object_get(draft, "status");
    json_t *given = store_must(object_new()), *entries = store_must(json_array());
    store_set(given, "spec", spec ? json_incref(spec) : store_must(object_new()));
    store_set(given, "status", status ? json_incref(status) : store_must(object_new()));
    give(entries, draft, manager_of(c), update, false, store_fields_changed(c->type->message, draft, given), c->now_us);
    set_entries(draft, entries);
    json_decref(given);
}

void store_managers_update(const struct store_call *c, json_t *draft)
{
    const struct schema_message *kind = c->type->message;
    const json_t *before = entries_before(c->old, draft);

    if (!before) {
        json_object_del(store_meta(draft), managed_fields);
        return;
    }
    size_t writer = place_of(before, manager_of(c), update, c->request->status);
    json_t *had = store_fields_changed(kind, c->old, draft), *has = store_fields(kind, draft);
    json_t *changed = store_fields_changed(kind, draft, c->old), *gone = store_fields_minus(had, has);
    json_t *taken = store_fields_union(changed, gone);
    json_t *entries = without(before, writer, taken);
    json_t *kept = store_fields_minus(fields_of(json_array_get(before, writer)), gone);

    if (json_object_size(changed) > 0) /* the writer gets a new entry with the present time, even if it owns the same fields as before */
        json_array_remove(entries, place_of(entries, manager_of(c), update, c->request->status));
    give(entries, draft, manager_of(c), update, c->request->status, store_fields_union(kept, changed), c->now_us);
    set_entries(draft, entries);
    json_decref(had);
    json_decref(has);
    json_decref(changed);
    json_decref(gone);
    json_decref(taken);
    json_decref(kept);
}

/* ---- apply ---- */

#define LAST_APPLIED "kubectl.kubernetes.io/last-applied-configuration"

/* The fields that kubectl's client-side apply has written and that still have the same value, and kubectl's annotation. Returns an empty
 * set if there is no annotation. */
static json_t *applied_from_client(const struct schema_message *kind, const json_t *object)
{
    const json_t *annotations = json_object_get(store_meta(object), "annotations");
    json_t *last = json_loads(store_string(annotations, LAST_APPLIED), 0, NULL), *fields, *refusal = NULL;

    if (!json_is_object(last) || (refusal = store_status_unbounded("the annotation", last))) {
        fields = store_must(object_new());
    } else {
        json_t *all = store_fields(kind, last), *other = store_fields_changed(kind, last, object), *still = store_fields_minus(all, other);
        json_t *mark = store_must(json_pack("{s:{s:{s:{}}}}", "f:metadata", "f:annotations", "f:" LAST_APPLIED));
        fields = store_fields_union(still, mark);
        json_decref(all);
        json_decref(other);
        json_decref(still);
        json_decref(mark);
    }
    json_decref(refusal);
    json_decref(last);
    return fields;
}

/* Updates kubectl's annotation after a server-side apply, so that a later client-side apply finds the configuration that was applied
 * last. */
static void note_applied(json_t *object, const json_t *given)
{
    json_t *annotations = json_object_get(store_meta(object), "annotations");
    char *text = object_format(given, JSON_COMPACT | JSON_SORT_KEYS), *line = NULL;

    BUG_UNLESS(text && asprintf(&line, "%s\n", text) > 0);
    if (annotations && strlen(line) < STORE_ANNOTATIONS_BYTES_MAX / 2)
        store_set(annotations, LAST_APPLIED, store_text(line));
    else /* too long to store: like the real server, removes the annotation, since the old value would be wrong */
        json_object_del(annotations, LAST_APPLIED);
    free(text);
    free(line);
}

/* The owners of an object before its first apply, as a new list. An empty spec has no owner. */
static json_t *first_entries(const json_t *old, const json_t *from_client, const struct schema_message *kind, int64_t now_us)
{
    json_t *entries = store_must(json_array()), *empty = store_must(json_pack("{s:{}}", "spec"));
    json_t *all = store_fields_changed(kind, old, empty);

    if (json_object_size(all) > 0) {
        give(entries, old, "before-first-apply", update, false, store_fields_minus(all, from_client), now_us);
        give(entries, old, "kubectl-client-side-apply", update, false, store_fields_common(all, from_client), now_us);
    }
    json_decref(all);
    json_decref(empty);
    return entries;
}

/* Writes the owner of an entry as the real server names it: `"kubectl-edit" using v1`. */
static void name_owner(const json_t *entry, char *ret, size_t size)
{
    bool is_update = strcmp(store_string(entry, "operation"), update) == 0;
    snprintf(ret, size, "\"%.128s\"%s%.64s", store_string(entry, "manager"), is_update ? " using " : "",
             is_update ? store_string(entry, "apiVersion") : "");
}

/* Adds a cause and a line for each field that this entry owns and that the apply changes. */
static void add_conflicts(json_t *causes, FILE *lines, const json_t *entry, const json_t *changed)
{
    char owner[256];
    json_t *common = store_fields_common(fields_of(entry), changed),
           *names = store_fields_names(common, CAUSES_MAX - json_array_size(causes)), *name;
    size_t i;

    name_owner(entry, owner, sizeof owner);
    if (json_array_size(names) > 0)
        fprintf(lines, "\nconflicts with %s:", owner);
    json_array_foreach(names, i, name)
    {
        store_cause(causes, "FieldManagerConflict", json_string_value(name), "conflict with %s", owner);
        fprintf(lines, "\n- %s", json_string_value(name));
    }
    json_decref(names);
    json_decref(common);
}

/* Returns a 409 that names the changed fields of other managers, or NULL. */
static json_t *conflicts(const json_t *entries, size_t writer, const json_t *changed)
{
    json_t *causes = store_must(json_array()), *details = store_must(object_new()), *entry;
    char *listed = NULL, *message = NULL;
    size_t i, bytes;
    FILE *lines = open_memstream(&listed, &bytes);

    BUG_UNLESS(lines);
    json_array_foreach((json_t *)(uintptr_t)entries, i, entry)
    {
        if (i != writer && json_array_size(causes) < CAUSES_MAX)
            add_conflicts(causes, lines, entry, changed);
    }
    BUG_UNLESS(fclose(lines) == 0);
    size_t count = json_array_size(causes);
    const json_t *first = json_array_get(causes, 0);
    if (count == 1)
        BUG_UNLESS(
            asprintf(&message, "Apply failed with 1 conflict: %s: %s", store_string(first, "message"), store_string(first, "field")) > 0);
    else
        BUG_UNLESS(asprintf(&message, "Apply failed with %zu%s conflicts: %s", count, count == CAUSES_MAX ? " or more" : "",
                            count > 0 ? listed + 1 : "") > 0);
    store_set(details, "causes", causes);
    json_t *status = count > 0 ? store_status(409, "Conflict", message, json_incref(details)) : NULL;
    json_decref(details);
    free(listed);
    free(message);
    return status;
}

/* The fields to remove: the writer applied them before, does not apply them now, and no other manager owns them. */
static json_t *left_out(const json_t *entries, size_t writer, const json_t *applied)
{
    json_t *gone = store_fields_minus(fields_of(json_array_get(entries, writer)), applied), *entry;
    size_t i;

    json_array_foreach((json_t *)(uintptr_t)entries, i, entry)
    {
        if (i != writer)
            store_fields_take(gone, fields_of(entry));
    }
    return gone;
}

json_t *store_managers_apply(const struct store_call *c, const json_t *given, const json_t *applied, json_t **ret_status)
{
    const struct schema_message *kind = c->type->message;
    bool is_kubectl = strcmp(manager_of(c), "kubectl") == 0;
    json_t *nothing = store_must(object_new());
    const json_t *present = c->old ? c->old : nothing;
    const json_t *known = json_object_get(store_meta(present), managed_fields);
    json_t *fields = store_fields(kind, given), *from_client = applied_from_client(kind, present);
    json_t *before = known ? json_incref((json_t *)(uintptr_t)known) : first_entries(present, from_client, kind, c->now_us);
    size_t writer = place_of(before, manager_of(c), apply, c->request->status);

    json_t *gone = left_out(before, writer, fields);
    json_t *rest = store_fields_remove(kind, present, gone), *merged = store_fields_merge(kind, rest, applied);
    json_t *changed = store_fields_changed(kind, merged, present), *taken = store_fields_union(changed, gone);
    json_t *others = is_kubectl ? store_fields_minus(changed, from_client) : json_incref(changed);
    json_t *object = NULL;

    *ret_status = c->request->force ? NULL : conflicts(before, writer, others);
    if (!*ret_status) {
        json_t *entries = without(before, writer, taken);
        give(entries, applied, manager_of(c), apply, c->request->status, json_incref(fields), c->now_us);
        object = store_must(json_deep_copy(merged)); /* a copy, since it shares parts with the old object and the store will change it */
        set_entries(object, entries);
        if (is_kubectl && json_object_size(from_client) > 0)
            note_applied(object, given);
    }
    json_t *const done[] = { nothing, fields, from_client, before, gone, rest, merged, changed, taken, others };
    for (size_t i = 0; i < sizeof done / sizeof done[0]; i++)
        json_decref(done[i]);
    return object;
}
