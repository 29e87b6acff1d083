/* When a write may make managedFields short, and what it then sends. */
#include "cmocka_all.h"
#include "wire/managers.h"
#include "wire/object.h"
#include "wire/protobuf.h"

#define ENTRY(manager, operation, more, fields)                                                                                            \
    "{\"manager\":\"" manager "\",\"operation\":\"" operation                                                                              \
    "\",\"apiVersion\":\"coordination.k8s.io/v1\",\"time\":\"2026-12-20T02:01:07Z\",\"fieldsType\":\"FieldsV1\"," more                     \
    "\"fieldsV1\":{" fields "}}"
#define UPDATE(manager, fields) ENTRY(manager, "Update", "", fields)
#define SPEC                                                                                                                               \
    "\"f:spec\":{\"f:acquireTime\":{},\"f:holderIdentity\":{},\"f:leaseDurationSeconds\":{},\"f:leaseTransitions\":{},\"f:renewTime\":{}}"
#define METADATA(fields) "\"f:metadata\":{" fields "}"
#define TERM METADATA("\"f:annotations\":{\".\":{},\"f:leasehold.dev/term\":{},\"f:leasehold.dev/handover\":{}}")
#define SHORT "\"f:spec\":{\"f:renewTime\":{}}"
#define OURS UPDATE("leasehold", TERM "," SPEC)

static json_t *object_with(const char *api_version, const char *kind, const char *managers)
{
    char text[4096];
    json_t *object = NULL;
    int size = snprintf(text, sizeof text,
                        "{\"apiVersion\":\"%s\",\"kind\":\"%s\",\"metadata\":{\"name\":\"g\",\"managedFields\":[%s]},\"spec\":{}}",
                        api_version, kind, managers);
    assert_in_range(size, 1, sizeof text - 1);
    assert_int_equal(object_parse(text, (size_t)size, &object), 0);
    return object;
}

static json_t *lease_with(const char *managers)
{
    return object_with("coordination.k8s.io/v1", "Lease", managers);
}

static bool can_be_short(json_t *object)
{
    bool result = managers_can_be_short(object);
    json_decref(object);
    return result;
}

static void a_list_of_electors_can_be_short(void **)
{
    assert_true(can_be_short(lease_with(OURS)));
    assert_true(can_be_short(lease_with(UPDATE("leasehold", TERM "," SHORT))));
    assert_true(
        can_be_short(lease_with(UPDATE("elector", "\"f:spec\":{\"f:holderIdentity\":{}}") "," UPDATE("leasehold", TERM "," SHORT))));
    assert_true(can_be_short(lease_with(OURS "," UPDATE("other", METADATA("\"f:annotations\":{\"f:leasehold.dev/tries\":{}}")))));
    assert_true(can_be_short(lease_with(UPDATE("leasehold", METADATA("\"f:annotations\":{\"f:leasehold.dev/stop\":{}}") "," SPEC))));
    assert_true(can_be_short(lease_with(UPDATE("leasehold", METADATA("\"f:annotations\":{\"f:leasehold.dev/named\":{}}") "," SPEC))));
}

static void what_others_need_stays(void **)
{
    static const char *const lists[] = {
        "",
        "7",
        "{}",
        UPDATE("leasehold", SHORT), /* already short */
        UPDATE("leasehold", TERM),  /* does not say who renews */
        UPDATE("leasehold", SPEC) "," UPDATE("elector", SPEC),
        UPDATE("elector", "\"f:spec\":{\"f:holderIdentity\":{}}"),
        OURS "," ENTRY("flux", "Apply", "", METADATA("\"f:annotations\":{\"f:leasehold.dev/term\":{}}")),
        ENTRY("leasehold", "Apply", "", SPEC),
        ENTRY("leasehold", "Update", "\"subresource\":\"status\",", SPEC),
        OURS "," UPDATE("kubectl-label", METADATA("\"f:labels\":{\"f:team\":{}}")),
        OURS "," UPDATE("kubectl-annotate", METADATA("\"f:annotations\":{\"f:note\":{}}")),
        OURS
        "," UPDATE("kubectl-client-side-apply", METADATA("\"f:annotations\":{\"f:kubectl.kubernetes.io/last-applied-configuration\":{}}")),
        OURS "," UPDATE("kubectl-annotate", METADATA("\"f:annotations\":{\"f:leasehold.dev.example/note\":{}}")),
        OURS "," UPDATE("argo", METADATA("\"f:ownerReferences\":{}")),
        OURS "," UPDATE("new", "\"f:spec\":{\"f:strategy\":{}}"),
        OURS "," UPDATE("new", "\"f:status\":{}"),
        OURS ",{\"manager\":\"new\",\"operation\":\"Update\"}",
        OURS ",7",
    };
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        if (can_be_short(lease_with(lists[i])))
            fail_msg("would be made short: %s", lists[i]);
    assert_false(can_be_short(object_with("v1", "ConfigMap", OURS)));
    assert_false(can_be_short(object_with("example.com/v1", "Lease", OURS)));
}

static void the_next_write_sends_who_renews_and_no_more(void **)
{
    struct record_version version = { .resource_version = 7 };
    json_t *object = lease_with(UPDATE("elector", "\"f:spec\":{\"f:holderIdentity\":{}}") "," OURS);
    json_t *expected = lease_with(UPDATE("leasehold", SHORT));
    managers_extract(object, &version);
    assert_true(json_equal(object, expected));
    assert_int_equal(version.resource_version, 7);
    assert_int_equal(version.author, RECORD_BY_LEASEHOLD);
    assert_true(version.author == managers_author("") && version.author == managers_author("leasehold/0.1.0 (a)"));
    assert_true(version.author != managers_author("other/0.1.0") && managers_author("l\xc3\xa9/0.1.0") == 0);
    managers_extract(expected, &version); /* the short list names the same author */
    assert_int_equal(version.author, RECORD_BY_LEASEHOLD);
    assert_null(json_object_get(json_object_get(expected, "metadata"), "managedFields"));
    json_decref(object);
    json_decref(expected);
}

static void a_list_that_stays_is_not_sent(void **)
{
    struct record_version version = {};
    json_t *object = lease_with(OURS "," UPDATE("kubectl-label", METADATA("\"f:labels\":{\"f:team\":{}}")));
    managers_extract(object, &version);
    assert_null(json_object_get(json_object_get(object, "metadata"), "managedFields"));
    assert_int_equal(version.author, RECORD_BY_LEASEHOLD);
    json_decref(object);
}

static void the_first_list_names_no_author_and_fits_into_protobuf(void **)
{
    struct record_version version = {};
    size_t size = 0;
    json_t *object = lease_with(""), *sent = NULL;
    json_object_set_new(json_object_get(object, "spec"), "renewTime", json_string("2026-12-20T02:01:07.000000Z"));
    managers_extract(object, &version);
    char *body = protobuf_encode(object, &size);
    assert_non_null(body);
    assert_int_equal(object_parse(body, size, &sent), 0);
    assert_int_equal(json_array_size(json_object_get(json_object_get(sent, "metadata"), "managedFields")), 1);
    managers_read_author(sent, &version);
    assert_int_equal(version.author, 0);
    free(body);
    json_decref(sent);
    json_decref(object);
}

/* The server notes who has changed which key, but not who wrote the same timestamp again. */
static void a_configmap_names_no_author(void **)
{
    struct record_version version = {};
    json_t *object = NULL;
    static const char text[] = "{\"metadata\":{\"managedFields\":[" UPDATE("leasehold", "\"f:data\":{\"f:leader.pod.g\":{}}") "]}}";
    assert_int_equal(object_parse(text, sizeof text - 1, &object), 0);
    managers_extract(object, &version);
    assert_int_equal(version.author, 0);
    json_decref(object);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_list_of_electors_can_be_short),
        cmocka_unit_test(what_others_need_stays),
        cmocka_unit_test(the_next_write_sends_who_renews_and_no_more),
        cmocka_unit_test(a_list_that_stays_is_not_sent),
        cmocka_unit_test(the_first_list_names_no_author_and_fits_into_protobuf),
        cmocka_unit_test(a_configmap_names_no_author),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
