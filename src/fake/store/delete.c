/* DELETE of one object and of a collection. There are no controllers and no kubelet here. So an object without finalizers is deleted at
 * once, a Pod without its grace period, and a Namespace with all objects in it. */
#include "fake/store/internal.h"

#include <stdio.h>
#include <string.h>

struct delete_options {
    const char *uid; /* preconditions; NULL: not requested */
    const char *version;
    bool dry_run;
};

/* Reads a member that is optional, but must be a string. */
static int read_text(const json_t *from, const char *key, const char **ret)
{
    const json_t *value = json_object_get(from, key);
    if (!value || json_is_null(value))
        return 0;
    *ret = json_string_value(value);
    return *ret ? 0 : -1;
}

static bool is_policy(const char *text)
{
    return strcmp(text, "Background") == 0 || strcmp(text, "Foreground") == 0 || strcmp(text, "Orphan") == 0;
}

/* Returns a 422 for members that have the right type and an unknown value, or NULL. */
static json_t *check_options(const json_t *body)
{
    const json_t *dry_run = json_object_get(body, "dryRun"), *orphan = json_object_get(body, "orphanDependents");
    const char *stage = json_string_value(json_array_get(dry_run, 0));
    const char *policy = json_string_value(json_object_get(body, "propagationPolicy"));
    json_t *causes = store_must(json_array());

    if (orphan && !json_is_null(orphan) && policy)
        store_cause(causes, "FieldValueInvalid", "propagationPolicy",
                    "Invalid value: \"%.64s\": orphanDependents and deletionPropagation cannot be both set", policy);
    if (policy && !is_policy(policy))
        store_cause(causes, "FieldValueNotSupported", "propagationPolicy",
                    "Unsupported value: \"%.64s\": supported values: \"Foreground\", \"Background\", \"Orphan\", \"nil\"", policy);
    if (json_array_size(dry_run) > 0 && (json_array_size(dry_run) > 1 || !stage || strcmp(stage, "All") != 0))
        store_cause(causes, "FieldValueNotSupported", "dryRun", "Unsupported value: [\"%.64s\"]: supported values: \"All\"",
                    stage ? stage : "");
    return store_status_options("DeleteOptions", causes);
}

static json_t *read_options(const struct store_request *r, struct delete_options *ret)
{
    *ret = (struct delete_options){ .dry_run = r->dry_run };
    if (!r->body)
        return NULL;
    const char *kind = json_string_value(json_object_get(r->body, "kind"));
    const json_t *preconditions = json_object_get(r->body, "preconditions");
    const json_t *dry_run = json_object_get(r->body, "dryRun");

    if (!json_is_object(r->body) || (kind && strcmp(kind, "DeleteOptions") != 0) || read_text(preconditions, "uid", &ret->uid) < 0 ||
        read_text(preconditions, "resourceVersion", &ret->version) < 0)
        return store_status_bad_request("the object provided is unrecognized (must be of type DeleteOptions)");
    json_t *refusal = check_options(r->body);
    ret->dry_run = ret->dry_run || (!refusal && json_array_size(dry_run) > 0);
    return refusal;
}

static json_t *check_preconditions(const struct store_type *t, const struct delete_options *o, const json_t *object)
{
    char why[512];
    const char *name = store_meta_text(object, "name");
    const char *uid = store_meta_text(object, "uid"), *version = store_meta_text(object, "resourceVersion");

    if (o->uid && strcmp(o->uid, uid) != 0)
        snprintf(why, sizeof why,
                 "the UID in the precondition (%.64s) does not match the UID in record (%s). The object might have been deleted and then "
                 "recreated",
                 o->uid, uid);
    else if (o->version && strcmp(o->version, version) != 0)
        snprintf(why, sizeof why,
                 "the ResourceVersion in the precondition (%.64s) does not match the ResourceVersion in record (%s). The object might have "
                 "been modified",
                 o->version, version);
    else
        return NULL;
    return store_status_conflict(t, t->info.kind, name, why);
}

/* Sets the deletionTimestamp of an object that still has finalizers. Returns whether that changed the object. */
static bool mark_deleted(const struct store_call *c, json_t *old)
{
    if (json_object_get(store_meta(old), "deletionTimestamp"))
        return false;
    json_t *marked = store_copy(old);
    store_set(store_meta(marked), "deletionTimestamp", store_stamp(c->now_us, false));
    store_set(store_meta(marked), "deletionGracePeriodSeconds", json_integer(0));
    store_commit(c->store, c->type->kind, marked, store_weigh(marked));
    return true;
}

static bool has_finalizers(const json_t *object)
{
    return json_array_size(json_object_get(store_meta(object), "finalizers")) > 0;
}

/* Deletes all objects in a namespace, also those with finalizers: no controller runs here that would remove them. */
static void empty_namespace(struct store *s, const char *name)
{
    for (int i = 0; i < STORE_RESOURCES; i++) {
        const struct store_type *t = store_type((enum store_resource)i);
        struct store_kind *k = &s->kinds[t->kind];
        size_t end;
        if (!t->info.namespaced)
            continue;
        size_t first = store_range(k, name, &end);
        for (size_t n = first; n < end; n++)
            store_remove(s, t->kind, n);
        store_close_gaps(s, t->kind, first, end);
    }
}

static bool is_protected(const struct store_type *t, const char *name)
{
    return store_is_kind(t, "Namespace") && (strcmp(name, "default") == 0 || strcmp(name, "kube-system") == 0);
}

/* Deletes the object at `position`, or marks it as deleted. Returns a new reference to the object. It may leave a gap in the table. */
static json_t *delete_at(const struct store_call *c, size_t position, bool dry_run)
{
    const struct store_entry *entry = &c->kind->entries[position];
    json_t *object = json_incref(entry->object);

    if (dry_run)
        return object;
    if (has_finalizers(object)) {
        if (mark_deleted(c, object)) {
            c->answer->changed = true;
            json_decref(object);
            object = json_incref(entry->object);
        }
        return object;
    }
    c->answer->changed = true;
    if (store_is_kind(c->type, "Namespace"))
        empty_namespace(c->store, store_meta_text(object, "name"));
    store_remove(c->store, c->type->kind, position);
    return object;
}

json_t *store_handle_delete(const struct store_call *c)
{
    const char *name = c->request->name;
    struct delete_options options;

    json_t *refusal = read_options(c->request, &options);
    if (!refusal && !c->old)
        refusal = store_status_not_found(c->type, name);
    if (!refusal)
        refusal = check_preconditions(c->type, &options, c->old);
    if (!refusal && is_protected(c->type, name))
        refusal = store_status_forbidden(c->type, name, "this namespace may not be deleted");
    if (refusal)
        return refusal;
    json_t *object = delete_at(c, c->position, options.dry_run);
    store_close_gaps(c->store, c->type->kind, c->position, c->position + 1);
    /* Like the real server, answers with the object if it still has finalizers or is a Pod, else with a Status. */
    if (has_finalizers(object) || store_is_kind(c->type, "Pod"))
        store_answer_object(c, 200, object);
    else
        store_answer_status(store_status_deleted(c->type, name, store_meta_text(object, "uid")), c->answer);
    c->answer->version = c->store->version;
    json_decref(object);
    return NULL;
}

json_t *store_handle_delete_collection(const struct store_call *c)
{
    const struct store_request *r = c->request;
    struct delete_options options = { .uid = NULL };
    struct store_selector selector = {};
    size_t end;

    json_t *refusal = c->type->info.namespaced ? read_options(r, &options) : store_status_no_method();
    if (refusal || store_select(c->type, r->label_selector, r->field_selector, &selector, &refusal) < 0)
        return refusal;
    json_t *items = store_must(json_array());
    size_t first = store_range(c->kind, r->namespace_, &end);
    for (size_t i = first; i < end; i++) {
        json_t *present = c->kind->entries[i].object, *unmet = check_preconditions(c->type, &options, present);
        if (!unmet && store_selector_matches(&selector, present)) {
            json_t *object = delete_at(c, i, options.dry_run);
            store_add(items, store_list_item(c->type, object));
            json_decref(object);
        }
        json_decref(unmet);
    }
    store_close_gaps(c->store, c->type->kind, first, end);
    store_selector_clear(&selector);
    store_answer_list(c, items, c->store->version);
    return NULL;
}
