/* A document, a line's end, and a patch of it in each of the four kinds: inputs stay as they are, a refusal has a sentence, and a merge
 * or an apply done twice is one done once. */
#include "fuzz.h"
#include "fake/store/fields.h"
#include "fake/store/patch.h"
#include "fake/store/store.h"
#include "fake/store/strategic.h"

static void merge(const json_t *document, const json_t *patch)
{
    json_t *once = store_patch_merge(document, patch);
    MUST(once != NULL);
    json_t *twice = store_patch_merge(once, patch);
    MUST(twice && json_equal(once, twice));
    json_decref(once);
    json_decref(twice);
}

static void operations(const json_t *document, const json_t *patch)
{
    char error[512] = "";
    json_t *patched = NULL;
    enum store_patch_outcome outcome = store_patch_json(document, patch, &patched, error, sizeof error);
    MUST((outcome == STORE_PATCH_DONE) == (patched != NULL) && (outcome == STORE_PATCH_DONE) == (error[0] == '\0'));
    MUST(!patched || store_shallow(patched, STORE_DEPTH_MAX + 1));
    json_decref(patched);
}

static void strategic(const json_t *document, const json_t *patch)
{
    static const struct schema_message *const kinds[] = { &schema_pod, &schema_configmap, &schema_lease, &schema_namespace, &schema_event };
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        char error[512] = "";
        json_t *patched = store_patch_strategic(kinds[i], document, patch, error, sizeof error);
        MUST((patched != NULL) == (error[0] == '\0'));
        json_decref(patched);
    }
}

/* The laws of sets hold for the fields of any two objects. */
static void fields(const json_t *document, const json_t *patch)
{
    json_t *a = store_fields(&schema_pod, document), *b = store_fields(&schema_pod, patch);
    json_t *rest = store_fields_minus(a, b), *common = store_fields_common(a, b), *whole = store_fields_union(rest, common);
    MUST(json_equal(whole, a));
    json_t *const sets[] = { a, b, rest, common, whole };
    for (size_t i = 0; i < sizeof sets / sizeof sets[0]; i++)
        json_decref(sets[i]);
}

/* The document is created, the patch applied twice by force. */
static void apply(const json_t *document, const json_t *patch)
{
    const struct store_options options = { .first_version = 1, .seed = 1 };
    struct store_request r = { .verb = STORE_CREATE, .resource = STORE_PODS, .namespace_ = "default", .body = document };
    struct store_answer answer = {};
    struct store *store = store_open(&options, 0);

    store_handle(store, &r, 0, &answer);
    store_answer_clear(&answer);
    r = (struct store_request){ .verb = STORE_PATCH,
                                .resource = STORE_PODS,
                                .namespace_ = "default",
                                .name = "p",
                                .patch = STORE_PATCH_APPLY,
                                .force = true,
                                .manager = "m",
                                .body = patch };
    store_handle(store, &r, 0, &answer);
    int code = answer.code;
    store_answer_clear(&answer);
    store_handle(store, &r, 0, &answer);
    MUST(code >= 300 || (answer.code == 200 && !answer.changed));
    store_answer_clear(&answer);
    store_close(store);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *line = size > 0 ? memchr(data, '\n', size) : NULL;
    if (!line)
        return 0;
    size_t first = (size_t)(line - data);
    json_t *document = json_loadb((const char *)data, first, 0, NULL);
    json_t *patch = json_loadb((const char *)line + 1, size - first - 1, 0, NULL);
    /* As the store does before any patch. */
    if (json_is_object(document) && patch && store_shallow(document, STORE_DEPTH_MAX) && store_shallow(patch, STORE_DEPTH_MAX)) {
        json_t *before = json_deep_copy(document), *asked = json_deep_copy(patch);
        MUST(before && asked);
        if (json_is_object(patch)) {
            merge(document, patch);
            strategic(document, patch);
            fields(document, patch);
        }
        apply(document, patch);
        operations(document, patch);
        MUST(json_equal(before, document) && json_equal(asked, patch));
        json_decref(before);
        json_decref(asked);
    }
    json_decref(document);
    json_decref(patch);
    return 0;
}
