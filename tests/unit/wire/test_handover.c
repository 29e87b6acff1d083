/* The request to hand a lock over: what is one, and whom it means. */
#include "cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "wire/dialect.h"
#include "wire/handover.h"
#include "wire/note.h"
#include "wire/tries.h"

static void requests_survive_being_written(void **)
{
    struct handover all[] = { { .token = 1 },
                              { .token = UINT64_MAX, .to = "reports-1_0f" },
                              { .token = 1795434443809008, .to = "\xc3\xa4 b" } },
                    h;
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        char *text = handover_format(&all[i]);
        assert_non_null(text);
        assert_true(handover_parse(text, &h));
        assert_int_equal(h.token, all[i].token);
        assert_string_equal(h.to, all[i].to);
        free(text);
    }
}

static void offers_survive_being_written(void **)
{
    struct handover all[] = {
        { .offer = { .token = 7, .id = "9c", .to = "b" } },
        { .offer = { .token = 7, .id = "9c", .to = "b", .answer = HANDOVER_ACCEPTED, .by = "b_0f" } },
        { .token = UINT64_MAX, .inexact = true, .offer = { .token = UINT64_MAX, .inexact = true, .answer = HANDOVER_DECLINED } },
    };
    struct handover h;
    memset(all[2].to, '"', LEASEHOLD_IDENTITY_MAX); /* the longest of all texts */
    memset(all[2].offer.to, '"', LEASEHOLD_IDENTITY_MAX);
    memset(all[2].offer.by, '"', LEASEHOLD_IDENTITY_MAX);
    memset(all[2].offer.id, '"', HANDOVER_ID_MAX);
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        char *text = handover_format(&all[i]);
        assert_non_null(text);
        assert_true(handover_parse(text, &h));
        assert_memory_equal(&h, &all[i], sizeof h);
        free(text);
    }
}

/* The version of an object in which the term was seen: at least its token, and below the token of any later term. */
static void a_version_stands_for_the_token(void **)
{
    assert_true(handover_is_about(7, false, 7));
    assert_false(handover_is_about(8, false, 7));
    assert_true(handover_is_about(7, true, 7));
    assert_true(handover_is_about(8, true, 7));
    assert_false(handover_is_about(8, true, 9));
}

/* An elector that knows requests only: without a token of its own the text is none. */
static void an_offer_alone_is_no_request(void **)
{
    const struct handover h = { .offer = { .token = 7, .id = "9c", .to = "b" } };
    char *text = handover_format(&h);
    json_t *json = json_loads(text, 0, NULL);
    assert_int_equal(json_object_size(json), 1);
    assert_null(json_object_get(json, "token"));
    json_decref(json);
    free(text);
}

static void half_an_offer_is_none(void **)
{
    static const char *const bad[] = { "{\"offer\":{}}",
                                       "{\"offer\":\"b\"}",
                                       "{\"offer\":{\"token\":\"7\",\"id\":\"9c\"}}",
                                       "{\"offer\":{\"token\":\"7\",\"id\":\"9c\",\"to\":\"\"}}",
                                       "{\"offer\":{\"token\":\"7\",\"to\":\"b\"}}",
                                       "{\"offer\":{\"token\":7,\"id\":\"9c\",\"to\":\"b\"}}",
                                       "{\"offer\":{\"id\":\"9c\",\"to\":\"b\"}}" };
    struct handover h;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        if (handover_parse(bad[i], &h))
            fail_msg("taken: %s", bad[i]);
    assert_true(handover_parse("{\"token\":\"1\",\"offer\":{}}", &h));
    assert_int_equal(h.offer.token, 0);
}

static void what_is_no_request_is_none(void **)
{
    static const char *const bad[] = { NULL,
                                       "",
                                       "x",
                                       "{}",
                                       "[]",
                                       "{\"token\":1}",
                                       "{\"token\":\"0\"}",
                                       "{\"token\":\"-1\"}",
                                       "{\"token\":\"1x\"}",
                                       "{\"token\":\"18446744073709551616\"}",
                                       "{\"token\":\"1\",\"token\":\"2\"}",
                                       "{\"token\":null}" };
    struct handover h = { .token = 7, .to = "kept" };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        if (handover_parse(bad[i], &h))
            fail_msg("taken: %s", bad[i] ? bad[i] : "NULL");
    assert_int_equal(h.token, 7);
    char text[HANDOVER_SIZE_MAX + 64];
    memset(text, 'x', sizeof text);
    memcpy(text, "{\"token\":\"1\",\"to\":\"", 19);
    memcpy(text + 300, "\"}", 3);
    assert_false(handover_parse(text, &h)); /* longer than an identity */
}

static void a_pod_means_its_candidate(void **)
{
    const struct handover h = { .token = 1, .to = "web-0" };
    assert_true(handover_means(h.to, "web-0"));
    assert_true(handover_means(h.to, "web-0_1f3a"));
    assert_false(handover_means(h.to, "web-01"));
    assert_false(handover_means(h.to, "web-0_x"));
    assert_false(handover_means(h.to, "web-0-1"));
    assert_false(handover_means(h.to, "web"));
}

static void each_dialect_finds_what_its_patch_puts_there(void **)
{
    static const struct dialect *const dialects[] = { &dialect_lease, &dialect_configmap };
    for (size_t i = 0; i < 2; i++) {
        const char *name = dialects[i]->handover_note;
        json_t *object = dialect_new_object(dialects[i], "ns", "g"), *patch = note_patch(dialects[i], "g", name, "{\"token\":\"5\"}");
        assert_non_null(object);
        assert_null(note_text(dialects[i], object, "g", name));
        assert_null(note_text(dialects[i], NULL, "g", name));
        json_t *metadata = json_object_get(patch, "metadata");
        if (metadata) /* one level deeper than json_object_update() looks */
            assert_int_equal(json_object_update(json_object_get(object, "metadata"), metadata), 0);
        else
            assert_int_equal(json_object_update(object, patch), 0);
        assert_string_equal(note_text(dialects[i], object, "g", name), "{\"token\":\"5\"}");
        assert_int_equal(handover_put(dialects[i], object, "g", &(struct handover){ .token = 6 }), 0);
        assert_string_equal(note_text(dialects[i], object, "g", name), "{\"token\":\"6\"}");
        json_decref(object);
        json_decref(patch);
    }
}

static void tries_survive_being_written(void **)
{
    static const char *const bad[] = {
        "", "7", "{}", "{\"count\":1}", "{\"count\":0,\"acquireTime\":\"2026-12-24T05:17:07Z\"}", "{\"count\":1,\"acquireTime\":\"soon\"}"
    };
    for (int i = 0; i < 2; i++) {
        const struct dialect *d = i ? &dialect_configmap : &dialect_lease;
        json_t *object = dialect_new_object(d, "default", "x");
        struct tries tries;
        tries_read(d, object, "g", &tries);
        assert_int_equal(tries.count, 0);
        assert_int_equal(tries_put(d, object, "g", &(struct tries){ 2, 1766553427130311 }), 0);
        tries_read(d, object, "g", &tries);
        assert_int_equal(tries.count, 2);
        assert_int_equal(tries.acquire_us, 1766553427130311);
        for (size_t j = 0; j < sizeof bad / sizeof *bad; j++) {
            json_t *notes =
                d->shared ? json_object_get(object, "data") : json_object_get(json_object_get(object, "metadata"), "annotations");
            json_object_set_new(notes, d->shared ? "leasehold.tries.g" : "leasehold.dev/tries", json_string(bad[j]));
            tries_read(d, object, "g", &tries);
            assert_int_equal(tries.count, 0);
        }
        json_decref(object);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_survive_being_written),
        cmocka_unit_test(offers_survive_being_written),
        cmocka_unit_test(tries_survive_being_written),
        cmocka_unit_test(a_version_stands_for_the_token),
        cmocka_unit_test(an_offer_alone_is_no_request),
        cmocka_unit_test(half_an_offer_is_none),
        cmocka_unit_test(what_is_no_request_is_none),
        cmocka_unit_test(a_pod_means_its_candidate),
        cmocka_unit_test(each_dialect_finds_what_its_patch_puts_there),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
