/* A service that balances its groups, over a transport that the test plays: who may write, and when. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "script.h"
#include "service/base_group.h"

#define COLLECTION "/apis/coordination.k8s.io/v1/namespaces/default/leases"

static const char *absent(const char *name)
{
    static char text[512];
    snprintf(text, sizeof text,
             "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"status\":\"Failure\",\"reason\":\"NotFound\",\"code\":404,\"message\":\"none\","
             "\"details\":{\"name\":\"%s\",\"group\":\"coordination.k8s.io\",\"kind\":\"leases\"}}",
             name);
    return text;
}

/* The first look at a group: there is no such lock. */
static void nothing_there(struct script *w, const char *name)
{
    char path[128];
    snprintf(path, sizeof path, "/leases/%s", name);
    struct call *get = script_take(w, "GET", path);
    char part[64];
    snprintf(part, sizeof part, "metadata.name%%3D%s", name);
    script_stream_open(w, script_take_watch(w, part));
    script_answer(w, get, 404, absent(name));
}

static struct call *next_post(struct script *w)
{
    script_turn(w);
    return script_take(w, "POST", COLLECTION);
}

static leasehold_group *group_of(const struct call *post, leasehold_group *const groups[2])
{
    return strstr(post->body, "\"name\":\"g\"") ? groups[0] : groups[1];
}

static void only_one_is_tried_and_led_at_a_time(void **)
{
    struct script *w = script_open_with((const char *const[]){ "balance", "one", NULL });
    leasehold_group *groups[2] = { script_group(w, "g", LEASEHOLD_CANDIDATE), script_group(w, "h", LEASEHOLD_CANDIDATE) };
    nothing_there(w, "g");
    nothing_there(w, "h");
    struct call *post = next_post(w);
    script_turn(w);
    script_nothing(w); /* one write is under way: the other group waits */
    leasehold_group *first = group_of(post, groups), *other = first == groups[0] ? groups[1] : groups[0];
    script_answer(w, post, 201, script_stored(post, 10));
    script_turn(w);
    assert_true(leasehold_group_is_leading(first));
    script_nothing(w);

    /* Given up for good: it is released first, then the other one is tried. */
    assert_int_equal(leasehold_group_resign(first, LEASEHOLD_FOREVER), 0);
    script_turn(w);
    script_nothing(w);
    assert_int_equal(leasehold_group_work_stopped(first, 1), 0);
    script_turn(w);
    struct call *put = script_take(w, "PUT", leasehold_group_name(first));
    script_turn(w);
    script_nothing(w);
    script_answer(w, put, 200, script_stored(put, 11));
    post = next_post(w);
    assert_ptr_equal(group_of(post, groups), other);
    script_answer(w, post, 201, script_stored(post, 12));
    script_turn(w);
    assert_true(leasehold_group_is_leading(other));
    assert_false(leasehold_group_is_leading(first));

    /* After all it may campaign again: then it is balanced as before, and waits while the other one is led. */
    assert_int_equal(leasehold_group_resign(first, 1), 0);
    script_turn(w);
    script_advance(w, 1000);
    script_nothing(w);
    leasehold_group_unref(groups[0]);
    leasehold_group_unref(groups[1]);
    script_close(w);
}

static void the_balance_outlives_its_first_group(void **)
{
    struct script *w = script_open_with((const char *const[]){ "balance", "one", NULL });
    leasehold_group *groups[2] = { script_group(w, "g", LEASEHOLD_CANDIDATE), script_group(w, "h", LEASEHOLD_CANDIDATE) };
    const leasehold_event *e = NULL;
    nothing_there(w, "g");
    nothing_there(w, "h");
    struct call *post = next_post(w);
    leasehold_group *first = group_of(post, groups);
    script_answer(w, post, 201, script_stored(post, 10));
    script_turn(w);
    if (first == groups[0]) {
        leasehold_group_close(first);
        leasehold_group_work_stopped(first, 1);
        script_turn(w);
        struct call *put = script_take(w, "PUT", "/g");
        script_answer(w, put, 200, script_stored(put, 11));
    }
    leasehold_group_close(groups[0]);
    groups[0] = leasehold_group_unref(groups[0]);
    script_turn(w);
    while (leasehold_service_next_event(w->s, &e) == 1)
        ; /* with its last event the group is gone */
    script_advance(w, 6000);
    if (first != groups[1])
        next_post(w);
    leasehold_group_unref(groups[1]);
    script_close(w);
}

static void a_group_waits_for_its_second_lock(void **)
{
    struct script *w = script_open_with((const char *const[]){ "balance", "one", NULL });
    leasehold_group *group = NULL, *second = NULL;
    assert_int_equal(leasehold_group_open(&group, w->s, "h", LEASEHOLD_CANDIDATE, NULL), 0);
    assert_int_equal(leasehold_group_open(&second, w->s, "g", LEASEHOLD_CANDIDATE, NULL), 0);
    group_need(group, second);
    script_turn(w);
    nothing_there(w, "h");
    struct call *get = script_take(w, "GET", "/leases/g");
    struct call *watch = script_take_watch(w, "metadata.name%3Dg");
    script_stream_open(w, watch);
    script_turn(w);
    script_nothing(w); /* nothing is known of g yet */
    script_answer(w, get, 200, script_lease("b", 10, 15));
    script_advance(w, 5000);
    script_nothing(w); /* b holds it */
    char released[2048];
    snprintf(released, sizeof released, "{\"type\":\"MODIFIED\",\"object\":%s}\n", script_lease(NULL, 11, 1));
    script_stream(w, watch, released);
    struct call *post = next_post(w);
    assert_non_null(strstr(post->body, "\"name\":\"h\""));
    script_answer(w, post, 201, script_stored(post, 12));
    script_turn(w);
    assert_true(leasehold_group_is_leading(group));
    script_nothing(w); /* the second one campaigns only when the program wants it */
    assert_int_equal(leasehold_group_resign(second, 1), 0);
    script_advance(w, 1);
    script_take(w, "PUT", "/leases/g");
    leasehold_group_unref(group);
    leasehold_group_unref(second);
    script_close(w);
}

#define POD(name)                                                                                                                          \
    "{\"kind\":\"Pod\",\"apiVersion\":\"v1\",\"metadata\":{\"name\":\"" name "\",\"uid\":\"" name "\",\"resourceVersion\":\"5\"}}"

static void a_leader_releases_no_group_unasked(void **)
{
    struct script *w = script_open_with((const char *const[]){ "balance", "even", "selector", "app=x", NULL });
    leasehold_group *groups[2] = { script_group(w, "g", LEASEHOLD_CANDIDATE), script_group(w, "h", LEASEHOLD_CANDIDATE) };
    script_answer(w, script_take(w, "GET", "labelSelector=app%3Dx"), 200,
                  "{\"kind\":\"PodList\",\"apiVersion\":\"v1\",\"metadata\":{\"resourceVersion\":\"4\"},\"items\":[" POD("a") "]}");
    nothing_there(w, "g");
    nothing_there(w, "h");
    struct call *pods = script_take_watch(w, "/pods");
    script_stream_open(w, pods);
    for (unsigned version = 10; version < 12; version++) {
        struct call *post = next_post(w);
        script_answer(w, post, 201, script_stored(post, version));
    }

    script_stream(w, pods, "{\"type\":\"ADDED\",\"object\":" POD("b") "}\n");
    script_advance(w, 2100);
    assert_true(leasehold_group_is_leading(groups[0]) && leasehold_group_is_leading(groups[1]));
    script_nothing(w);
    leasehold_group_unref(groups[0]);
    leasehold_group_unref(groups[1]);
    script_close(w);
}

/* ---- a Lease that cannot be written ---- */

/* A candidate for the slots g and h, and a server that has their Leases. */
struct slots {
    struct script *script;
    leasehold_group *groups[2];
    char stored[2][2048]; /* "": the Lease does not exist */
    int refusal[2];       /* the status of each write; 0: it is applied */
    unsigned version;
};

static void answer(struct slots *s, struct call *c)
{
    bool is_read = strcmp(c->method, "GET") == 0;
    int slot = is_read ? strstr(c->path, "/leases/h") != NULL : group_of(c, s->groups) == s->groups[1];
    if (is_read && !s->stored[slot][0]) {
        script_answer(s->script, c, 404, absent(leasehold_group_name(s->groups[slot])));
    } else if (!is_read && s->refusal[slot]) {
        script_answer(s->script, c, s->refusal[slot], script_status(s->refusal[slot], "Refused", "not this one"));
    } else {
        if (!is_read)
            snprintf(s->stored[slot], sizeof s->stored[slot], "%s", script_stored(c, ++s->version));
        script_answer(s->script, c, 200, s->stored[slot]);
    }
}

static void serve(struct slots *s, int seconds)
{
    struct script *w = s->script;
    for (int i = 0; i < 10 * seconds; i++) {
        while (w->taken < w->count) {
            struct call *c = &w->calls[w->taken++];
            if (c->waits && c->request.stream)
                script_stream_open(w, c);
            else if (c->waits)
                answer(s, c);
        }
        script_advance(w, 100);
    }
}

static void open_slots(struct slots *s)
{
    *s = (struct slots){ .script = script_open_with((const char *const[]){ "balance", "one", "confirm-stop", "no", NULL }) };
    s->groups[0] = script_group(s->script, "g", LEASEHOLD_CANDIDATE);
    s->groups[1] = script_group(s->script, "h", LEASEHOLD_CANDIDATE);
}

/* Returns the slot that the candidate leads, or -1. */
static int slot_led(const struct slots *s)
{
    return leasehold_group_is_leading(s->groups[0]) ? 0 : leasehold_group_is_leading(s->groups[1]) ? 1 : -1;
}

static void close_slots(struct slots *s)
{
    leasehold_group_unref(s->groups[0]);
    leasehold_group_unref(s->groups[1]);
    script_close(s->script);
}

static void a_refused_lease_does_not_block_the_other_slot(void **)
{
    static const int statuses[] = { 403, 422, 429 };
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        for (int refused = 0; refused < 2; refused++) {
            struct slots s;
            open_slots(&s);
            s.refusal[refused] = statuses[i];
            serve(&s, 5);
            assert_int_equal(slot_led(&s), !refused);
            close_slots(&s);
        }
    }
}

static void a_leader_whose_lease_is_denied_leads_the_other_slot(void **)
{
    struct slots s;
    open_slots(&s);
    serve(&s, 1);
    int first = slot_led(&s);
    assert_in_range(first, 0, 1);
    s.refusal[first] = 403;
    serve(&s, 25);
    assert_int_equal(slot_led(&s), !first);
    close_slots(&s);
}

static void a_leader_keeps_its_slot_through_an_outage(void **)
{
    for (int seconds = 20; seconds < 32; seconds += 3) {
        struct slots s;
        open_slots(&s);
        serve(&s, 1);
        int first = slot_led(&s);
        s.refusal[0] = s.refusal[1] = 429;
        serve(&s, seconds);
        assert_int_equal(slot_led(&s), -1);
        s.refusal[0] = s.refusal[1] = 0;
        serve(&s, 3);
        assert_int_equal(slot_led(&s), first);
        close_slots(&s);
    }
}

static void a_write_that_may_still_be_applied_counts_as_the_one_slot(void **)
{
    struct slots s;
    open_slots(&s);
    s.refusal[0] = s.refusal[1] = 500;
    serve(&s, 1);
    const struct call *post = s.script->calls;
    while (strcmp(post->method, "POST") != 0)
        post++;
    s.refusal[group_of(post, s.groups) == s.groups[0]] = 0;
    serve(&s, 9);
    assert_int_equal(slot_led(&s), -1);
    close_slots(&s);
}

static void without_balance_all_are_tried(void **)
{
    struct script *w = script_open(NULL, NULL);
    leasehold_group *groups[2] = { script_group(w, "g", LEASEHOLD_CANDIDATE), script_group(w, "h", LEASEHOLD_CANDIDATE) };
    nothing_there(w, "g");
    nothing_there(w, "h");
    next_post(w);
    next_post(w);
    leasehold_group_unref(groups[0]);
    leasehold_group_unref(groups[1]);
    script_close(w);
}

static void sharing_evenly_wants_a_selector(void **)
{
    leasehold_options *o = leasehold_options_new();
    assert_int_equal(leasehold_options_set(o, "balance", "even"), 0);
    assert_int_equal(leasehold_options_check(o), LEASEHOLD_ERR_SETTINGS);
    assert_non_null(strstr(leasehold_options_error(o), "selector is empty"));
    assert_int_equal(leasehold_options_set(o, "selector", "app=x"), 0);
    assert_int_equal(leasehold_options_check(o), 0);
    assert_int_equal(leasehold_options_set(o, "balance", "odd"), LEASEHOLD_ERR_OPTION);
    leasehold_options_unref(o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_one_is_tried_and_led_at_a_time),
        cmocka_unit_test(the_balance_outlives_its_first_group),
        cmocka_unit_test(a_group_waits_for_its_second_lock),
        cmocka_unit_test(without_balance_all_are_tried),
        cmocka_unit_test(sharing_evenly_wants_a_selector),
        cmocka_unit_test(a_leader_releases_no_group_unasked),
        cmocka_unit_test(a_refused_lease_does_not_block_the_other_slot),
        cmocka_unit_test(a_leader_whose_lease_is_denied_leads_the_other_slot),
        cmocka_unit_test(a_leader_keeps_its_slot_through_an_outage),
        cmocka_unit_test(a_write_that_may_still_be_applied_counts_as_the_one_slot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
