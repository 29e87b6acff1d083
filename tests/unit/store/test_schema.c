/* The table of fields: what must hold for all messages, and how places are named. */
#include "world.h"

#include "wire/schema.h"

/* Checks a message and those within it. */
static void check_message(const struct schema_message *message)
{
    for (const struct schema_field *f = message->fields; f->name; f++) {
        bool is_list = (f->flags & SCHEMA_LIST) != 0;

        assert_ptr_equal(schema_field(message, f->name), f); /* no name twice */
        for (const struct schema_field *other = message->fields; other < f; other++)
            assert_true(f->number == 0 || f->number != other->number);
        assert_true(is_list || !f->merge_key);
        assert_true(f->merge_key || (f->flags & (SCHEMA_ATOMIC | SCHEMA_SHARED_KEY)) == 0);
        assert_true(f->type == SCHEMA_MESSAGE || !f->message);
        /* Protobuf is read along this table, and a message without fields could not be. */
        assert_true(f->type != SCHEMA_MESSAGE || f->message || message->is_partial);
        if (f->message && f->merge_key && !message->is_partial)
            assert_non_null(schema_field(f->message, f->merge_key));
        if (f->message)
            check_message(f->message);
    }
}

static void every_message_is_consistent(void **)
{
    static const struct {
        const char *api_version, *kind;
    } kinds[] = { { "coordination.k8s.io/v1", "Lease" },
                  { "v1", "ConfigMap" },
                  { "v1", "Pod" },
                  { "v1", "Namespace" },
                  { "v1", "Event" },
                  { "events.k8s.io/v1", "Event" },
                  { "any", "DeleteOptions" },
                  { "authorization.k8s.io/v1", "SelfSubjectAccessReview" },
                  { "authorization.k8s.io/v1", "SelfSubjectRulesReview" },
                  { "authentication.k8s.io/v1", "SelfSubjectReview" } };
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        const struct schema_message *message = schema_find(kinds[i].api_version, kinds[i].kind);
        assert_non_null(message);
        check_message(message);
    }
    assert_null(schema_find("v1", "Lease"));
    assert_null(schema_find("v1", "Secret"));
}

static void every_resource_has_the_message_of_its_kind(void **)
{
    for (int i = 0; i < STORE_RESOURCES; i++) {
        const struct store_resource_info *info = store_resource_info((enum store_resource)i);
        assert_non_null(schema_find(info->api_version, info->kind));
    }
}

/* Both forms of an Event have the same fields: each of the newer form is stored under a name of v1, with the same type. */
static void events_have_the_same_fields_in_both_forms(void **)
{
    for (const struct schema_field *f = schema_event_k8s.fields; f->name; f++) {
        const struct schema_field *stored = schema_field(&schema_event, f->stored ? f->stored : f->name);
        assert_non_null(stored);
        assert_int_equal(stored->type, f->type);
        assert_ptr_equal(stored->message, f->message);
    }
}

static void places_are_named_by_their_path(void **)
{
    char path[SCHEMA_PATH_BYTES], name[2 * SCHEMA_PATH_BYTES];
    struct schema_place whole = { .message = &schema_pod };
    struct schema_place spec = schema_below(&whole, "spec"), containers = schema_below(&spec, "containers");

    schema_path(&whole, path);
    assert_string_equal(path, "");
    schema_path(&containers, path);
    assert_string_equal(path, "spec.containers");
    assert_string_equal(containers.field->merge_key, "name");

    memset(name, 'x', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    struct schema_place unknown = schema_below(&containers, name), deeper = schema_below(&unknown, name);
    assert_null(unknown.field);
    schema_path(&deeper, path); /* longer than any path of the table, and cut off */
    assert_int_equal(strlen(path), SCHEMA_PATH_BYTES - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_message_is_consistent),
        cmocka_unit_test(every_resource_has_the_message_of_its_kind),
        cmocka_unit_test(events_have_the_same_fields_in_both_forms),
        cmocka_unit_test(places_are_named_by_their_path),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
