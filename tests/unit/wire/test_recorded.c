/* A lock as kube-apiserver 1.36.3 has sent it, in JSON and in protobuf: both mean the same to us. */
#include "cmocka_all.h"
#include "wire/object.h"
#include "wire/protobuf.h"
#include "wire/status.h"
#include "wire/watch.h"

/* clang-format off */
static const char json_watch[] =
    "{\"type\":\"ADDED\",\"object\":{\"kind\":\"Lease\",\"apiVersion\":\"coordination.k8s.io/v1\",\"metadata\":{\"name\":\"g\""
    ",\"namespace\":\"default\",\"uid\":\"0ce6c715-4d6b-4ab5-93ad-32f8c549ed3b\",\"resourceVersion\":\"208\",\"creationTimesta"
    "mp\":\"2026-12-23T16:17:37Z\",\"labels\":{\"team\":\"x\"},\"annotations\":{\"leasehold.dev/term\":\"{\\\"holder\\\":\\\"a"
    "\\\",\\\"nonce\\\":\\\"6b80427ea3c80000\\\",\\\"transitions\\\":0,\\\"leaseDurationMs\\\":15000,\\\"released\\\":false,\\"
    "\"token\\\":\\\"207\\\"}\"},\"managedFields\":[{\"manager\":\"leasehold\",\"operation\":\"Update\",\"apiVersion\":\"coord"
    "ination.k8s.io/v1\",\"time\":\"2026-12-23T16:17:37Z\",\"fieldsType\":\"FieldsV1\",\"fieldsV1\":{\"f:metadata\":{\"f:annot"
    "ations\":{\".\":{},\"f:leasehold.dev/term\":{}},\"f:labels\":{\".\":{},\"f:team\":{}}},\"f:spec\":{\"f:acquireTime\":{},\""
    "f:holderIdentity\":{},\"f:leaseDurationSeconds\":{},\"f:leaseTransitions\":{},\"f:renewTime\":{}}}}]},\"spec\":{\"holderI"
    "dentity\":\"a\",\"leaseDurationSeconds\":15,\"acquireTime\":\"2026-12-23T10:00:00.000001Z\",\"renewTime\":\"2026-12-23T10"
    ":00:00.123456Z\",\"leaseTransitions\":0}}}\n"
    "{\"type\":\"MODIFIED\",\"object\":{\"kind\":\"Lease\",\"apiVersion\":\"coordination.k8s.io/v1\",\"metadata\":{\"name\":\""
    "g\",\"namespace\":\"default\",\"uid\":\"0ce6c715-4d6b-4ab5-93ad-32f8c549ed3b\",\"resourceVersion\":\"209\",\"creationTime"
    "stamp\":\"2026-12-23T16:17:37Z\",\"labels\":{\"team\":\"x\"},\"annotations\":{\"leasehold.dev/term\":\"{\\\"holder\\\":\\"
    "\"a\\\",\\\"nonce\\\":\\\"6b80427ea3c80000\\\",\\\"transitions\\\":0,\\\"leaseDurationMs\\\":15000,\\\"released\\\":false"
    ",\\\"token\\\":\\\"207\\\"}\"},\"managedFields\":[{\"manager\":\"leasehold\",\"operation\":\"Update\",\"apiVersion\":\"co"
    "ordination.k8s.io/v1\",\"time\":\"2026-12-23T16:17:37Z\",\"fieldsType\":\"FieldsV1\",\"fieldsV1\":{\"f:metadata\":{\"f:an"
    "notations\":{\".\":{},\"f:leasehold.dev/term\":{}},\"f:labels\":{\".\":{},\"f:team\":{}}},\"f:spec\":{\"f:acquireTime\":{"
    "},\"f:holderIdentity\":{},\"f:leaseDurationSeconds\":{},\"f:leaseTransitions\":{},\"f:renewTime\":{}}}}]},\"spec\":{\"hol"
    "derIdentity\":\"a\",\"leaseDurationSeconds\":15,\"acquireTime\":\"2026-12-23T10:00:00.000001Z\",\"renewTime\":\"2026-12-2"
    "3T10:00:03.000000Z\",\"leaseTransitions\":0}}}\n";
static const char json_get[] =
    "{\"kind\":\"Lease\",\"apiVersion\":\"coordination.k8s.io/v1\",\"metadata\":{\"name\":\"g\",\"namespace\":\"default\",\"ui"
    "d\":\"0ce6c715-4d6b-4ab5-93ad-32f8c549ed3b\",\"resourceVersion\":\"209\",\"creationTimestamp\":\"2026-12-23T16:17:37Z\",\""
    "labels\":{\"team\":\"x\"},\"annotations\":{\"leasehold.dev/term\":\"{\\\"holder\\\":\\\"a\\\",\\\"nonce\\\":\\\"6b80427ea"
    "3c80000\\\",\\\"transitions\\\":0,\\\"leaseDurationMs\\\":15000,\\\"released\\\":false,\\\"token\\\":\\\"207\\\"}\"},\"ma"
    "nagedFields\":[{\"manager\":\"leasehold\",\"operation\":\"Update\",\"apiVersion\":\"coordination.k8s.io/v1\",\"time\":\"2"
    "026-12-23T16:17:37Z\",\"fieldsType\":\"FieldsV1\",\"fieldsV1\":{\"f:metadata\":{\"f:annotations\":{\".\":{},\"f:leasehold"
    ".dev/term\":{}},\"f:labels\":{\".\":{},\"f:team\":{}}},\"f:spec\":{\"f:acquireTime\":{},\"f:holderIdentity\":{},\"f:lease"
    "DurationSeconds\":{},\"f:leaseTransitions\":{},\"f:renewTime\":{}}}}]},\"spec\":{\"holderIdentity\":\"a\",\"leaseDuration"
    "Seconds\":15,\"acquireTime\":\"2026-12-23T10:00:00.000001Z\",\"renewTime\":\"2026-12-23T10:00:03.000000Z\",\"leaseTransit"
    "ions\":0}}\n";
static const char json_absent[] =
    "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"metadata\":{},\"status\":\"Failure\",\"message\":\"leases.coordination.k8s.i"
    "o \\\"none\\\" not found\",\"reason\":\"NotFound\",\"details\":{\"name\":\"none\",\"group\":\"coordination.k8s.io\",\"kin"
    "d\":\"leases\"},\"code\":404}\n";
static const char protobuf_watch[] =
    "\000\000\002_\n\005ADDED\022\325\004\n\322\004k8s\000\n\037\n\026coordination.k8s.io/v1\022\005Lease\022\246\004\n\202\004"
    "\n\001g\022\000\032\007default\"\000*$0ce6c715-4d6b-4ab5-93ad-32f8c549ed3b2\0032088\000B\010\010\241\350\257\331\006\020\000"
    "Z\011\n\004team\022\001xb\206\001\n\022leasehold.dev/term\022p{\"holder\":\"a\",\"nonce\":\"6b80427ea3c80000\",\"transiti"
    "ons\":0,\"leaseDurationMs\":15000,\"released\":false,\"token\":\"207\"}\212\001\243\002\n\011leasehold\022\006Update\032\026"
    "coordination.k8s.io/v1\"\010\010\241\350\257\331\006\020\0002\010FieldsV1:\337\001\n\334\001{\"f:metadata\":{\"f:annotati"
    "ons\":{\".\":{},\"f:leasehold.dev/term\":{}},\"f:labels\":{\".\":{},\"f:team\":{}}},\"f:spec\":{\"f:acquireTime\":{},\"f:"
    "holderIdentity\":{},\"f:leaseDurationSeconds\":{},\"f:leaseTransitions\":{},\"f:renewTime\":{}}}B\000\022\037\n\001a\020\017"
    "\032\011\010\240\267\256\331\006\020\350\007\"\013\010\240\267\256\331\006\020\200\224\357:(\000\032\000\"\000\000\000\002"
    "_\n\010MODIFIED\022\322\004\n\317\004k8s\000\n\037\n\026coordination.k8s.io/v1\022\005Lease\022\243\004\n\202\004\n\001g\022"
    "\000\032\007default\"\000*$0ce6c715-4d6b-4ab5-93ad-32f8c549ed3b2\0032098\000B\010\010\241\350\257\331\006\020\000Z\011\n\004"
    "team\022\001xb\206\001\n\022leasehold.dev/term\022p{\"holder\":\"a\",\"nonce\":\"6b80427ea3c80000\",\"transitions\":0,\"l"
    "easeDurationMs\":15000,\"released\":false,\"token\":\"207\"}\212\001\243\002\n\011leasehold\022\006Update\032\026coordina"
    "tion.k8s.io/v1\"\010\010\241\350\257\331\006\020\0002\010FieldsV1:\337\001\n\334\001{\"f:metadata\":{\"f:annotations\":{\""
    ".\":{},\"f:leasehold.dev/term\":{}},\"f:labels\":{\".\":{},\"f:team\":{}}},\"f:spec\":{\"f:acquireTime\":{},\"f:holderIde"
    "ntity\":{},\"f:leaseDurationSeconds\":{},\"f:leaseTransitions\":{},\"f:renewTime\":{}}}B\000\022\034\n\001a\020\017\032\011"
    "\010\240\267\256\331\006\020\350\007\"\010\010\243\267\256\331\006\020\000(\000\032\000\"\000";
static const char protobuf_get[] =
    "k8s\000\n\037\n\026coordination.k8s.io/v1\022\005Lease\022\243\004\n\202\004\n\001g\022\000\032\007default\"\000*$0ce6c71"
    "5-4d6b-4ab5-93ad-32f8c549ed3b2\0032098\000B\010\010\241\350\257\331\006\020\000Z\011\n\004team\022\001xb\206\001\n\022lea"
    "sehold.dev/term\022p{\"holder\":\"a\",\"nonce\":\"6b80427ea3c80000\",\"transitions\":0,\"leaseDurationMs\":15000,\"releas"
    "ed\":false,\"token\":\"207\"}\212\001\243\002\n\011leasehold\022\006Update\032\026coordination.k8s.io/v1\"\010\010\241\350"
    "\257\331\006\020\0002\010FieldsV1:\337\001\n\334\001{\"f:metadata\":{\"f:annotations\":{\".\":{},\"f:leasehold.dev/term\""
    ":{}},\"f:labels\":{\".\":{},\"f:team\":{}}},\"f:spec\":{\"f:acquireTime\":{},\"f:holderIdentity\":{},\"f:leaseDurationSec"
    "onds\":{},\"f:leaseTransitions\":{},\"f:renewTime\":{}}}B\000\022\034\n\001a\020\017\032\011\010\240\267\256\331\006\020\350"
    "\007\"\010\010\243\267\256\331\006\020\000(\000\032\000\"\000";
static const char protobuf_absent[] =
    "k8s\000\n\014\n\002v1\022\006Status\022t\n\006\n\000\022\000\032\000\022\007Failure\032+leases.coordination.k8s.io \"none"
    "\" not found\"\010NotFound*'\n\004none\022\023coordination.k8s.io\032\006leases(\0002\0000\224\003\032\000\"\000";
/* clang-format on */

static json_t *parsed(const char *bytes, size_t size)
{
    json_t *object = NULL;
    assert_int_equal(object_parse(bytes, size, &object), 0);
    return object;
}

static void an_answer_means_the_same(void **)
{
    json_t *json = parsed(json_get, sizeof json_get - 1), *protobuf = parsed(protobuf_get, sizeof protobuf_get - 1);
    assert_true(json_equal(json, protobuf));
    json_decref(json);
    json_decref(protobuf);
}

static void a_refusal_means_the_same(void **)
{
    struct status json, protobuf;
    assert_int_equal(status_parse(json_absent, sizeof json_absent - 1, &json), 0);
    assert_int_equal(status_parse(protobuf_absent, sizeof protobuf_absent - 1, &protobuf), 0);
    assert_true(status_names_absent(&protobuf, "leases", "none"));
    assert_int_equal(protobuf.code, 404);
    assert_string_equal(protobuf.message, json.message);
}

/* Takes all events of a stream that arrives in pieces of this size. */
static json_t *events(const char *bytes, size_t size, size_t piece)
{
    struct watch_decoder d = {};
    struct watch_event event;
    json_t *found = json_array();
    for (size_t at = 0; at < size; at += piece) {
        assert_int_equal(watch_decoder_feed(&d, bytes + at, size - at < piece ? size - at : piece), 0);
        while (watch_decoder_next(&d, &event) == 1)
            json_array_append_new(found, json_pack("{s:i, s:o}", "type", (int)event.type, "object", event.object));
    }
    assert_int_equal(watch_decoder_next(&d, &event), 0);
    watch_decoder_free(&d);
    return found;
}

static void a_watch_means_the_same_however_it_is_cut(void **)
{
    json_t *json = events(json_watch, sizeof json_watch - 1, sizeof json_watch);
    assert_int_equal(json_array_size(json), 2);
    for (size_t piece = 1; piece < sizeof protobuf_watch; piece++) {
        json_t *protobuf = events(protobuf_watch, sizeof protobuf_watch - 1, piece);
        if (!json_equal(json, protobuf))
            fail_msg("other events in pieces of %zu bytes", piece);
        json_decref(protobuf);
    }
    json_decref(json);
}

static void broken_events_end_the_stream(void **)
{
    static const struct {
        const char *bytes;
        size_t size;
        int error;
    } bad[] = {
        { "\0\0\0\0", 4, LEASEHOLD_ERR_PROTOCOL },
        { "\0\0\0\2\n\5", 6, LEASEHOLD_ERR_PROTOCOL },
        { "\0\0\0\16\n\5ADDED\22\5\n\3k8s", 18, LEASEHOLD_ERR_PROTOCOL },
        { "\0\40\0\0", 4, LEASEHOLD_ERR_LIMIT }, /* 2 MiB and the length */
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct watch_decoder d = {};
        struct watch_event event;
        assert_int_equal(watch_decoder_feed(&d, bad[i].bytes, bad[i].size), 0);
        assert_int_equal(watch_decoder_next(&d, &event), bad[i].error);
        assert_int_equal(watch_decoder_next(&d, &event), bad[i].error);
        watch_decoder_free(&d);
    }
}

static void events_of_an_unknown_type_are_skipped(void **)
{
    static const char later[] = "\0\0\0\14\n\5LATER\22\3\n\1x";
    struct watch_decoder d = {};
    struct watch_event event;
    assert_int_equal(watch_decoder_feed(&d, later, sizeof later - 1), 0);
    assert_int_equal(watch_decoder_feed(&d, protobuf_watch, sizeof protobuf_watch - 1), 0);
    assert_int_equal(watch_decoder_next(&d, &event), 1);
    assert_int_equal(event.type, WATCH_ADDED);
    json_decref(event.object);
    watch_decoder_free(&d);
}

static void a_lock_is_sent_as_it_was_received(void **)
{
    size_t size;
    json_t *json = parsed(json_get, sizeof json_get - 1);
    char *body = protobuf_encode(json, &size);
    assert_non_null(body);
    assert_in_range(size, 1, sizeof protobuf_get);
    json_t *again = parsed(body, size);
    assert_true(json_equal(json, again));
    json_decref(json);
    json_decref(again);
    free(body);
}

/* Each of these would lose something. */
static void what_protobuf_cannot_hold_is_not_encoded(void **)
{
    static const char *const objects[] = {
        "{}",
        "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Later\"}",
        "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"later\":1}",
        "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"spec\":7}",
        "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"spec\":{\"later\":1}}",
        "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"spec\":{\"holderIdentity\":1}}",
        "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"spec\":{\"leaseTransitions\":1.5}}",
        "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"spec\":{\"renewTime\":\"soon\"}}",
        "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"spec\":{\"renewTime\":\"2026-12-23T10:00:00.1234567Z\"}}",
        "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"metadata\":{\"labels\":{\"a\":1}}}",
        "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"metadata\":{\"finalizers\":\"a\"}}",
    };
    for (size_t i = 0; i < sizeof objects / sizeof *objects; i++) {
        size_t size;
        json_t *object = parsed(objects[i], strlen(objects[i]));
        if (protobuf_encode(object, &size))
            fail_msg("%s", objects[i]);
        json_decref(object);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_means_the_same),
        cmocka_unit_test(a_refusal_means_the_same),
        cmocka_unit_test(a_lock_is_sent_as_it_was_received),
        cmocka_unit_test(what_protobuf_cannot_hold_is_not_encoded),
        cmocka_unit_test(a_watch_means_the_same_however_it_is_cut),
        cmocka_unit_test(broken_events_end_the_stream),
        cmocka_unit_test(events_of_an_unknown_type_are_skipped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
