/* The probes of the worker in virtual time, and their JSON. A trace has one character for each second:
 *
 *   what happens:   S the worker starts   E it ends   P it is paused   C it continues
 *   each probe:     + attempts succeed    - they fail   ? they cannot be started   blank: there must be no attempt
 *   what follows:   R ready and alive     r ready, but the last liveness attempt has failed   . not ready   F failed */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "cli/run/vitals.h"

#define TCP "{\"tcpSocket\":{\"port\":1}"
#define EVERY(seconds) TCP ",\"periodSeconds\":" #seconds
#define STEP_NS (10 * NS_PER_MS)

struct trace {
    const char *json[VITALS], *answers[VITALS];
    int attempts;
    bool is_on_trial;
};

static void read_all(const char *const json[VITALS], struct vital_spec ret[VITALS])
{
    char message[FLAGS_MESSAGE_MAX];
    for (enum vital_kind kind = 0; kind < VITALS; kind++)
        assert_true(vital_spec_read(kind, json[kind], &ret[kind], message));
}

static void free_all(struct vital_spec specs[VITALS])
{
    for (enum vital_kind kind = 0; kind < VITALS; kind++)
        vital_spec_free(&specs[kind]);
}

static void answer(struct trace *t, struct vitals *v, int64_t now_ns)
{
    static const enum vital_result results[128] = { ['+'] = VITAL_SUCCESS, ['-'] = VITAL_FAILURE };
    for (enum vital_kind kind = 0; kind < VITALS; kind++) {
        if (now_ns < vitals_due_ns(v, kind))
            continue;
        int sign = t->answers[kind] ? t->answers[kind][now_ns / NS_PER_S] : ' ';
        assert_int_not_equal(sign, ' ');
        t->attempts++;
        vitals_begin_attempt(v, kind, now_ns);
        vitals_end_attempt(v, kind, now_ns, results[sign]);
    }
}

/* Returns the number of attempts. */
static int expect(struct trace t, const char *events, const char *startup, const char *liveness, const char *readiness, const char *states)
{
    struct vital_spec specs[VITALS];
    struct vitals v = { .specs = specs, .is_on_trial = t.is_on_trial };
    char got[64] = "";
    read_all(t.json, specs);
    memcpy(t.answers, (const char *[]){ startup, liveness, readiness }, sizeof t.answers);

    for (int i = 0; events[i]; i++) {
        if (events[i] == 'S')
            vitals_start(&v, i * NS_PER_S);
        else if (events[i] == 'P')
            vitals_pause(&v, i * NS_PER_S);
        else if (events[i] == 'C')
            vitals_resume(&v, i * NS_PER_S);
        else if (events[i] == 'E')
            vitals_end(&v);
        for (int64_t ns = 0; ns < NS_PER_S; ns += STEP_NS)
            answer(&t, &v, i * NS_PER_S + ns);
        got[i] = ".rRF"[v.state == VITALS_FAILED ? 3 : vitals_are_ready(&v) + vitals_pass(&v)];
    }
    free_all(specs);
    assert_string_equal(got, states);
    return t.attempts;
}

static struct trace probes(const char *startup, const char *liveness, const char *readiness)
{
    return (struct trace){ .json = { startup, liveness, readiness } };
}

static void without_probes_a_worker_passes_while_it_runs(void **)
{
    expect(probes(NULL, NULL, NULL),       /**/
           " S P C E C", NULL, NULL, NULL, /**/
           ".RR..RR...");
}

static void readiness_follows_its_thresholds_and_never_fails_the_worker(void **)
{
    expect(probes(NULL, NULL, EVERY(1) ",\"successThreshold\":2}"), /**/
           "S                 ", NULL, NULL,                        /**/
           "++--+--------+-+++",                                    /**/
           ".RRRRRR.........RR");
}

static void liveness_fails_the_worker_for_ever(void **)
{
    expect(probes(NULL, EVERY(2) "}", NULL), /**/
           "S             ES ", NULL,        /**/
           "+ - - + - - -    ", NULL,        /**/
           "RRrrrrRRrrrrFFFFF");
}

static void each_worker_has_its_delay_and_a_standby_is_not_probed(void **)
{
    expect(probes(NULL, NULL, EVERY(1) ",\"initialDelaySeconds\":3}"), /**/
           "  S    E  S    ", NULL, NULL,                              /**/
           "     ++      ++",                                          /**/
           ".....RR......RR");
}

static void a_trial_needs_a_result_of_the_liveness_probe(void **)
{
    struct trace t = { .json[VITAL_LIVENESS] = EVERY(1) ",\"initialDelaySeconds\":6,\"failureThreshold\":1}", .is_on_trial = true };
    expect(t, "S        ", NULL, "-------- ", NULL, "rrrrrrrFF");
    expect(t, "S        ", NULL, "--+   +++", NULL, "rrRRRRRRR");
    expect(t, "S        ", NULL, "+     -- ", NULL, "RRRRRRrFF");

    struct vital_spec specs[VITALS] = { [VITAL_LIVENESS].action = VITAL_TCP };
    struct vitals v = { .specs = specs, .is_on_trial = true };
    vitals_start(&v, 0);
    vitals_begin_attempt(&v, VITAL_LIVENESS, 0);
    assert_false(vitals_pass(&v));
}

static void a_command_waits_a_moment_for_the_other_probe(void **)
{
    const struct vital_spec specs[VITALS] = { [VITAL_LIVENESS].action = VITAL_EXEC, [VITAL_READINESS].action = VITAL_EXEC };
    for (enum vital_kind first = VITAL_LIVENESS; first <= VITAL_READINESS; first++) {
        enum vital_kind second = first == VITAL_LIVENESS ? VITAL_READINESS : VITAL_LIVENESS;
        struct vitals v = { .specs = specs };
        vitals_start(&v, 0);
        vitals_begin_attempt(&v, first, 0);
        assert_int_equal(vitals_due_ns(&v, second), 250 * NS_PER_MS);
        vitals_end_attempt(&v, first, NS_PER_MS, VITAL_SUCCESS);
        assert_int_equal(vitals_due_ns(&v, second), 0);
    }
}

static void the_others_wait_for_the_startup_probe(void **)
{
    expect(probes(TCP "}", EVERY(1) "}", EVERY(1) ",\"initialDelaySeconds\":6}"), /**/
           "S        ",                                                           /**/
           "----+    ",                                                           /**/
           "    --+++",                                                           /**/
           "      +++",                                                           /**/
           "......RRR");
}

static void extra_attempts_do_not_shorten_the_time_to_start(void **)
{
    int attempts = expect(probes(TCP "}", NULL, NULL),                    /**/
                          "S                               ",             /**/
                          "------------------------------- ", NULL, NULL, /**/
                          "..............................FF");
    assert_true(attempts < 50);
}

static void readiness_is_noticed_long_before_the_next_period(void **)
{
    expect(probes(NULL, NULL, TCP "}"),  /**/
           "S             ", NULL, NULL, /**/
           "--+         + ",             /**/
           "..RRRRRRRRRRRR");
}

static void time_stands_still_in_a_pause(void **)
{
    expect(probes(EVERY(4) ",\"failureThreshold\":1}", NULL, NULL), /**/
           "S P  P  C   ",                                          /**/
           "--      --- ", NULL, NULL,                              /**/
           "..........FF");
}

static void an_attempt_that_cannot_start_changes_nothing(void **)
{
    expect(probes(NULL, EVERY(1) "}", EVERY(1) "}"), /**/
           "S       ", NULL,                         /**/
           "????????",                               /**/
           "??+?????",                               /**/
           "..RRRRRR");
}

static void a_late_result_does_not_count_for_the_next_worker(void **)
{
    struct vital_spec specs[VITALS];
    struct vitals v = { .specs = specs };
    read_all((const char *[]){ NULL, NULL, TCP "}" }, specs);
    vitals_start(&v, 0);
    vitals_begin_attempt(&v, VITAL_READINESS, 0);
    assert_int_equal(vitals_due_ns(&v, VITAL_READINESS), INT64_MAX);

    vitals_end(&v);
    vitals_start(&v, 1);
    vitals_end_attempt(&v, VITAL_READINESS, 2, VITAL_SUCCESS);
    assert_false(vitals_are_ready(&v));
    free_all(specs);
}

static void expect_limit(struct trace t, int64_t limit_ns)
{
    struct vital_spec specs[VITALS];
    read_all(t.json, specs);
    assert_int_equal(vitals_start_limit_ns(specs, false), limit_ns);
    free_all(specs);
}

static void the_limit_of_a_start_follows_from_the_probes(void **)
{
    const char *largest = EVERY(2147483647) ",\"timeoutSeconds\":2147483647,\"failureThreshold\":2147483647}";
    expect_limit(probes(NULL, NULL, NULL), 0);
    expect_limit(probes(NULL, NULL, EVERY(0) ",\"exec\":null}"), 34 * NS_PER_S);
    expect_limit(probes(TCP "}", TCP "}", NULL), 68 * NS_PER_S);
    expect_limit(probes(TCP "}", TCP "}", TCP ",\"initialDelaySeconds\":100}"), 134 * NS_PER_S);
    expect_limit(probes(largest, largest, largest), VITALS_START_MAX_NS);
}

static void expect_error(enum vital_kind kind, const char *json, const char *part)
{
    struct vital_spec spec;
    char message[FLAGS_MESSAGE_MAX] = "";
    assert_int_equal(vital_spec_read(kind, json, &spec, message), !part[0]);
    vital_spec_free(&spec);
    if (!strstr(message, part))
        fail_msg("%s: %s", json, message);
}

static void bad_probes_are_rejected(void **)
{
    static const char *const cases[][2] = {
        { "", "--liveness-probe: it is not a JSON object" },
        { "[]", "not a JSON object" },
        { "{}", "needs one of" },
        { "{\"grpc\":{\"port\":1}}", "use tcpSocket" },
        { TCP ",\"exec\":{\"command\":[\"x\"]}}", "only one of" },
        { TCP ",\"period\":1}", "'period' is unknown" },
        { TCP ",\"successThreshold\":2}", "must be 1" },
        { EVERY(-1) "}", "whole number" },
        { EVERY(0.5) "}", "whole number" },
        { EVERY(2147483648) "}", "whole number" },
        { "{\"tcpSocket\":7}", "tcpSocket takes" },
        { "{\"tcpSocket\":{\"port\":65536}}", "1 to 65535" },
        { "{\"tcpSocket\":{\"port\":1,\"host\":\"a/b\"}}", "host 'a/b'" },
        { "{\"httpGet\":{\"port\":\"web\"}}", "write its number" },
        { "{\"httpGet\":{\"port\":1,\"url\":\"/\"}}", "url" },
        { "{\"httpGet\":{\"port\":1,\"scheme\":\"FTP\"}}", "HTTP or HTTPS" },
        { "{\"httpGet\":{\"port\":1,\"httpHeaders\":{}}}", "must be a list" },
        { "{\"httpGet\":{\"port\":1,\"httpHeaders\":[{\"name\":\"a\",\"value\":\"b\\nc\"}]}}", "one line" },
        { "{\"exec\":{\"command\":[]}}", "list of strings" },
        { "{\"exec\":{\"command\":[\"sleep\",1]}}", "list of strings" },
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        expect_error(VITAL_LIVENESS, cases[i][0], cases[i][1]);
    expect_error(VITAL_READINESS, TCP ",\"terminationGracePeriodSeconds\":1}", "never stops");

    for (int more = 0; more < 2; more++) {
        char json[2 * VITAL_HOST_MAX];
        snprintf(json, sizeof json, "{\"tcpSocket\":{\"port\":65535,\"host\":\"%0*d\"}}", VITAL_HOST_MAX + more, 0);
        expect_error(VITAL_STARTUP, json, more ? "must be a name" : "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_probes_a_worker_passes_while_it_runs),
        cmocka_unit_test(readiness_follows_its_thresholds_and_never_fails_the_worker),
        cmocka_unit_test(liveness_fails_the_worker_for_ever),
        cmocka_unit_test(each_worker_has_its_delay_and_a_standby_is_not_probed),
        cmocka_unit_test(a_trial_needs_a_result_of_the_liveness_probe),
        cmocka_unit_test(a_command_waits_a_moment_for_the_other_probe),
        cmocka_unit_test(the_others_wait_for_the_startup_probe),
        cmocka_unit_test(extra_attempts_do_not_shorten_the_time_to_start),
        cmocka_unit_test(readiness_is_noticed_long_before_the_next_period),
        cmocka_unit_test(time_stands_still_in_a_pause),
        cmocka_unit_test(an_attempt_that_cannot_start_changes_nothing),
        cmocka_unit_test(a_late_result_does_not_count_for_the_next_worker),
        cmocka_unit_test(the_limit_of_a_start_follows_from_the_probes),
        cmocka_unit_test(bad_probes_are_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
