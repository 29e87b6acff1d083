/* Requests and offers to hand a lock over, as the leader and the next one take them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "script.h"
#include "service/group.h"
#include "wire/handover.h"
#include "wire/note.h"
#include "wire/object.h"
#include "wire/tries.h"

static const struct kind {
    const char *lock;
    const struct dialect *dialect;
    const char *path;
} kinds[] = { { "lease", &dialect_lease, "/leases/g" }, { "configmap", &dialect_configmap, "/configmaps/leaders" } };

static const struct kind *kind;
static struct script *w;
static leasehold_group *g;
static struct call *watch;
static const char *own_priority = "0";
static int32_t leaders_priority;
static bool released;
static int64_t acquired_us = 1;
static struct tries tries; /* in the lock, unless they are 0 */

/* The lock as `holder` keeps it in the term 7, with this beside it; for free(3). */
static char *object(unsigned version, const char *holder, const struct handover *h)
{
    const char *name = kind->dialect->shared ? "leaders" : "g";
    char number[16];
    size_t size;
    struct record r = {
        .kind = RECORD_HELD, .duration_ms = 15000, .acquire_us = acquired_us, .renew_us = (int64_t)version * 1000000, .transitions = 1
    };
    r.mark = (struct record_mark){
        .present = true, .transitions = 1, .nonce = 0x5f00000, .duration_ms = 15000, .token = 7, .priority = leaders_priority
    };
    if (released) {
        r.kind = RECORD_EMPTIED;
        r.duration_ms = 1000;
        r.mark.released = true;
    } else {
        snprintf(r.holder, sizeof r.holder, "%s", holder);
    }
    snprintf(number, sizeof number, "%u", version);
    json_t *o = dialect_new_object(kind->dialect, "default", name);
    json_t *metadata = json_object_get(o, "metadata");
    json_object_set_new(metadata, "uid", json_string("11111111-2222-3333-4444-555555555555"));
    json_object_set_new(metadata, "resourceVersion", json_string(number));
    json_object_set_new(metadata, "annotations", json_pack("{s:s}", "owner", "somebody"));
    assert_int_equal(kind->dialect->put(o, "g", &r, holder), 0);
    if (kind->dialect->shared)
        assert_int_equal(kind->dialect->put(o, "other", &r, "somebody"), 0);
    assert_int_equal(handover_put(kind->dialect, o, "g", h), 0);
    if (tries.count)
        assert_int_equal(tries_put(kind->dialect, o, "g", &tries), 0);
    char *text = object_dump(o, &size);
    json_decref(o);
    return text;
}

/* The watch shows it. */
static void show(unsigned version, const char *holder, const struct handover *h)
{
    static char line[8192];
    char *text = object(version, holder, h);
    snprintf(line, sizeof line, "{\"type\":\"MODIFIED\",\"object\":%s}", text);
    free(text);
    script_stream(w, watch, line);
}

/* The candidate a, and `holder` leads. */
static void stand_by(const struct kind *of, const char *holder)
{
    kind = of;
    w = script_open_with((const char *const[]){ "lock", of->lock, "priority", own_priority, NULL });
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct call *get = script_take(w, "GET", of->path);
    watch = script_take_watch(w, "watch=");
    script_stream_open(w, watch);
    char *text = object(10, holder, &(struct handover){});
    script_answer(w, get, 200, text);
    free(text);
    script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
    script_nothing(w);
}

static void end(void)
{
    leasehold_group_unref(g);
    script_turn(w);
    script_nothing(w);
    script_close(w);
}

static struct handover offer(const char *to)
{
    struct handover h = { .offer = { .token = 7, .id = "9c" } };
    snprintf(h.offer.to, sizeof h.offer.to, "%s", to);
    return h;
}

/* The call writes this object, apart from its managedFields. */
static void writes(const struct call *c, const char *expected)
{
    json_t *sent = json_loads(c->body, 0, NULL);
    object_drop_managed_fields(sent);
    char *text = json_dumps(sent, JSON_COMPACT);
    assert_string_equal(text, expected);
    free(text);
    json_decref(sent);
}

/* The call writes the lock over this version, with everything in it but the answer as it was. */
static void answers(const struct call *c, unsigned version, const char *holder, struct handover h, enum handover_answer answer)
{
    h.offer.answer = answer;
    snprintf(h.offer.by, sizeof h.offer.by, "a");
    char *expected = object(version, holder, &h);
    writes(c, expected);
    free(expected);
}

/* ---- offers ---- */

static void who_is_named_accepts_and_nothing_else_changes(void **)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct handover h = offer("a");
        stand_by(&kinds[i], "b");
        show(11, "b", &h);
        struct call *put = script_take(w, "PUT", kind->path);
        answers(put, 11, "b", h, HANDOVER_ACCEPTED);
        script_answer(w, put, 200, script_stored(put, 12));
        h.offer.answer = HANDOVER_ACCEPTED;
        snprintf(h.offer.by, sizeof h.offer.by, "a");
        show(12, "b", &h); /* once is enough */
        end();
    }
}

static void a_request_beside_the_offer_stays(void **)
{
    struct handover h = offer("a");
    h.token = 7;
    snprintf(h.to, sizeof h.to, "c");
    stand_by(&kinds[0], "b");
    show(11, "b", &h);
    struct call *put = script_take(w, "PUT", kind->path);
    answers(put, 11, "b", h, HANDOVER_ACCEPTED);
    script_answer(w, put, 200, script_stored(put, 12));
    end();
}

static void what_is_not_offered_to_us_now_is_not_answered(void **)
{
    struct handover to_another = offer("c"), of_another_term = offer("a"), answered = offer("a");
    of_another_term.offer.token = 6;
    answered.offer.answer = HANDOVER_DECLINED;
    snprintf(answered.offer.by, sizeof answered.offer.by, "a_0f");
    stand_by(&kinds[0], "b");
    show(11, "b", &to_another);
    show(12, "b", &of_another_term);
    show(13, "b", &answered);
    script_nothing(w);
    end();
}

static void who_never_stands_again_declines(void **)
{
    const struct handover h = offer("a");
    stand_by(&kinds[0], "b");
    assert_int_equal(leasehold_group_resign(g, LEASEHOLD_NEVER), 0);
    script_turn(w);
    show(11, "b", &h);
    struct call *put = script_take(w, "PUT", kind->path);
    answers(put, 11, "b", h, HANDOVER_DECLINED);
    script_answer(w, put, 200, script_stored(put, 12));
    end();
}

/* The leader renews while the answer is on its way. */
static void an_answer_that_loses_a_race_is_written_again(void **)
{
    const struct handover h = offer("a");
    for (int told_first = 0; told_first < 2; told_first++) {
        stand_by(&kinds[0], "b");
        show(11, "b", &h);
        struct call *put = script_take(w, "PUT", kind->path);
        if (told_first)
            show(12, "b", &h);
        script_nothing(w); /* one at a time */
        script_answer(w, put, 409, script_status(409, "Conflict", "no"));
        if (!told_first)
            show(12, "b", &h);
        put = script_take(w, "PUT", kind->path);
        answers(put, 12, "b", h, HANDOVER_ACCEPTED);
        script_answer(w, put, 200, script_stored(put, 13));
        end();
    }
}

static void a_refused_answer_is_tried_with_the_next_renewal(void **)
{
    const struct handover h = offer("a");
    stand_by(&kinds[0], "b");
    w->refuse_starts = 1;
    show(11, "b", &h);
    script_nothing(w);
    show(12, "b", &h);
    struct call *put = script_take(w, "PUT", kind->path);
    show(13, "b", &h);
    script_answer(w, put, 403, script_status(403, "Forbidden", "no"));
    script_nothing(w);
    show(14, "b", &h);
    put = script_take(w, "PUT", kind->path);
    leasehold_group_unref(g); /* with a call under way */
    script_turn(w);
    assert_true(put->cancelled);
    script_close(w);
}

/* ---- requests ---- */

/* What stands in the lock of a leader whose term is 10. */
static void ask_leader(unsigned version, uint64_t token, bool inexact)
{
    static char line[20000];
    json_t *o = json_loads(script_stored(&w->calls[2], version), 0, NULL);
    struct handover h = { .token = token, .inexact = inexact, .to = "b" };
    assert_int_equal(handover_put(&dialect_lease, o, "g", &h), 0);
    char *text = json_dumps(o, JSON_COMPACT);
    snprintf(line, sizeof line, "{\"type\":\"MODIFIED\",\"object\":%s}", text);
    free(text);
    json_decref(o);
    script_stream(w, watch, line);
}

/* A request for an earlier term is in the lock until the first renewal. */
static void a_leader_ignores_requests_for_other_terms(void **)
{
    for (int inexact = 0; inexact < 2; inexact++) {
        kind = &kinds[0];
        w = script_open(NULL, NULL);
        g = script_group(w, "g", LEASEHOLD_CANDIDATE);
        watch = script_lead(w);
        ask_leader(11, 9, inexact);
        ask_leader(12, 1, inexact);
        ask_leader(13, 11, false);
        script_no_event(w);
        assert_true(leasehold_group_is_leading(g));
        ask_leader(14, inexact ? 12 : 10, inexact);
        assert_int_equal(leasehold_event_reason(script_event(w, LEASEHOLD_EVENT_STOP_WORK)), LEASEHOLD_REASON_RESIGNED);
        assert_false(leasehold_group_is_leading(g));
        leasehold_group_unref(g);
        script_turn(w);
        script_close(w);
    }
}

/* Acquires a released lock that has `h`, in the term 12. Returns whether the first renewal still has a request or offer. */
static bool renewal_keeps(const struct kind *of, const struct handover *h)
{
    stand_by(of, "b");
    released = true;
    show(11, "b", h);
    released = false;
    script_advance(w, 1);
    struct call *put = script_take(w, "PUT", kind->path);
    script_answer(w, put, 200, script_stored(put, 12));

    while (w->taken == w->count)
        script_advance(w, 100);
    json_t *renewal = json_loads(script_take(w, "PUT", kind->path)->body, 0, NULL);
    bool keeps = note_text(kind->dialect, renewal, "g", kind->dialect->handover_note) != NULL;
    json_decref(renewal);
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
    return keeps;
}

static void a_renewal_removes_only_what_is_about_earlier_terms(void **)
{
    const struct handover_offer earlier = { .token = 7, .id = "9c", .to = "c" }, present = { .token = 12, .id = "9c", .to = "c" };
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        assert_false(renewal_keeps(&kinds[i], &(struct handover){ .token = 7, .to = "a" }));
        assert_false(renewal_keeps(&kinds[i], &(struct handover){ .token = 9, .inexact = true }));
        assert_false(renewal_keeps(&kinds[i], &(struct handover){ .offer = earlier }));
        assert_true(renewal_keeps(&kinds[i], &(struct handover){ .offer = present }));
        assert_true(renewal_keeps(&kinds[i], &(struct handover){ .token = 7, .offer = present }));
    }
}

/* The other candidates read from it which of them goes first. */
static void a_release_keeps_the_request_for_its_term(void **)
{
    kind = &kinds[0];
    w = script_open("confirm-stop", "yes");
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    watch = script_lead(w);
    ask_leader(11, 10, false);
    script_event(w, LEASEHOLD_EVENT_STOP_WORK);
    assert_int_equal(leasehold_group_work_stopped(g, leasehold_event_term(&w->s->current)), 0);
    script_turn(w);
    assert_non_null(strstr(script_take(w, "PUT", kind->path)->body, "leasehold.dev/handover"));
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
}

/* ---- priorities ---- */

/* Shows a renewal every three seconds, until `until_s`. Returns the version of the last one. */
static unsigned renew(unsigned version, int until_s)
{
    for (int s = 0; s < until_s; s += 3) {
        show(++version, "b", &(struct handover){});
        if (s + 3 < until_s)
            script_nothing(w);
        script_advance(w, 3000);
    }
    return version;
}

static void a_higher_priority_takes_over_when_it_has_been_ready_for_a_while(void **)
{
    own_priority = "here=5,there=9";
    leaders_priority = 4;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        kind = &kinds[i];
        w = script_open_with((const char *const[]){ "lock", kind->lock, "priority", own_priority, "place", "here", NULL });
        g = script_group(w, "g", LEASEHOLD_CANDIDATE);
        struct call *get = script_take(w, "GET", kind->path);
        watch = script_take_watch(w, "watch=");
        script_stream_open(w, watch);
        char *text = object(10, "b", &(struct handover){});
        script_answer(w, get, 200, text);
        free(text);
        script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
        bool camels = kind->dialect->shared;
        unsigned version = renew(10, camels ? 45 : 33);
        struct call *put = script_take(w, "PUT", kind->path);
        text = object(version, "b", &(struct handover){ .token = 7, .to = "a" });
        writes(put, text);
        free(text);
        script_answer(w, put, 200, script_stored(put, version + 1));
        show(version + 1, "b", &(struct handover){ .token = 7, .to = "a" }); /* the leader is still busy: once is enough */
        end();
    }
    own_priority = "0";
    leaders_priority = 0;
}

/* Returns after how many seconds, in steps of three, the candidate asks the leader to hand over. */
static int asks_after(unsigned *version)
{
    for (int s = 0; s < 4000; s += 3) {
        show(++*version, "b", &(struct handover){});
        if (w->taken < w->count)
            return s;
        script_advance(w, 3000);
    }
    return 0;
}

static void a_takeover_that_did_not_last_is_not_repeated_soon(void **)
{
    static const struct {
        int count, led_s, asks_s;
    } cases[] = { { 0, 0, 30 },   { 1, 5, 240 },     { 1, 239, 240 }, { 1, 240, 30 },
                  { 2, 5, 1920 }, { 2, 1919, 1920 }, { 2, 1920, 30 }, { 9, 0, 1920 } };
    own_priority = "5";
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        unsigned version = 10;
        tries = (struct tries){ .count = cases[i].count, .acquire_us = 1000000 };
        acquired_us = (1 + cases[i].led_s) * INT64_C(1000000);
        stand_by(&kinds[0], "b");
        assert_int_equal(asks_after(&version), cases[i].asks_s);
        struct call *put = script_take(w, "PUT", kind->path);
        script_answer(w, put, 200, script_stored(put, version + 1));
        end();
    }
    own_priority = "0";
    tries.count = 0;
    acquired_us = 1;
}

static void a_takeover_is_noted_in_the_lock(void **)
{
    own_priority = "5";
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        unsigned version = 10;
        stand_by(&kinds[i], "b");
        asks_after(&version);
        struct call *put = script_take(w, "PUT", kind->path);
        script_answer(w, put, 200, script_stored(put, version + 1));
        released = true;
        show(version + 2, "b", &(struct handover){ .token = 7, .to = "a" });
        released = false;
        script_advance(w, 1);
        put = script_take(w, "PUT", kind->path);
        json_t *written = json_loads(put->body, 0, NULL);
        struct tries noted;
        struct record record;
        tries_read(kind->dialect, written, "g", &noted);
        kind->dialect->read(written, "g", &record);
        assert_int_equal(noted.count, 1);
        assert_int_equal(noted.acquire_us, record.acquire_us);
        json_decref(written);
        leasehold_group_unref(g);
        script_turn(w);
        script_close(w);
    }
    own_priority = "0";
}

/* Its work may be frozen, and continues with its next renewal. */
static void a_leader_that_has_missed_renewals_is_left_in_peace(void **)
{
    unsigned version = 10;
    own_priority = "5";
    stand_by(&kinds[0], "b");
    version = renew(version, 27);
    script_advance(w, 7000);
    w->taken = w->count; /* reads */
    assert_int_equal(asks_after(&version), 30);
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
    own_priority = "0";
}

static void an_equal_priority_waits(void **)
{
    own_priority = "5";
    leaders_priority = 5;
    stand_by(&kinds[0], "b");
    renew(10, 60);
    script_nothing(w);
    end();
    own_priority = "0";
    leaders_priority = 0;
}

/* Resigns, releases the lock, and returns the version of that write. */
static void resign_and_release(unsigned version)
{
    assert_int_equal(leasehold_group_resign(g, 0), 0);
    script_turn(w);
    script_event(w, LEASEHOLD_EVENT_STOP_WORK);
    assert_int_equal(leasehold_group_work_stopped(g, leasehold_event_term(&w->s->current)), 0);
    script_turn(w);
    struct call *put = script_take(w, "PUT", kind->path);
    script_answer(w, put, 200, script_stored(put, version));
    script_event(w, LEASEHOLD_EVENT_STOPPED_LEADING);
    script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
}

static void lead_with_priority(void)
{
    own_priority = "5";
    kind = &kinds[0];
    w = script_open_with((const char *const[]){ "priority", own_priority, "confirm-stop", "yes", NULL });
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    watch = script_lead(w);
}

/* Otherwise a candidate whose worker always hangs would take the lock again and again. */
static void a_leader_that_has_resigned_leaves_the_next_one_in_peace(void **)
{
    lead_with_priority();
    resign_and_release(11);
    renew(11, 60);
    script_nothing(w);
    end();
    own_priority = "0";
}

/* There was no other candidate, so it led again. That ends its resignation. */
static void a_leader_that_has_led_again_takes_over_as_before(void **)
{
    lead_with_priority();
    resign_and_release(11);
    script_advance(w, 2500);
    struct call *put = script_take(w, "PUT", kind->path);
    script_answer(w, put, 200, script_stored(put, 12));
    script_event(w, LEASEHOLD_EVENT_STARTED_LEADING);
    script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
    script_advance(w, 4000);
    put = script_take(w, "PUT", kind->path);
    script_answer(w, put, 200, script_stored(put, 13));
    show(14, "b", &(struct handover){});
    script_event(w, LEASEHOLD_EVENT_STOP_WORK);
    assert_int_equal(leasehold_group_work_stopped(g, leasehold_event_term(&w->s->current)), 0);
    script_turn(w);
    struct call *get = script_take(w, "GET", kind->path);
    char *text = object(14, "b", &(struct handover){});
    script_answer(w, get, 200, text);
    free(text);
    renew(14, 33);
    assert_non_null(strstr(script_take(w, "PUT", kind->path)->body, "\\\"to\\\":\\\"a\\\""));
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
    own_priority = "0";
}

/* All others hold back, so it would let nobody go first. */
static void a_named_candidate_acquires_at_once_whatever_its_priority(void **)
{
    leaders_priority = 10;
    stand_by(&kinds[0], "b");
    show(11, "b", &(struct handover){ .token = 7, .to = "a" });
    script_nothing(w);
    released = true;
    show(12, "b", &(struct handover){ .token = 7, .to = "a" });
    released = false;
    script_advance(w, 1);
    script_take(w, "PUT", kind->path);
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
    leaders_priority = 0;
}

/* A hold-off for a request ends when another candidate leads. That of the program does not. */
static void the_programs_hold_off_outlasts_a_handover(void **)
{
    stand_by(&kinds[0], "b");
    released = true;
    show(11, "b", &(struct handover){ .token = 7, .to = "c" });
    assert_int_equal(leasehold_group_resign(g, 60 * NS_PER_S), 0);
    script_turn(w);
    released = false;
    show(12, "c", &(struct handover){});
    released = true;
    show(13, "c", &(struct handover){});
    released = false;

    script_advance(w, 5000);
    for (size_t i = 0; i < w->count; i++)
        assert_string_equal(w->calls[i].method, "GET");
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
}

/* ---- shares ---- */

#define POD(name)                                                                                                                          \
    "{\"kind\":\"Pod\",\"apiVersion\":\"v1\",\"metadata\":{\"name\":\"" name "\",\"uid\":\"" name "\",\"resourceVersion\":\"5\"}}"

/* The member b leads both groups of a ConfigMap, and has got `h` for g. Returns true if the member a asks for g. */
static bool asks_beside(const struct handover *h)
{
    kind = &kinds[1];
    w = script_open_with((const char *const[]){ "lock", kind->lock, "retry-period", "2s", "balance", "even", "selector", "app=x", NULL });
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    leasehold_group *other = script_group(w, "other", LEASEHOLD_CANDIDATE);
    script_answer(
        w, script_take(w, "GET", "labelSelector=app%3Dx"), 200,
        "{\"kind\":\"PodList\",\"apiVersion\":\"v1\",\"metadata\":{\"resourceVersion\":\"4\"},\"items\":[" POD("a") "," POD("b") "]}");
    struct call *get = script_take(w, "GET", kind->path);
    script_stream_open(w, script_take_watch(w, "/configmaps"));
    script_stream_open(w, script_take_watch(w, "/pods"));
    char *text = object(10, "b", h);
    script_answer(w, get, 200, text);
    script_answer(w, script_take(w, "GET", kind->path), 200, text);
    free(text);
    leasehold_group_resign(other, 60 * NS_PER_S); /* so only g can move */
    script_advance(w, 3000);

    int requests = 0;
    for (size_t i = 0; i < w->count; i++) {
        if (strcmp(w->calls[i].method, "PUT") != 0)
            continue;
        text = object(10, "b", &(struct handover){ .token = 7, .to = "a", .for_share = true });
        writes(&w->calls[i], text);
        free(text);
        assert_int_equal(++requests, 1);
        script_answer(w, &w->calls[i], 500, script_status(500, "InternalError", "no")); /* it is not repeated before the next record */
        script_advance(w, 500);
    }
    leasehold_group_unref(other);
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
    return requests > 0;
}

static void a_member_replaces_no_request_or_offer_of_the_present_term(void **)
{
    struct handover offered = offer("c");
    assert_true(asks_beside(&(struct handover){ .token = 6, .to = "c" }));
    assert_false(asks_beside(&(struct handover){ .token = 7 }));
    assert_false(asks_beside(&(struct handover){ .token = 9, .inexact = true }));
    assert_false(asks_beside(&(struct handover){ .token = 7, .to = "c" }));
    assert_false(asks_beside(&offered));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_is_named_accepts_and_nothing_else_changes),
        cmocka_unit_test(a_request_beside_the_offer_stays),
        cmocka_unit_test(what_is_not_offered_to_us_now_is_not_answered),
        cmocka_unit_test(who_never_stands_again_declines),
        cmocka_unit_test(an_answer_that_loses_a_race_is_written_again),
        cmocka_unit_test(a_refused_answer_is_tried_with_the_next_renewal),
        cmocka_unit_test(a_leader_ignores_requests_for_other_terms),
        cmocka_unit_test(a_renewal_removes_only_what_is_about_earlier_terms),
        cmocka_unit_test(a_release_keeps_the_request_for_its_term),
        cmocka_unit_test(a_higher_priority_takes_over_when_it_has_been_ready_for_a_while),
        cmocka_unit_test(a_takeover_that_did_not_last_is_not_repeated_soon),
        cmocka_unit_test(a_takeover_is_noted_in_the_lock),
        cmocka_unit_test(a_leader_that_has_missed_renewals_is_left_in_peace),
        cmocka_unit_test(an_equal_priority_waits),
        cmocka_unit_test(a_leader_that_has_resigned_leaves_the_next_one_in_peace),
        cmocka_unit_test(a_leader_that_has_led_again_takes_over_as_before),
        cmocka_unit_test(a_named_candidate_acquires_at_once_whatever_its_priority),
        cmocka_unit_test(the_programs_hold_off_outlasts_a_handover),
        cmocka_unit_test(a_member_replaces_no_request_or_offer_of_the_present_term),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
