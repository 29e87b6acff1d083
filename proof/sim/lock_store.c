/* The lock as a Lease in the production store: requests are objects built by the production dialect, answers are read by it. */
#include "sim/lock_store.h"

#include <jansson.h>
#include <string.h>

#include "base/time.h"
#include "base/bug.h"
#include "fake/store/store.h"
#include "wire/dialect.h"
#include "wire/managers.h"
#include "wire/mark.h"
#include "wire/object.h"
#include "base/time_text.h"

static const char namespace_[] = "default", name[] = "lock", label[] = "leasehold.dev/kind";

static void ask(struct lock *l, enum store_verb verb, const json_t *body, const char *manager, int64_t wall_us, struct store_answer *ret)
{
    struct store_request request = { .verb = verb, .resource = STORE_LEASES, .namespace_ = namespace_, .body = body, .manager = manager };
    if (verb != STORE_CREATE)
        request.name = name;
    store_handle(l->store, &request, wall_us, ret);
}

/* Converts the store's answer, and takes ownership of its object. */
static void fill(struct store_answer *answer, struct lock_answer *ret)
{
    *ret = (struct lock_answer){ .code = answer->code };
    if (answer->code != 200 && answer->code != 201) {
        store_answer_clear(answer);
        return;
    }
    dialect_lease.read(answer->body, NULL, &ret->record);
    BUG_UNLESS(object_version(answer->body, &ret->version) == 0);
    managers_read_author(answer->body, &ret->version);
    ret->object = answer->body;
}

static void refresh(struct lock *l)
{
    struct lock_answer now;
    lock_store_read(l, &now);
    l->record = now.record;
    l->version = now.version;
    l->revision = store_version(l->store);
    lock_store_drop(now.object);
}

int lock_store_open(struct lock *l, uint64_t seed)
{
    struct store_options options = { .first_version = l->revision, .seed = seed };
    l->store = store_open(&options, 0);
    l->revision = store_version(l->store);
    return 0;
}

void lock_store_close(struct lock *l)
{
    l->store = store_close(l->store);
}

void lock_store_read(struct lock *l, struct lock_answer *ret)
{
    struct store_answer answer;
    ask(l, STORE_GET, NULL, NULL, 0, &answer);
    fill(&answer, ret);
}

static void set_time(json_t *spec, const char *key, int64_t us)
{
    char text[TIME_TEXT_MICRO_SIZE];
    time_text_format(us, text);
    json_object_set_new(spec, key, json_string(text));
}

void lock_store_put_plain(json_t *object, const struct record *r)
{
    json_t *spec = json_object_get(object, "spec");
    if (!json_is_object(spec)) {
        json_object_set_new(object, "spec", json_object());
        spec = json_object_get(object, "spec");
    }
    json_object_set_new(spec, "holderIdentity", json_string(r->holder));
    json_object_set_new(spec, "leaseDurationSeconds", json_integer(r->duration_ms / MS_PER_S));
    json_object_set_new(spec, "leaseTransitions", json_integer(r->transitions));
    set_time(spec, "acquireTime", r->acquire_us);
    set_time(spec, "renewTime", r->renew_us);
}

void lock_store_write(struct lock *l, const struct election_write *write, const void *object, bool marks, const char *writer,
                      int64_t wall_us, struct lock_answer *ret)
{
    bool create = write->kind == ELECTION_WRITE_CREATE;
    json_t *body = create ? dialect_new_object(&dialect_lease, namespace_, name) : json_deep_copy(object);
    BUG_UNLESS(body);
    if (!create) {
        struct record_version base;
        /* A write must be made from the object that the decision was made on (safety rule "compare and swap"). */
        BUG_UNLESS(object_version(body, &base) == 0 && record_version_equal(&base, &write->base));
        if (marks && write->base.author)
            managers_extract(body, &base);
        else /* as other electors and earlier releases do, so that a Lease without authors stays so */
            object_drop_managed_fields(body);
    }
    if (marks)
        BUG_UNLESS(dialect_lease.put(body, NULL, &write->record, writer) == 0);
    else
        lock_store_put_plain(body, &write->record);
    struct store_answer answer;
    ask(l, create ? STORE_CREATE : STORE_UPDATE, body, marks ? "leasehold" : "elector", wall_us, &answer);
    json_decref(body);
    fill(&answer, ret);
    refresh(l);
}

static void edit_spec(json_t *object, enum lock_edit edit, const char *ghost, struct prng *random, int64_t wall_us)
{
    json_t *spec = json_object_get(object, "spec");
    switch (edit) {
    case LOCK_EMPTY:
        json_object_del(spec, "holderIdentity");
        break;
    case LOCK_WIPE:
        json_object_set_new(spec, "holderIdentity", json_string(""));
        json_object_set_new(spec, "leaseDurationSeconds", json_integer(1));
        set_time(spec, "acquireTime", wall_us);
        set_time(spec, "renewTime", wall_us);
        break;
    case LOCK_CLEAR:
        json_object_set_new(object, "spec", json_object());
        break;
    case LOCK_DURATION:
        json_object_set_new(spec, "leaseDurationSeconds", json_integer(prng_chance(random, 500000) ? 1 : 2));
        break;
    case LOCK_NO_DURATION:
        json_object_del(spec, "leaseDurationSeconds");
        break;
    case LOCK_LONGER:
        json_object_set_new(spec, "leaseDurationSeconds", json_integer(30));
        break;
    case LOCK_MISTYPE:
        json_object_set_new(spec, "leaseDurationSeconds", json_integer(LOCK_MISTYPED_S));
        break;
    case LOCK_GARBAGE:
        json_object_set_new(spec, "renewTime", json_string("yesterday"));
        break;
    default:
        json_object_set_new(spec, "holderIdentity", json_string(ghost));
        break;
    }
}

static void edit_metadata(json_t *object, enum lock_edit edit, struct prng *random)
{
    json_t *metadata = json_object_get(object, "metadata");
    const char *part = edit == LOCK_LABEL ? "labels" : "annotations";
    if (!json_object_get(metadata, part))
        json_object_set_new(metadata, part, json_object());
    json_t *map = json_object_get(metadata, part);
    if (edit == LOCK_UNMARK)
        json_object_del(map, MARK_ANNOTATION);
    else if (edit == LOCK_TOUCH)
        json_object_set_new(map, "example.com/touched", json_sprintf("%lld", (long long)prng_range(random, 0, INT32_MAX)));
    else
        json_object_set_new(map, label, json_string(object_says(map, label, "no") ? "lock" : "no"));
}

/* Sets leaseDurationSeconds to the duration in our mark. */
static void mend_duration(json_t *object)
{
    struct record r;
    dialect_lease.read(object, NULL, &r);
    if (r.kind == RECORD_HELD && r.mark.present)
        json_object_set_new(json_object_get(object, "spec"), "leaseDurationSeconds", json_integer(r.mark.duration_ms / MS_PER_S));
}

void lock_store_edit_object(json_t *object, enum lock_edit edit, const char *ghost, struct prng *random, int64_t wall_us)
{
    if (edit == LOCK_UNMARK || edit == LOCK_TOUCH || edit == LOCK_LABEL)
        edit_metadata(object, edit, random);
    else if (edit == LOCK_MEND)
        mend_duration(object);
    else
        edit_spec(object, edit, ghost, random, wall_us);
}

/* Removes what the server has added to an object, so that it can be created again. */
static void strip(json_t *object)
{
    json_t *metadata = json_object_get(object, "metadata");
    static const char *const of_the_server[] = { "uid", "resourceVersion", "creationTimestamp", "managedFields", "generation" };
    for (size_t i = 0; i < sizeof of_the_server / sizeof *of_the_server; i++)
        json_object_del(metadata, of_the_server[i]);
}

void lock_store_put(struct store *store, const struct store_request *lock, json_t *object, bool anew, int64_t wall_us)
{
    struct store_answer answer;
    struct store_request request = *lock;
    bool stands = store_peek(store, lock->resource, lock->namespace_, lock->name);
    if (stands && (!object || anew)) {
        request.verb = STORE_DELETE;
        store_handle(store, &request, wall_us, &answer);
        store_answer_clear(&answer);
    }
    if (!object)
        return;
    if (!stands || anew) {
        strip(object);
        request.name = NULL;
    }
    /* Some edits have no effect, since the server rejects them from an operator, too (garbage, a duration of 0). */
    request.verb = request.name ? STORE_UPDATE : STORE_CREATE;
    request.body = object;
    request.manager = lock->manager ? lock->manager : "kubectl-edit";
    store_handle(store, &request, wall_us, &answer);
    store_answer_clear(&answer);
}

void lock_store_forge(struct store *store, const struct store_request *lock, const json_t *old, int64_t wall_us)
{
    json_t *authors = json_object_get(json_object_get(old, "metadata"), "managedFields");
    json_t *object = json_deep_copy(store_peek(store, lock->resource, lock->namespace_, lock->name));
    if (object && authors) {
        json_object_set(json_object_get(object, "metadata"), "managedFields", authors);
        lock_store_put(store, lock, object, false, wall_us);
    }
    json_decref(object);
}

json_t *lock_store_manifest(const struct dialect *dialect, const char *lock_name, const json_t *present, struct prng *random)
{
    json_t *version = json_object_get(json_object_get(present, "metadata"), "resourceVersion");
    json_t *labels = prng_chance(random, 500000) ? NULL : json_pack("{s:s}", "app", "reports");
    return json_pack("{s:s,s:s,s:{s:s,s:O*,s:o*}}", "apiVersion", dialect->api_version, "kind", dialect->kind, "metadata", "name",
                     lock_name, "resourceVersion", version, "labels", labels);
}

void *lock_store_present(const struct lock *l)
{
    return json_incref((json_t *)store_peek(l->store, STORE_LEASES, namespace_, name));
}

void lock_store_put_back(json_t *object, const json_t *old)
{
    static const char *const parts[] = { "spec", "data" };
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        json_t *was = json_object_get(old, parts[i]);
        if (was)
            json_object_set_new(object, parts[i], json_deep_copy(was));
        else
            json_object_del(object, parts[i]);
    }
    json_t *notes = json_object_get(json_object_get(old, "metadata"), "annotations"), *metadata = json_object_get(object, "metadata");
    if (notes)
        json_object_set_new(metadata, "annotations", json_deep_copy(notes));
    else
        json_object_del(metadata, "annotations");
}

bool lock_store_edit(struct lock *l, enum lock_edit edit, const char *ghost, const void *old, struct prng *random, int64_t wall_us)
{
    const struct store_request lock = { .resource = STORE_LEASES, .namespace_ = namespace_, .name = name };
    const json_t *stored = store_peek(l->store, STORE_LEASES, namespace_, name);
    struct record before = l->record;
    struct record_version version = l->version;
    bool anew = !stored || lock_edit_creates(edit);
    json_t *object = NULL;
    if (edit == LOCK_RECREATE || edit == LOCK_REPLACE) {
        object = lock_store_manifest(&dialect_lease, name, stored, random);
    } else if (old && anew) {
        object = json_deep_copy(old);
        json_object_del(json_object_get(object, "metadata"), "labels");
    } else if (old) {
        object = json_deep_copy(stored);
        lock_store_put_back(object, old);
    } else if (edit != LOCK_DELETE) {
        object = json_deep_copy(stored);
        lock_store_edit_object(object, edit, ghost, random, wall_us);
    }
    lock_store_put(l->store, &lock, object, anew, wall_us);
    json_decref(object);
    if (edit == LOCK_FORGE)
        lock_store_forge(l->store, &lock, old, wall_us);

    refresh(l);
    return !record_equal(&before, &l->record) || strcmp(version.uid, l->version.uid) != 0;
}

void lock_store_drop(void *object)
{
    json_decref(object);
}

void *lock_store_hold(void *object)
{
    return json_incref(object);
}
