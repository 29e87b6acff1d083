/* CREATE, UPDATE and PATCH; delete.c has the other writes. All take the same path: a draft is decoded, compared with the present object,
 * completed with the members that only the server sets, validated, and committed. */
#include "fake/store/internal.h"

#include "fake/store/fields.h"
#include "fake/store/managers.h"
#include "fake/store/strategic.h"
#include "wire/object.h"

#include <stdio.h>
#include <string.h>

static const char modified[] = "the object has been modified; please apply your changes to the latest version and try again";

static bool is_apply(const struct store_call *c)
{
    return c->request->verb == STORE_PATCH && c->request->patch == STORE_PATCH_APPLY;
}

/* Decodes a body into an object of the store. Returns NULL with a Status set if that fails. */
static json_t *decode(const struct store_call *c, const json_t *body, json_t **ret_status)
{
    json_t *draft = store_decode(c->type, body, ret_status);
    if (!draft || !c->request->strict || !(*ret_status = store_decode_strict(c->type, body)))
        return draft;
    json_decref(draft);
    return NULL;
}

/* Sets a member to its value in the old object, or removes it if the old object has none. */
static void inherit(json_t *draft, const json_t *old, const char *key)
{
    json_t *value = json_object_get(old, key);
    if (value)
        store_set(draft, key, json_incref(value));
    else
        json_object_del(draft, key);
}

/* Sets the name and namespace of the URL. Returns NULL, or the error for a body that has others. */
static json_t *settle_name(const struct store_call *c, json_t *draft)
{
    const char *name = store_meta_text(draft, "name"), *namespace_ = store_meta_text(draft, "namespace"), *wanted = c->request->name;

    if (c->request->verb != STORE_CREATE && name[0] == '\0')
        return store_status_bad_request("the name of the object (%.253s based on URL) was undeterminable: name must be provided", wanted);
    if (c->request->verb != STORE_CREATE && strcmp(name, wanted) != 0)
        return store_status_bad_request("the name of the object (%.253s) does not match the name on the URL (%.253s)", name, wanted);
    if (!c->type->info.namespaced) {
        json_object_del(store_meta(draft), "namespace");
        return NULL;
    }
    if (namespace_[0] != '\0' && strcmp(namespace_, c->request->namespace_) != 0)
        return store_status_bad_request("the namespace of the provided object does not match the namespace sent on the request");
    store_set(store_meta(draft), "namespace", store_text(c->request->namespace_));
    return NULL;
}

/* Generates a name from generateName: five characters from which no words can be formed, as on the real server. */
static void generate_name(struct store *s, json_t *draft)
{
    static const char letters[] = "bcdfghjklmnpqrstvwxz2456789";
    char name[STORE_NAME_MAX + 1];
    const char *prefix = store_meta_text(draft, "generateName");
    size_t length = strlen(prefix);
    const size_t prefix_max = STORE_LABEL_MAX - STORE_GENERATED_SUFFIX;

    if (length == 0 || store_meta_text(draft, "name")[0] != '\0')
        return;
    if (length > prefix_max)
        length = prefix_max;
    memcpy(name, prefix, length);
    for (int i = 0; i < STORE_GENERATED_SUFFIX; i++)
        name[length++] = letters[store_random(s) % (sizeof letters - 1)];
    name[length] = '\0';
    store_set(store_meta(draft), "name", store_text(name));
}

/* Every Namespace has its name as a label. */
static void set_name_label(json_t *draft)
{
    json_t *labels = json_object_get(store_meta(draft), "labels");
    if (!labels) {
        labels = store_must(object_new());
        store_set(store_meta(draft), "labels", labels);
    }
    store_set(labels, "kubernetes.io/metadata.name", store_text(store_meta_text(draft, "name")));
}

/* The server sets the status of a new Pod or Namespace, and ignores the client's. */
static void prepare_new(const struct store_call *c, json_t *draft)
{
    if (store_is_kind(c->type, "Pod")) {
        json_t *status = store_must(object_new());
        store_set(status, "phase", json_string("Pending"));
        store_set(draft, "status", status);
        store_set(store_meta(draft), "generation", json_integer(1));
    } else if (store_is_kind(c->type, "Namespace")) {
        store_set(draft, "spec", json_pack("{s:[s]}", "finalizers", "kubernetes"));
        store_set(draft, "status", json_pack("{s:s}", "phase", "Active"));
        set_name_label(draft);
    } else {
        json_object_del(store_meta(draft), "generation");
    }
}

static json_t *check_size(const struct store_call *c, const json_t *draft, size_t *ret_bytes)
{
    const struct store *s = c->store;
    size_t bytes = json_dumpb(draft, NULL, 0, JSON_COMPACT), weight = store_weigh(draft);
    size_t taken = c->old ? c->kind->entries[c->position].bytes : 0; /* memory that the old object will free */
    char message[256];

    *ret_bytes = weight;
    if (bytes > STORE_OBJECT_BYTES_MAX)
        return store_refuse(413, "RequestEntityTooLarge", "Request entity too large: the object has %zu bytes, limit is %d", bytes,
                            (int)STORE_OBJECT_BYTES_MAX);
    if (weight <= taken || s->bytes - taken + weight <= s->bytes_max)
        return NULL;
    snprintf(message, sizeof message,
             "the objects take %zu MiB of memory, this one %zu MiB, and the limit is %zu MiB: delete some or raise the limit "
             "(leasehold dev --max-memory)",
             s->bytes >> 20, weight >> 20, s->bytes_max >> 20);
    return store_status_forbidden(c->type, store_meta_text(draft, "name"), message);
}

/* Validates the completed draft. Returns NULL, or a Status that describes the error. */
static json_t *check_draft(const struct store_call *c, const json_t *draft, size_t *ret_bytes)
{
    /* An Event of either API group is validated as a v1 Event, and errors name it so. */
    const struct store_type *named = store_is_kind(c->type, "Event") ? store_type(STORE_EVENTS) : c->type;
    json_t *refusal = store_status_invalid(named, named->info.kind, store_meta_text(draft, "name"), store_validate(c->type, draft, c->old));
    /* managedFields were added after the body was checked. They must not make the object so large that every later patch is rejected. */
    if (!refusal && json_object_get(store_meta(draft), "managedFields"))
        refusal = store_status_unbounded("the object with its managedFields", draft);
    return refusal ? refusal : check_size(c, draft, ret_bytes);
}

static json_t *check_namespace(const struct store_call *c)
{
    if (!c->type->info.namespaced || store_peek(c->store, STORE_NAMESPACES, NULL, c->request->namespace_))
        return NULL;
    return store_status_not_found(store_type(STORE_NAMESPACES), c->request->namespace_);
}

/* ---- create ---- */

/* Completes and stores a draft that does not replace an object. Returns NULL, or a Status that rejects it. */
static json_t *create(const struct store_call *c, json_t *draft)
{
    static const char *const dropped[] = { "resourceVersion", "deletionTimestamp", "deletionGracePeriodSeconds", "managedFields" };
    char uid[STORE_UID_BYTES], full[256];
    struct store *s = c->store;
    json_t *meta = store_meta(draft);
    size_t bytes = 0;

    generate_name(s, draft);
    for (size_t i = 0; i < sizeof dropped / sizeof dropped[0] - (is_apply(c) ? 1 : 0); i++)
        json_object_del(meta, dropped[i]);
    store_uid(s, uid);
    store_set(meta, "uid", json_string(uid));
    store_set(meta, "creationTimestamp", store_stamp(c->now_us, false));
    prepare_new(c, draft);
    /* Not for a ConfigMap: the list would name each of its keys, and the record of a group has several. */
    if (!is_apply(c) && c->request->manager && !store_is_kind(c->type, "ConfigMap"))
        store_managers_create(c, draft);

    const char *name = store_meta_text(draft, "name");
    json_t *refusal = check_draft(c, draft, &bytes);
    if (refusal)
        return refusal;
    if (store_peek(s, c->request->resource, c->request->namespace_, name))
        return store_status_exists(c->type, name);
    if (s->objects >= s->objects_max) {
        snprintf(full, sizeof full, "the store holds %zu objects, its limit: delete some or raise the limit (leasehold dev --max-objects)",
                 s->objects);
        return store_status_forbidden(c->type, name, full);
    }
    if (!c->request->dry_run) {
        store_commit(s, c->type->kind, json_incref(draft), bytes);
        c->answer->changed = true;
    }
    store_answer_object(c, 201, draft);
    return NULL;
}

json_t *store_handle_create(const struct store_call *c)
{
    json_t *refusal = NULL, *draft = decode(c, c->request->body, &refusal);
    uint64_t version = 0;

    if (!refusal)
        refusal = settle_name(c, draft);
    if (!refusal)
        refusal = check_namespace(c);
    if (!refusal && store_version_parse(store_meta_text(draft, "resourceVersion"), &version) == 0 && version != 0)
        refusal = store_refuse(500, NULL, "resourceVersion should not be set on objects to be created");
    if (!refusal)
        refusal = create(c, draft);
    json_decref(draft);
    return refusal;
}

/* ---- update ---- */

/* The comparison of compare-and-swap. Returns NULL if the draft was made from `old`, or if it has no version and this kind needs none. */
static json_t *check_version(const struct store_type *t, const json_t *draft, const json_t *old)
{
    const char *name = store_meta_text(old, "name");
    const char *text = store_meta_text(draft, "resourceVersion");
    uint64_t version = 0;

    if (text[0] != '\0' && store_version_parse(text, &version) < 0)
        return store_refuse(500, NULL, "strconv.ParseUint: parsing \"%.128s\": invalid syntax", text);
    if (version == 0 && t->update_without_version)
        return NULL;
    if (version == 0) {
        json_t *causes = store_must(json_array());
        store_cause(causes, "FieldValueInvalid", "metadata.resourceVersion", "Invalid value: 0: must be specified for an update");
        return store_status_invalid(t, t->info.plural, name, causes);
    }
    /* Versions are compared as numbers: for the real server "007" is 7, too. */
    uint64_t current = 0;
    BUG_UNLESS(store_version_parse(store_meta_text(old, "resourceVersion"), &current) == 0);
    return version == current ? NULL : store_status_conflict(t, t->info.plural, name, modified);
}

/* Returns the error if the draft cannot replace the named object, or cannot create it. Else returns NULL. */
static json_t *check_presence(const struct store_call *c, const json_t *draft, bool may_create)
{
    const char *name = c->request->name, *namespace_ = c->request->namespace_;
    const char *wanted = store_meta_text(draft, "uid"), *present = store_meta_text(c->old, "uid");
    char why[1024];

    if (!c->old && (!may_create || c->request->status))
        return store_status_not_found(c->type, name);
    if (wanted[0] == '\0' || strcmp(wanted, present) == 0)
        return c->old ? NULL : check_namespace(c);
    snprintf(why, sizeof why,
             "StorageError: invalid object, Code: 4, Key: /registry/%s/%.64s/%.253s, ResourceVersion: 0, AdditionalErrorMsg: Precondition "
             "failed: UID in precondition: %.64s, UID in object meta: %s",
             c->type->info.plural, namespace_ ? namespace_ : "", name, wanted, present);
    return store_status_conflict(c->type, c->type->info.plural, name, why);
}

/* Copies from the old object the members that only the server sets, and the parts that a write to this path cannot change. */
static void complete_update(const struct store_call *c, json_t *draft, const json_t *old)
{
    static const char *const own[] = { "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds",
                                       "generation",        "generateName",      "resourceVersion" };
    for (size_t i = 0; i < sizeof own / sizeof own[0]; i++)
        inherit(store_meta(draft), store_meta(old), own[i]);
    if (store_meta_text(draft, "uid")[0] == '\0')
        inherit(store_meta(draft), store_meta(old), "uid");
    if (store_is_kind(c->type, "Namespace")) {
        inherit(draft, old, "spec");
        inherit(draft, old, "status");
        set_name_label(draft);
    } else if (store_is_kind(c->type, "Pod")) {
        inherit(draft, old, c->request->status ? "spec" : "status");
    }
    if (c->request->status) { /* of a Pod, the only kind with a /status path */
        json_t *meta = store_must(json_copy(store_meta(old))), *managers = json_object_get(store_meta(draft), "managedFields");
        if (managers)
            store_set(meta, "managedFields", json_incref(managers));
        store_set(draft, "metadata", meta);
    }
}

/* The generation of a Pod counts the changes of its spec. */
static void count_generation(const struct store_call *c, json_t *draft, const json_t *old)
{
    const json_t *before = json_object_get(old, "spec"), *after = json_object_get(draft, "spec");
    if (!store_is_kind(c->type, "Pod") || (!before && !after) || (before && after && json_equal(before, after)))
        return;
    json_int_t generation = json_integer_value(json_object_get(store_meta(old), "generation"));
    store_set(store_meta(draft), "generation", json_integer(generation + 1));
}

/* Replaces the old object by the draft. Returns NULL, or a Status that rejects it. */
static json_t *replace(const struct store_call *c, json_t *draft)
{
    json_t *refusal = check_version(c->type, draft, c->old);
    size_t bytes = 0;

    if (refusal)
        return refusal;
    complete_update(c, draft, c->old);
    count_generation(c, draft, c->old);
    if (!is_apply(c))
        store_managers_update(c, draft);
    if ((refusal = check_draft(c, draft, &bytes)))
        return refusal;
    bool last_finalizer_gone = json_object_get(store_meta(draft), "deletionTimestamp") && !json_object_get(store_meta(draft), "finalizers");
    if (json_equal(draft, c->old) && !last_finalizer_gone) { /* a write without a change keeps its version */
        store_answer_object(c, 200, c->old);
        return NULL;
    }
    c->answer->changed = !c->request->dry_run;
    if (c->answer->changed && last_finalizer_gone) {
        store_remove(c->store, c->type->kind, c->position);
        store_close_gaps(c->store, c->type->kind, c->position, c->position + 1);
    } else if (c->answer->changed) {
        store_commit(c->store, c->type->kind, json_incref(draft), bytes);
    }
    store_answer_object(c, 200, draft);
    return NULL;
}

json_t *store_handle_update(const struct store_call *c)
{
    json_t *refusal = NULL, *draft = decode(c, c->request->body, &refusal);

    if (!refusal)
        refusal = settle_name(c, draft);
    if (!refusal)
        refusal = check_presence(c, draft, c->type->create_on_update);
    if (!refusal)
        refusal = c->old ? replace(c, draft) : create(c, draft);
    json_decref(draft);
    return refusal;
}

/* ---- patch ---- */

/* Returns the 422 for a patch whose result is not a valid object. Takes ownership of the Status that rejected the result. */
static json_t *status_unpatchable(json_t *status)
{
    json_t *causes = store_must(json_array());
    const char *why = store_string(status, "message");
    char message[512];

    snprintf(message, sizeof message, " \"\" is invalid: patch: Invalid value: %.400s", why);
    store_cause(causes, "FieldValueInvalid", "patch", "Invalid value: %.400s", why);
    json_t *invalid = store_status(422, "Invalid", message, store_must(json_pack("{s:o}", "causes", causes)));
    json_decref(status);
    return invalid;
}

/* Applies the patch. Returns the result as a body, or NULL with a Status set. */
static json_t *patched(const struct store_call *c, json_t **ret_status)
{
    const struct store_request *r = c->request;
    char error[512];

    if (r->patch == STORE_PATCH_STRATEGIC)
        *ret_status = store_status_unbounded("the patch", r->body);
    else if (!store_shallow(r->body, STORE_DEPTH_MAX))
        *ret_status = store_status_bad_request("the patch is nested deeper than %d levels", (int)STORE_DEPTH_MAX);
    if (*ret_status)
        return NULL;
    json_t *view = store_view(c->type, c->old), *body = NULL;
    if (r->patch == STORE_PATCH_MERGE) {
        if (json_is_object(r->body))
            body = store_patch_merge(view, r->body);
        else
            *ret_status = store_status_bad_request("error decoding patch: a merge patch is a JSON object");
    } else if (r->patch == STORE_PATCH_STRATEGIC) {
        body = store_patch_strategic(c->type->message, view, r->body, error, sizeof error);
        if (!body)
            *ret_status = store_status_bad_request("error decoding patch: %s", error);
    } else {
        switch (store_patch_json(view, r->body, &body, error, sizeof error)) {
        case STORE_PATCH_DONE:
            break;
        case STORE_PATCH_MALFORMED:
            *ret_status = json_is_array(r->body) ? store_status(422, "Invalid", error, NULL)
                                                 : store_status_bad_request("error decoding patch: %s", error);
            break;
        case STORE_PATCH_TOO_LONG:
            *ret_status = store_status(413, "RequestEntityTooLarge", error, NULL);
            break;
        case STORE_PATCH_REFUSED: /* the real server does not name the operation either */
            *ret_status =
                store_status(422, "Invalid", "the server rejected our request due to an error in our request", store_must(object_new()));
            break;
        }
    }
    json_decref(view);
    return body;
}

/* ---- server-side apply ---- */

/* Returns the error for a body that cannot be applied, or NULL. */
static json_t *check_applied(const struct store_call *c, const json_t *body)
{
    const json_t *managers = json_object_get(store_meta(body), "managedFields");

    if (json_is_object(body) && (!json_is_string(json_object_get(body, "kind")) || !json_is_string(json_object_get(body, "apiVersion"))))
        return store_status_bad_request("invalid object type: an applied object has to say its apiVersion and kind");
    if (managers && !json_is_null(managers))
        return store_status_bad_request("metadata.managedFields must be nil");
    if (c->type->is_other_form)
        return store_refuse(415, "UnsupportedMediaType", "an Event is applied in its v1 form here");
    return NULL;
}

/* Returns a copy of the body without the parts that a write to this path cannot change. */
static json_t *reached(const struct store_call *c)
{
    bool is_status = c->request->status;
    json_t *body = store_must(json_copy((json_t *)(uintptr_t)c->request->body));
    if (store_is_kind(c->type, "Namespace") || is_status)
        json_object_del(body, "spec");
    if (store_is_kind(c->type, "Namespace") || (store_is_kind(c->type, "Pod") && !is_status))
        json_object_del(body, "status");
    return body;
}

/* Returns the error for an object that cannot be applied, or NULL. */
static json_t *check_applied_object(const struct store_call *c, json_t *applied)
{
    char wrong[SCHEMA_PATH_BYTES + 64];

    if (store_meta_text(applied, "name")[0] == '\0')
        store_set(store_meta(applied), "name", store_text(c->request->name));
    json_t *refusal = settle_name(c, applied);
    if (!refusal && !store_fields_check_items(c->type->message, applied, wrong, sizeof wrong))
        refusal = store_status_bad_request("%s", wrong);
    return refusal || c->old ? refusal : check_presence(c, applied, true);
}

static json_t *handle_apply(const struct store_call *c)
{
    json_t *draft = NULL, *applied = NULL, *body = reached(c), *refusal = check_applied(c, body);

    if (!refusal)
        applied = decode(c, body, &refusal);
    if (!refusal)
        refusal = check_applied_object(c, applied);
    if (!refusal)
        draft = store_managers_apply(c, body, applied, &refusal);
    if (!refusal)
        refusal = c->old ? replace(c, draft) : create(c, draft);
    json_decref(draft);
    json_decref(applied);
    json_decref(body);
    return refusal;
}

json_t *store_handle_patch(const struct store_call *c)
{
    json_t *refusal = NULL, *draft = NULL;

    if (c->request->patch == STORE_PATCH_APPLY)
        return handle_apply(c);
    if (!c->old)
        return store_status_not_found(c->type, c->request->name);
    json_t *body = patched(c, &refusal);
    if (body)
        draft = decode(c, body, &refusal);
    if (body && !draft && json_integer_value(json_object_get(refusal, "code")) == 400)
        refusal = status_unpatchable(refusal);
    json_decref(body);
    if (!refusal)
        refusal = settle_name(c, draft);
    if (!refusal)
        refusal = replace(c, draft);
    json_decref(draft);
    return refusal;
}
