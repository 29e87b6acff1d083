/* Many locks of one namespace: one watch tells them all. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "script.h"
#include "service/lock_watch.h"

enum { LOCKS = WATCH_SHARED_MIN + 2 };

#define ALL "/leases?watch=true&allowWatchBookmarks=true"

static struct script *w;
static leasehold_group *group[LOCKS];
static struct call *get[LOCKS], *watch;

/* The Lease of group g<number>, held by b or given back. */
static const char *lease(int number, const char *holder, unsigned version)
{
    static char text[16384];
    snprintf(text, sizeof text, "%s", script_lease(holder, version, holder ? 15 : 1));
    char *name = strstr(text, "\"name\":\"g\"") + strlen("\"name\":\"g");
    memmove(name + 1, name, strlen(name) + 1);
    *name = (char)('0' + number);
    return text;
}

static void tell(int number, const char *type, const char *holder, unsigned version)
{
    static char line[20000];
    snprintf(line, sizeof line, "{\"type\":\"%s\",\"object\":%s}\n", type, lease(number, holder, version));
    script_stream(w, watch, line);
}

static void open_groups(void)
{
    w = script_open(NULL, NULL);
    for (int i = 0; i < LOCKS; i++) {
        char name[] = { 'g', (char)('0' + i), '\0' };
        assert_int_equal(leasehold_group_open(&group[i], w->s, name, LEASEHOLD_CANDIDATE, NULL), 0);
    }
    script_turn(w);
}

/* All are standbys of b, whose records have the versions 10, 11, and so on. */
static void begin(void)
{
    open_groups();
    for (int i = 0; i < LOCKS; i++) {
        char path[] = { '/', 'g', (char)('0' + i), '\0' };
        get[i] = script_take(w, "GET", path);
        if (i == 0)
            watch = script_take(w, "GET", ALL);
    }
    script_nothing(w);
    script_stream_open(w, watch);
    for (int i = 0; i < LOCKS; i++) {
        script_answer(w, get[i], 200, lease(i, "b", 10 + (unsigned)i));
        script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
    }
    script_nothing(w);
}

static void end(void)
{
    for (int i = 0; i < LOCKS; i++)
        group[i] = leasehold_group_unref(group[i]);
    script_turn(w);
    script_close(w);
}

static void a_release_is_told_to_its_lock_alone(void **)
{
    begin();
    tell(3, "MODIFIED", NULL, 30);
    assert_non_null(strstr(script_take(w, "PUT", "/leases/g3")->body, "\"resourceVersion\":\"30\""));
    script_nothing(w);
    end();
}

static void neighbours_are_passed_over(void **)
{
    begin();
    static char line[20000];
    snprintf(line, sizeof line, "{\"type\":\"MODIFIED\",\"object\":%s}\n", script_lease(NULL, 40, 1)); /* g, of somebody else */
    script_stream(w, watch, line);
    script_nothing(w);
    script_no_event(w);
    end();
}

static void the_end_of_the_stream_is_told_to_all(void **)
{
    begin();
    for (int i = 0; i < LOCKS; i++)
        tell(i, "ADDED", "b", 10 + (unsigned)i);
    script_advance(w, 2000);
    tell(0, "MODIFIED", "b", 20);
    script_fail(w, watch, TRANSPORT_BROKEN, "reset");
    watch = script_take(w, "GET", ALL "&resourceVersion=20"); /* on from there, at once: it had served */
    script_fail(w, watch, TRANSPORT_NOT_SENT, "refused");
    script_event(w, LEASEHOLD_EVENT_WARNING); /* once, not for each */
    script_no_event(w);
    bool asked[LOCKS] = { false };
    for (int i = 0; i < 40; i++) {
        script_advance(w, 100);
        for (; w->taken < w->count; w->taken++) {
            struct call *c = &w->calls[w->taken];
            int number = c->path[strlen(c->path) - 1] - '0';
            if (c->request.stream) {
                script_fail(w, c, TRANSPORT_NOT_SENT, "refused");
                continue;
            }
            asked[number] = true;
            script_answer(w, c, 200, lease(number, "b", number ? 10 + (unsigned)number : 20));
        }
    }
    for (int i = 0; i < LOCKS; i++)
        assert_true(asked[i]); /* who is told nothing polls */
    end();
}

static void one_that_is_silent_costs_no_watch_where_another_speaks(void **)
{
    begin();
    for (unsigned version = 50; version < 54; version++) {
        script_advance(w, 4000);
        tell(1, "MODIFIED", "b", version);
        for (; w->taken < w->count; w->taken++)
            assert_false(w->calls[w->taken].request.stream);
    }
    assert_true(watch->waits);
    end();
}

static void where_it_is_forbidden_each_has_its_own(void **)
{
    open_groups();
    for (int i = 0; i < LOCKS; i++) {
        get[i] = script_take(w, "GET", "");
        if (i == 0)
            watch = script_take(w, "GET", ALL);
    }
    script_answer(w, watch, 403, script_status(403, "Forbidden", "no"));
    script_no_event(w);
    bool own[LOCKS] = { false };
    for (int i = 0; i < LOCKS; i++) {
        struct call *c = script_take_watch(w, "fieldSelector=metadata.name%3Dg");
        own[c->path[strlen(c->path) - 1] - '0'] = true;
    }
    for (int i = 0; i < LOCKS; i++)
        assert_true(own[i]);
    script_nothing(w);
    end();
}

static void count_advice(void *count, int level, const char *line)
{
    *(int *)count += level == LEASEHOLD_LOG_WARNING && strstr(line, "without resourceNames");
}

/* Opens locks of this kind, whose shared watch is forbidden. Returns how often another Role was advised. group[0] is the last lock. */
static int forbid_sharing(const char *kind, int locks)
{
    int advised = 0;
    w = script_open("lock", kind);
    leasehold_options_set_log(w->s->options, count_advice, &advised);
    for (int i = 0; i < locks; i++) {
        char name[16];
        snprintf(name, sizeof name, "g%d", i);
        leasehold_options *o = leasehold_options_new();
        assert_int_equal(leasehold_options_set(o, "lock-name", name), 0);
        assert_int_equal(leasehold_group_open(i == locks - 1 ? &group[0] : NULL, w->s, name, LEASEHOLD_CANDIDATE, o), 0);
        leasehold_options_unref(o);
    }
    script_turn(w);
    for (watch = w->calls; !watch->request.stream;)
        watch++;
    assert_null(strstr(watch->path, "fieldSelector"));
    script_answer(w, watch, 403, script_status(403, "Forbidden", "no"));
    leasehold_options_set_log(w->s->options, NULL, NULL);
    return advised;
}

static void a_wider_role_is_advised_once_and_only_for_polled_leases(void **)
{
    static const struct {
        const char *kind;
        int locks, advised;
    } cases[] = {
        { "lease", 8, 0 }, { "lease", 9, 0 }, { "lease", 64, 0 }, { "lease", 65, 1 }, { "lease", 70, 1 }, { "configmap", 65, 0 }
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(forbid_sharing(cases[i].kind, cases[i].locks), cases[i].advised);
        end();
    }
}

static int streams(void)
{
    int count = 0;
    for (size_t i = 0; i < w->count; i++)
        count += w->calls[i].request.stream && w->calls[i].waits;
    return count;
}

static void locks_leave_streams_for_rosters(void **)
{
    forbid_sharing("lease", 65);
    assert_int_equal(streams(), 64);
    group[0] = leasehold_group_unref(group[0]);
    script_turn(w);
    assert_int_equal(streams(), 63);
    script_advance(w, 1000);
    assert_int_equal(streams(), 64);
    end();
}

static void it_stands_until_the_last_lock_has_left(void **)
{
    begin();
    for (int i = 0; i < LOCKS; i++) {
        assert_true(watch->waits);
        group[i] = leasehold_group_unref(group[i]);
        script_turn(w);
    }
    assert_true(watch->cancelled);
    end();
}

static void who_comes_later_shares_it(void **)
{
    begin();
    leasehold_group *late = script_group(w, "late", LEASEHOLD_CANDIDATE);
    script_take(w, "GET", "/leases/late");
    script_nothing(w);
    leasehold_group_unref(late);
    script_turn(w);
    assert_true(watch->waits);
    end();
}

/* Ten that began to lead at ten different times renew on a common tick or two, each with some time to spare. */
static void renewals_leave_together(void **)
{
    begin();
    for (int i = 0; i < LOCKS; i++) {
        script_advance(w, 3);
        tell(i, "MODIFIED", NULL, 100 + (unsigned)i);
        struct call *put = script_take(w, "PUT", "");
        script_answer(w, put, 200, script_stored(put, 200 + (unsigned)i));
    }
    for (int round = 0; round < 3; round++) {
        leasehold_time last = w->now;
        int ticks = 0;
        script_stream(w, watch, "{\"type\":\"BOOKMARK\",\"object\":{\"metadata\":{\"resourceVersion\":\"400\"}}}\n");
        script_advance(w, 3333 + 53);
        for (int i = 0; i < LOCKS; i++) {
            struct call *put = script_take(w, "PUT", "");
            ticks += put->started.boot_ns != last.boot_ns;
            last = put->started;
            script_answer(w, put, 200, script_stored(put, 300 + (unsigned)(round * LOCKS + i)));
        }
        assert_in_range(ticks, 1, 2);
    }
    for (int i = 0; i < LOCKS; i++)
        assert_true(leasehold_group_is_leading(group[i]));
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(renewals_leave_together),
        cmocka_unit_test(a_release_is_told_to_its_lock_alone),
        cmocka_unit_test(neighbours_are_passed_over),
        cmocka_unit_test(the_end_of_the_stream_is_told_to_all),
        cmocka_unit_test(one_that_is_silent_costs_no_watch_where_another_speaks),
        cmocka_unit_test(where_it_is_forbidden_each_has_its_own),
        cmocka_unit_test(a_wider_role_is_advised_once_and_only_for_polled_leases),
        cmocka_unit_test(locks_leave_streams_for_rosters),
        cmocka_unit_test(it_stands_until_the_last_lock_has_left),
        cmocka_unit_test(who_comes_later_shares_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
