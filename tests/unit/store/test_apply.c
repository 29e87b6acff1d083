/* Server-side apply: sets of fields, and who owns what after which write. */
#include "world.h"

#include "fake/store/fields.h"

/* Compares with the wanted text (single quotes are double ones there), and frees what was got. */
static void is(json_t *got, const char *wanted)
{
    char text[1024];
    size_t i = 0;
    for (; wanted[i] != '\0' && i + 1 < sizeof text; i++)
        text[i] = wanted[i] == '\'' ? '"' : wanted[i];
    text[i] = '\0';
    json_t *value = parse(text);
    if (!json_equal(got, value)) {
        char *dump = json_dumps(got, JSON_COMPACT | JSON_ENCODE_ANY);
        fail_msg("got %s, wanted %s", dump, text);
    }
    json_decref(value);
    json_decref(got);
}

/* ---- fields.c ---- */

static const char owned[] = "{\"kind\":\"Lease\",\"metadata\":{\"name\":\"x\",\"uid\":\"u\",\"labels\":{\"a\":\"1\",\"b\":\"2\"},"
                            "\"finalizers\":[\"f\"],\"ownerReferences\":[{\"uid\":\"o\",\"name\":\"n\"}]},\"spec\":{}}";

static void the_fields_of_an_object(void **)
{
    json_t *object = parse(owned), *other = parse("{\"metadata\":{\"labels\":{\"a\":\"1\",\"b\":\"3\"},\"finalizers\":[\"f\",\"g\"]}}");
    is(store_fields(&schema_lease, object), "{'f:metadata':{'f:labels':{'f:a':{},'f:b':{}},'f:finalizers':{'v:\\'f\\'':{}},"
                                            "'f:ownerReferences':{'k:{\\'uid\\':\\'o\\'}':{}}},'f:spec':{}}");
    is(store_fields_changed(&schema_lease, object, other),
       "{'f:metadata':{'f:labels':{'f:b':{}},'f:ownerReferences':{'.':{},'k:{\\'uid\\':\\'o\\'}':{}}},'f:spec':{}}");
    is(store_fields_changed(&schema_lease, object, object), "{}");
    json_decref(object);
    json_decref(other);
    object = parse("{\"spec\":{\"containers\":[{\"name\":\"c\",\"image\":\"i\",\"args\":[\"a\"]}],\"gone\":null}}");
    is(store_fields(&schema_pod, object),
       "{'f:spec':{'f:containers':{'k:{\\'name\\':\\'c\\'}':{'.':{},'f:name':{},'f:image':{},'f:args':{}}}}}");
    json_decref(object);
}

/* A set has one form, or the laws of sets would not hold: an item that has nothing in it is a field as any other. */
static void an_item_without_members_is_a_field(void **)
{
    static const char fields[] = "{'f:spec':{'f:containers':{'k:{\\'name\\':null}':{}},"
                                 "'f:volumes':{'k:{\\'name\\':\\'v\\'}':{'.':{},'f:name':{}}}}}";
    json_t *object = parse("{\"spec\":{\"containers\":[{},{\"name\":null}],\"volumes\":[{\"name\":\"v\"}]}}");
    json_t *a = store_fields(&schema_pod, object), *nothing = parse("{}");
    is(store_fields_union(a, nothing), fields);
    is(store_fields_union(nothing, a), fields);
    is(store_fields_minus(a, nothing), fields);
    is(store_fields_common(a, a), fields);
    is(store_fields_minus(a, a), "{}");
    is(a, fields);
    json_decref(nothing);
    json_decref(object);
}

static void sets_of_fields(void **)
{
    static const char *const table[][5] = {
        /* a, b, in one, in a alone, in both */
        { "{}", "{}", "{}", "{}", "{}" },
        { "{'f:a':{}}", "{'f:b':{}}", "{'f:a':{},'f:b':{}}", "{'f:a':{}}", "{}" },
        { "{'f:a':{}}", "{'f:a':{}}", "{'f:a':{}}", "{}", "{'f:a':{}}" },
        { "{'f:a':{'f:b':{},'f:c':{}}}", "{'f:a':{'f:c':{}}}", "{'f:a':{'f:b':{},'f:c':{}}}", "{'f:a':{'f:b':{}}}", "{'f:a':{'f:c':{}}}" },
        /* A field itself, and what is in it, are two things. */
        { "{'f:a':{}}", "{'f:a':{'f:b':{}}}", "{'f:a':{'.':{},'f:b':{}}}", "{'f:a':{}}", "{}" },
        { "{'f:a':{'.':{},'f:b':{}}}", "{'f:a':{}}", "{'f:a':{'.':{},'f:b':{}}}", "{'f:a':{'f:b':{}}}", "{'f:a':{}}" },
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        char texts[2][128];
        for (size_t j = 0; j < 2; j++) {
            snprintf(texts[j], sizeof texts[j], "%s", table[i][j]);
            for (char *c = texts[j]; (c = strchr(c, '\''));)
                *c = '"';
        }
        json_t *a = parse(texts[0]), *b = parse(texts[1]);
        is(store_fields_union(a, b), table[i][2]);
        is(store_fields_minus(a, b), table[i][3]);
        is(store_fields_common(a, b), table[i][4]);
        json_decref(a);
        json_decref(b);
    }
}

static void fields_by_name(void **)
{
    json_t *object = parse(owned), *fields = store_fields(&schema_lease, object);
    is(store_fields_names(fields, 2), "['.metadata.labels.a','.metadata.labels.b']");
    is(store_fields_names(fields, 99),
       "['.metadata.labels.a','.metadata.labels.b','.metadata.finalizers[=\\'f\\']','.metadata.ownerReferences[uid=\\'o\\']','.spec']");
    json_decref(fields);
    json_decref(object);
}

static void objects_by_their_fields(void **)
{
    json_t *object = parse(owned),
           *applied = parse("{\"metadata\":{\"labels\":{\"b\":\"3\"},\"finalizers\":[\"f\",\"g\"]},\"spec\":{\"x\":1}}");
    json_t *merged = store_fields_merge(&schema_lease, object, applied), *fields = store_fields(&schema_lease, applied);

    is(store_fields_changed(&schema_lease, merged, object),
       "{'f:metadata':{'f:labels':{'f:b':{}},'f:finalizers':{'v:\\'g\\'':{}}},'f:spec':{'f:x':{}}}");
    is(store_fields_remove(&schema_lease, merged, fields),
       "{'kind':'Lease','metadata':{'name':'x','uid':'u','labels':{'a':'1'},'ownerReferences':[{'uid':'o','name':'n'}]},'spec':{}}");
    json_decref(fields);
    json_decref(merged);
    json_decref(applied);
    json_decref(object);
}

/* ---- managers.c ---- */

/* Applies this much of a Lease's spec and returns the answer's code. */
static int apply_as(struct world *w, const char *manager, bool force, const char *spec)
{
    struct store_request r = LEASE(.verb = STORE_PATCH, .name = "x", .patch = STORE_PATCH_APPLY, .manager = manager, .force = force);
    return send_request(w, r, json("{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"spec\":%s}", spec));
}

static int patch_as(struct world *w, const char *manager, const char *patch)
{
    return send_request(w, LEASE(.verb = STORE_PATCH, .name = "x", .patch = STORE_PATCH_MERGE, .manager = manager), patch);
}

/* What this manager owns of the answered object: "Apply {...}", or "" for nothing. */
static const char *owns(const struct world *w, const char *manager)
{
    static char text[512];
    const json_t *entries = at(w->answer.body, "metadata.managedFields");
    text[0] = '\0';
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        if (strcmp(text_at(entry, "manager"), manager) != 0)
            continue;
        char *fields = json_dumps(json_object_get(entry, "fieldsV1"), JSON_COMPACT);
        snprintf(text, sizeof text, "%s %s", text_at(entry, "operation"), fields);
        free(fields);
    }
    for (char *c = text; (c = strchr(c, '"'));)
        *c = '\'';
    return text;
}

static void an_apply_makes_changes_and_leaves_out(void **state)
{
    struct world *w = *state;
    assert_int_equal(apply_as(w, "m", false, "{\"holderIdentity\":\"a\",\"leaseTransitions\":1}"), 201);
    assert_string_equal(owns(w, "m"), "Apply {'f:spec':{'f:holderIdentity':{},'f:leaseTransitions':{}}}");
    uint64_t version = store_version(w->store);
    assert_int_equal(apply_as(w, "m", false, "{\"holderIdentity\":\"a\",\"leaseTransitions\":1}"), 200);
    assert_int_equal(store_version(w->store), version); /* the same again changes nothing */
    assert_int_equal(apply_as(w, "m", false, "{\"holderIdentity\":\"b\"}"), 200);
    assert_string_equal(answer_text(w, "spec.holderIdentity"), "b");
    assert_null(at(w->answer.body, "spec.leaseTransitions"));
}

static void what_another_owns_is_taken_by_force_alone(void **state)
{
    struct world *w = *state;
    assert_int_equal(apply_as(w, "m", false, "{\"holderIdentity\":\"a\",\"leaseTransitions\":1}"), 201);
    assert_int_equal(apply_as(w, "n", false, "{\"holderIdentity\":\"b\"}"), 409);
    assert_string_equal(answer_text(w, "message"), "Apply failed with 1 conflict: conflict with \"m\": .spec.holderIdentity");
    assert_string_equal(answer_text(w, "details.causes.0.field"), ".spec.holderIdentity");
    assert_int_equal(apply_as(w, "n", false, "{\"holderIdentity\":\"b\",\"leaseTransitions\":2}"), 409);
    assert_string_equal(answer_text(w, "message"),
                        "Apply failed with 2 conflicts: conflicts with \"m\":\n- .spec.holderIdentity\n- .spec.leaseTransitions");
    assert_int_equal(apply_as(w, "n", true, "{\"holderIdentity\":\"b\"}"), 200);
    assert_string_equal(owns(w, "m"), "Apply {'f:spec':{'f:leaseTransitions':{}}}");
    assert_string_equal(owns(w, "n"), "Apply {'f:spec':{'f:holderIdentity':{}}}");
}

static void what_two_own_stays_when_one_leaves_it_out(void **state)
{
    struct world *w = *state;
    assert_int_equal(apply_as(w, "m", false, "{\"holderIdentity\":\"a\"}"), 201);
    assert_int_equal(apply_as(w, "n", false, "{\"holderIdentity\":\"a\"}"), 200);
    assert_int_equal(apply_as(w, "m", false, "{\"leaseTransitions\":1}"), 200);
    assert_string_equal(answer_text(w, "spec.holderIdentity"), "a");
    assert_int_equal(apply_as(w, "n", false, "{\"leaseTransitions\":1}"), 200);
    assert_null(at(w->answer.body, "spec.holderIdentity"));
}

static void a_create_owns_what_it_sets(void **state)
{
    struct world *w = *state;
    const char *body =
        "{\"metadata\":{\"name\":\"x\",\"labels\":{\"a\":\"b\"}},\"spec\":{\"leaseTransitions\":1,\"holderIdentity\":\"a\"}}";
    assert_int_equal(send_request(w, LEASE(.verb = STORE_CREATE, .manager = "k"), body), 201);
    assert_string_equal(owns(w, "k"),
                        "Update {'f:metadata':{'f:labels':{'f:a':{},'.':{}}},'f:spec':{'f:holderIdentity':{},'f:leaseTransitions':{}}}");
    assert_int_equal(patch_as(w, "j", "{\"spec\":{\"holderIdentity\":\"b\"}}"), 200);
    assert_string_equal(owns(w, "k"), "Update {'f:metadata':{'f:labels':{'f:a':{},'.':{}}},'f:spec':{'f:leaseTransitions':{}}}");
    assert_string_equal(owns(w, "j"), "Update {'f:spec':{'f:holderIdentity':{}}}");
    assert_string_equal(answer_text(w, "metadata.managedFields.0.manager"), "j"); /* sorted by time and name */
    assert_int_equal(apply_as(w, "m", false, "{\"holderIdentity\":\"c\"}"), 409);
    assert_int_equal(send_request(w, LEASE(.verb = STORE_CREATE, .manager = "k"), "{\"metadata\":{\"name\":\"y\"},\"spec\":{}}"), 201);
    assert_null(at(w->answer.body, "metadata.managedFields"));
}

/* The object is from a time before managedFields. */
static void other_writes_own_fields_once_somebody_applied(void **state)
{
    struct world *w = *state;
    assert_int_equal(send_request(w, LEASE(.verb = STORE_CREATE), "{\"metadata\":{\"name\":\"x\"},\"spec\":{\"leaseTransitions\":1}}"),
                     201);
    assert_int_equal(patch_as(w, "k", "{\"spec\":{\"holderIdentity\":\"a\"}}"), 200);
    assert_null(at(w->answer.body, "metadata.managedFields"));
    assert_int_equal(apply_as(w, "m", false, "null"), 200);
    assert_string_equal(owns(w, "before-first-apply"), "Update {'f:spec':{'f:holderIdentity':{},'f:leaseTransitions':{}}}");
    assert_int_equal(apply_as(w, "m", false, "{\"holderIdentity\":\"b\"}"), 409);
    assert_string_equal(
        answer_text(w, "message"),
        "Apply failed with 1 conflict: conflict with \"before-first-apply\" using coordination.k8s.io/v1: .spec.holderIdentity");
    assert_int_equal(apply_as(w, "m", true, "{\"holderIdentity\":\"b\"}"), 200);
    assert_int_equal(patch_as(w, "k", "{\"spec\":{\"holderIdentity\":\"c\",\"leaseTransitions\":null}}"), 200);
    assert_string_equal(owns(w, "k"), "Update {'f:spec':{'f:holderIdentity':{}}}");
    assert_string_equal(owns(w, "m"), "");
    assert_string_equal(owns(w, "before-first-apply"), "");
}

/* Like an elector that keeps the list short: a write may replace it, and later writes without a list build on that. */
static void a_write_may_bring_its_own_managers(void **state)
{
    struct world *w = *state;
    const char *managers = "[{\"manager\":\"k\",\"operation\":\"Update\",\"fieldsV1\":{\"f:spec\":{\"f:leaseTransitions\":{}}}}]";
    assert_int_equal(apply_as(w, "m", false, "{\"holderIdentity\":\"a\"}"), 201);
    for (int i = 0; i < 2; i++) { /* in the place of other managers, and where there are none */
        assert_int_equal(
            patch_as(w, "k", json("{\"metadata\":{\"managedFields\":%s},\"spec\":{\"leaseTransitions\":%d}}", managers, i + 1)), 200);
        assert_string_equal(owns(w, "k"), "Update {'f:spec':{'f:leaseTransitions':{}}}");
        assert_string_equal(owns(w, "m"), "");
        assert_int_equal(patch_as(w, "k", json("{\"spec\":{\"leaseTransitions\":%d}}", i + 5)), 200);
        assert_string_equal(owns(w, "k"), "Update {'f:spec':{'f:leaseTransitions':{}}}");
        assert_int_equal(patch_as(w, "k", "{\"metadata\":{\"managedFields\":[{}]}}"), 200);
        assert_int_equal(patch_as(w, "k", "{\"spec\":{\"holderIdentity\":\"b\"}}"), 200);
        assert_null(at(w->answer.body, "metadata.managedFields"));
    }
}

/* By this time, an elector tells two restores of one operator apart. */
static void the_time_of_a_manager_is_that_of_its_last_change(void **state)
{
    struct world *w = *state;
    assert_int_equal(apply_as(w, "m", false, "{\"holderIdentity\":\"a\"}"), 201);
    assert_int_equal(patch_as(w, "k",
                              "{\"metadata\":{\"managedFields\":[{\"manager\":\"k\",\"operation\":\"Update\","
                              "\"time\":\"2001-01-01T00:00:00Z\",\"fieldsV1\":{\"f:spec\":{\"f:holderIdentity\":{}}}}]}}"),
                     200);
    assert_string_equal(answer_text(w, "metadata.managedFields.0.time"), "2001-01-01T00:00:00Z");
    assert_int_equal(patch_as(w, "k", "{\"spec\":{\"holderIdentity\":\"b\"}}"), 200);
    assert_string_equal(answer_text(w, "metadata.managedFields.0.time"), answer_text(w, "metadata.creationTimestamp"));
}

static void one_empty_entry_forgets_the_managers(void **state)
{
    struct world *w = *state;
    assert_int_equal(apply_as(w, "m", false, "{\"holderIdentity\":\"a\"}"), 201);
    assert_int_equal(patch_as(w, "k", "{\"metadata\":{\"managedFields\":[{\"manager\":\"x\"}]}}"), 200);
    assert_string_equal(owns(w, "m"), "Apply {'f:spec':{'f:holderIdentity':{}}}"); /* no list of managers: not taken */
    assert_int_equal(patch_as(w, "k", "{\"metadata\":{\"managedFields\":7}}"), 422);
    assert_int_equal(patch_as(w, "k", "{\"metadata\":{\"managedFields\":[{}]}}"), 200);
    assert_null(at(w->answer.body, "metadata.managedFields"));
}

/* Its annotation says what; kubectl itself then hands these fields on by a patch of managedFields. */
static void kubectl_owns_what_it_applied_from_the_client(void **state)
{
    struct world *w = *state;
    static const char body[] = "{\"metadata\":{\"name\":\"c\",\"annotations\":{\"kubectl.kubernetes.io/last-applied-configuration\":"
                               "\"{\\\"data\\\":{\\\"k\\\":\\\"v\\\",\\\"l\\\":\\\"w\\\"}}\"}},\"data\":{\"k\":\"v\",\"l\":\"changed\"}}";
    struct store_request r = CONFIGMAP(.verb = STORE_PATCH, .name = "c", .patch = STORE_PATCH_APPLY, .manager = "m");
    assert_int_equal(send_request(w, CONFIGMAP(.verb = STORE_CREATE), body), 201);
    assert_int_equal(send_request(w, r, "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"data\":{\"k\":\"x\"}}"), 409);
    assert_non_null(strstr(answer_text(w, "message"), "\"kubectl-client-side-apply\" using v1: .data.k"));
    r.manager = "kubectl";
    assert_int_equal(send_request(w, r, "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"data\":{\"l\":\"x\"}}"), 409);
    assert_int_equal(send_request(w, r, "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"data\":{\"k\":\"x\"}}"), 200);
    const json_t *annotations = at(w->answer.body, "metadata.annotations");
    assert_string_equal(json_string_value(json_object_get(annotations, "kubectl.kubernetes.io/last-applied-configuration")),
                        "{\"apiVersion\":\"v1\",\"data\":{\"k\":\"x\"},\"kind\":\"ConfigMap\"}\n");
    /* The annotation itself, applied and left out. */
    r.name = "d";
    assert_int_equal(send_request(w, r,
                                  "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"metadata\":{\"annotations\":{"
                                  "\"kubectl.kubernetes.io/last-applied-configuration\":\"{}\"}}}"),
                     201);
    assert_int_equal(send_request(w, r, "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"data\":{\"k\":\"x\"}}"), 200);
    assert_null(at(w->answer.body, "metadata.annotations"));
}

static void a_status_has_owners_of_its_own(void **state)
{
    struct world *w = *state;
    struct store_request r = POD(.verb = STORE_PATCH, .name = "p", .patch = STORE_PATCH_APPLY, .manager = "m");
    static const char body[] = "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"spec\":{\"nodeName\":\"n\"},\"status\":{\"phase\":\"Running\"}}";
    r.status = true;
    assert_int_equal(send_request(w, r, body), 404);
    r.status = false;
    assert_int_equal(send_request(w, r, body), 201);
    assert_string_equal(answer_text(w, "status.phase"), "Pending");
    r.status = true;
    assert_int_equal(send_request(w, r, body), 200);
    assert_string_equal(answer_text(w, "status.phase"), "Running");
    assert_int_equal(json_array_size(at(w->answer.body, "metadata.managedFields")), 2);
    r.status = false;
    assert_int_equal(send_request(w, r, body), 200);
    assert_string_equal(answer_text(w, "status.phase"), "Running");
}

/* A client may send any tree for its own managedFields: below a text there is nothing to take. */
static void fields_that_are_not_there_are_not_taken(void **state)
{
    struct world *w = *state;
    struct store_request r = LEASE(.verb = STORE_PATCH, .name = "x", .patch = STORE_PATCH_APPLY, .manager = "m");
    assert_int_equal(
        send_request(w, r, "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"metadata\":{\"finalizers\":[\"x/y\"]}}"), 201);
    assert_int_equal(
        patch_as(w, "k",
                 "{\"metadata\":{\"managedFields\":[{\"manager\":\"n\",\"operation\":\"Apply\",\"fieldsV1\":"
                 "{\"f:metadata\":{\"f:finalizers\":{\"v:\\\"x/y\\\"\":{\"f:z\":{}}}},\"f:spec\":{\"f:holderIdentity\":{\"f:z\":{}}}}}]}}"),
        200);
    assert_int_equal(apply_as(w, "n", false, "{}"), 200);
    assert_string_equal(answer_text(w, "metadata.finalizers.0"), "x/y");
}

static void a_conflict_names_a_hundred_fields(void **state)
{
    struct world *w = *state;
    struct store_request r = CONFIGMAP(.verb = STORE_PATCH, .name = "c", .patch = STORE_PATCH_APPLY, .manager = "m");
    json_t *data = json_object(), *body = json_pack("{s:s,s:s,s:o}", "apiVersion", "v1", "kind", "ConfigMap", "data", data);
    for (int turn = 0; turn < 2; turn++) {
        for (int i = 0; i < 300; i++)
            json_object_set_new(data, json("k%d", i), json_string(turn == 0 ? "a" : "b"));
        char *text = json_dumps(body, JSON_COMPACT);
        assert_int_equal(send_request(w, r, text), turn == 0 ? 201 : 409);
        free(text);
        r.manager = "n";
    }
    json_decref(body);
    assert_int_equal(json_array_size(at(w->answer.body, "details.causes")), 100);
    assert_non_null(strstr(answer_text(w, "message"), "100 or more conflicts"));
}

/* Two ports of one number, two constraints of one key: their second names are not ours to judge. */
static void ordinary_pods_are_applied(void **state)
{
    struct world *w = *state;
    static const char dns[] = "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"spec\":{\"containers\":[{\"name\":\"dns\",\"ports\":["
                              "{\"containerPort\":53,\"protocol\":\"UDP\"},{\"containerPort\":53,\"protocol\":\"TCP\"}]}],"
                              "\"topologySpreadConstraints\":[{\"topologyKey\":\"zone\",\"whenUnsatisfiable\":\"DoNotSchedule\"},"
                              "{\"topologyKey\":\"zone\",\"whenUnsatisfiable\":\"ScheduleAnyway\"}]}}";
    struct store_request r = POD(.verb = STORE_PATCH, .name = "p", .patch = STORE_PATCH_APPLY, .manager = "m");
    assert_int_equal(send_request(w, r, dns), 201);
    uint64_t version = store_version(w->store);
    assert_int_equal(send_request(w, r, dns), 200);
    assert_int_equal(store_version(w->store), version);
    assert_string_equal(answer_text(w, "spec.containers.0.ports.1.protocol"), "TCP");
}

/* Its managers make an object deeper than it is: a write that no later one could follow is refused. */
static void nothing_is_stored_that_cannot_be_changed(void **state)
{
    struct world *w = *state;
    char deep[1024];
    nest(deep, "{\"spec\":{\"x\":", 58);
    strcat(deep, "}}");
    assert_int_equal(apply_as(w, "m", false, "{\"holderIdentity\":\"a\"}"), 201);
    assert_int_equal(patch_as(w, "k", deep), 400);
    assert_int_equal(patch_as(w, "k", "{\"spec\":{\"holderIdentity\":\"b\"}}"), 200);
}

static void bad_applies_are_refused(void **state)
{
    struct world *w = *state;
    static const struct {
        const char *body;
        int code;
    } table[] = {
        { "{}", 400 },
        { "[]", 400 },
        { "null", 400 },
        { "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\"}", 400 },
        { "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"metadata\":{\"managedFields\":[]}}", 400 },
        { "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"metadata\":{\"name\":\"y\"}}", 400 },
        { "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"metadata\":{\"uid\":\"y\"}}", 409 },
        { "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"spec\":{\"leaseDurationSeconds\":-1}}", 422 },
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct store_request r = LEASE(.verb = STORE_PATCH, .name = "x", .patch = STORE_PATCH_APPLY, .manager = "m");
        if (send_request(w, r, table[i].body) != table[i].code)
            fail_msg("%s: %d, not %d", table[i].body, w->answer.code, table[i].code);
    }
    assert_int_equal(send_request(w, LEASE(.verb = STORE_GET, .name = "x"), NULL), 404);
    struct store_request pod = POD(.verb = STORE_PATCH, .name = "p", .patch = STORE_PATCH_APPLY, .manager = "m");
    assert_int_equal(send_request(w, pod, "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"spec\":{\"containers\":[{\"image\":\"i\"}]}}"), 400);
    assert_string_equal(answer_text(w, "message"), "spec.containers has an item without name");
    assert_int_equal(
        send_request(w, pod, "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"spec\":{\"containers\":[{\"name\":\"c\"},{\"name\":\"c\"}]}}"),
        400);
    assert_string_equal(answer_text(w, "message"), "spec.containers has two items of the same name");
    assert_int_equal(send_request(w, pod, "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"finalizers\":[\"a/b\",\"a/b\"]}}"), 400);
}

#define IN_STORE(test) cmocka_unit_test_setup_teardown(test, open_world, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_fields_of_an_object),
        cmocka_unit_test(an_item_without_members_is_a_field),
        cmocka_unit_test(sets_of_fields),
        cmocka_unit_test(fields_by_name),
        cmocka_unit_test(objects_by_their_fields),
        IN_STORE(an_apply_makes_changes_and_leaves_out),
        IN_STORE(what_another_owns_is_taken_by_force_alone),
        IN_STORE(what_two_own_stays_when_one_leaves_it_out),
        IN_STORE(a_create_owns_what_it_sets),
        IN_STORE(other_writes_own_fields_once_somebody_applied),
        IN_STORE(the_time_of_a_manager_is_that_of_its_last_change),
        IN_STORE(one_empty_entry_forgets_the_managers),
        IN_STORE(a_write_may_bring_its_own_managers),
        IN_STORE(kubectl_owns_what_it_applied_from_the_client),
        IN_STORE(a_status_has_owners_of_its_own),
        IN_STORE(fields_that_are_not_there_are_not_taken),
        IN_STORE(a_conflict_names_a_hundred_fields),
        IN_STORE(ordinary_pods_are_applied),
        IN_STORE(nothing_is_stored_that_cannot_be_changed),
        IN_STORE(bad_applies_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
