/* What the log of a run says: the words, when an API server that does not answer is news, and which lines repeat. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <signal.h>
#include <string.h>

#include "supervisor/log_event.h"
#include "cli/run/outage.h"
#include "cli/output/repeats.h"
#include "supervisor/signals.h"

#define S INT64_C(1000000000)

static void expect(const struct log_event *log_event, const char *duration, const char *detail, const char *sentence)
{
    char text[MESSAGE_MAX];

    log_event_message(log_event, duration, detail, text);
    assert_string_equal(text, sentence);
}

static void the_words(void **)
{
    expect(&(struct log_event){ .kind = LOG_EVENT_STARTED, .pid = 7 }, NULL, NULL, "leading; started the worker (PID 7)");
    expect(&(struct log_event){ .kind = LOG_EVENT_STOPPING, .reason = SUPERVISOR_REASON_CLOSED }, NULL, NULL,
           "stopping the worker: leasehold was asked to exit");
    expect(&(struct log_event){ .kind = LOG_EVENT_KILLED, .reason = SUPERVISOR_REASON_OVERTIME }, "25s", NULL,
           "killed the worker: it had not ended in time, 25s after the stop signal");
    expect(&(struct log_event){ .kind = LOG_EVENT_ENDED, .wait_status = 3 << 8 }, NULL, NULL, "the worker exited with status 3");
    expect(&(struct log_event){ .kind = LOG_EVENT_ENDED, .wait_status = SIGSEGV }, NULL, NULL, "the worker was ended by signal 11 (SEGV)");
    expect(&(struct log_event){ .kind = LOG_EVENT_ENDED, .wait_status = 40 }, NULL, NULL, "the worker was ended by signal 40");
    expect(&(struct log_event){ .kind = LOG_EVENT_UNREACHABLE }, NULL, "connection refused",
           "the API server is unreachable: connection refused");
    expect(&(struct log_event){ .kind = LOG_EVENT_STANDBY }, NULL, "b", "standing by: b leads");
    expect(&(struct log_event){ .kind = LOG_EVENT_REACHABLE }, "32s", NULL, "the API server is reachable again after 32s");
}

static void every_kind_and_reason_has_words(void **)
{
    char text[MESSAGE_MAX];

    for (int kind = LOG_EVENT_NONE + 1; kind < LOG_EVENT_KINDS; kind++) {
        log_event_message(&(struct log_event){ .kind = kind }, NULL, NULL, text);
        assert_true(strlen(log_event_name(kind)) > 0 && strlen(text) > 0);
    }
    for (int reason = SUPERVISOR_REASON_NONE + 1; reason < SUPERVISOR_REASONS; reason++) {
        log_event_message(&(struct log_event){ .kind = LOG_EVENT_STOPPING, .reason = reason }, NULL, NULL, text);
        assert_true(strlen(log_event_reason_name(reason)) > 0);
        assert_null(strstr(text, "no reason"));
    }
    assert_string_equal(log_event_name(LOG_EVENT_KINDS), "");
    assert_string_equal(log_event_reason_name(-1), "");
}

static void signals_have_names(void **)
{
    assert_int_equal(signal_number("TERM"), SIGTERM);
    assert_int_equal(signal_number("SIGWINCH"), SIGWINCH);
    assert_int_equal(signal_number("10"), 10);
    assert_int_equal(signal_number("TREM"), -1);
    assert_int_equal(signal_number(""), -1);
    assert_int_equal(signal_number("0"), -1);
    assert_string_equal(signal_name(SIGKILL), "KILL");
    assert_string_equal(signal_name(63), "");
}

/* A step at `second`; `request`: '+' was answered, '-' was not, ' ' there was none. */
static enum outage_word at(struct outage *o, int64_t second, char request)
{
    int64_t lasted = 0;
    enum outage_word word = outage_step(o, second * S, request == '-', request == '+', &lasted);

    if (word == OUTAGE_ENDED)
        assert_int_equal(lasted, o->ended_ns - o->began_ns);
    return word;
}

static void one_failed_request_is_no_news(void **)
{
    struct outage o = { .patience_ns = 2 * S };

    assert_int_equal(outage_next(&o), INT64_MAX);
    assert_int_equal(at(&o, 100, '-'), OUTAGE_SAME);
    assert_int_equal(outage_next(&o), 102 * S);
    assert_int_equal(at(&o, 101, '+'), OUTAGE_SAME);
    assert_int_equal(at(&o, 103, ' '), OUTAGE_SAME);
    assert_int_equal(outage_next(&o), INT64_MAX);
}

static void an_outage_is_reported_once_and_so_is_its_end(void **)
{
    struct outage o = { .patience_ns = 2 * S };

    assert_int_equal(at(&o, 100, '-'), OUTAGE_SAME);
    assert_int_equal(at(&o, 102, ' '), OUTAGE_BEGAN);
    for (int second = 103; second < 7000; second++)
        assert_int_equal(at(&o, second, '-'), OUTAGE_SAME);
    assert_int_equal(at(&o, 7000, '+'), OUTAGE_ENDED);
    assert_int_equal(o.ended_ns - o.began_ns, 6900 * S);
    assert_int_equal(at(&o, 7001, '+'), OUTAGE_SAME);
}

/* Ten seconds without an answer, ten with, for a day: 4,320 outages. */
static void a_server_that_comes_and_goes_does_not_fill_the_log(void **)
{
    struct outage o = { .patience_ns = 2 * S };
    int reported = 0;

    for (int second = 1; second <= 86400; second++)
        reported += at(&o, second, second / 10 % 2 ? '-' : '+') != OUTAGE_SAME;
    assert_int_equal(reported, 3); /* began, ended, began: and it is not over yet */
    assert_true(o.reported);
    int second = 86401;
    while (at(&o, second, '+') == OUTAGE_SAME)
        second++;
    assert_in_range(second, 86401, 86401 + OUTAGE_CALM_FIRST_NS / S);
}

static void outages_far_apart_are_each_a_first_one(void **)
{
    struct outage o = { .patience_ns = 2 * S };

    for (int64_t begin = 1000; begin < 100000; begin += 1000) {
        assert_int_equal(at(&o, begin, '-'), OUTAGE_SAME);
        assert_int_equal(at(&o, begin + 2, '-'), OUTAGE_BEGAN);
        assert_int_equal(at(&o, begin + 20, '+'), OUTAGE_ENDED);
    }
}

static void a_line_that_repeats_becomes_rare(void **)
{
    struct repeats r = {};
    int said = 0;

    for (int64_t second = 1; second <= 86400; second++)
        said += repeats_allow(&r, "g: the API server forbids to get leases", second * S);
    assert_in_range(said, 24, 32);
    assert_true(repeats_allow(&r, "g: something else", 86400 * S));
    assert_false(repeats_allow(&r, "g: something else", 86401 * S));
    assert_true(repeats_allow(&r, "g: something else", 100000 * S)); /* after a long silence it is news, and soon again */
    assert_true(repeats_allow(&r, "g: something else", 100061 * S));
}

static void more_lines_than_are_remembered(void **)
{
    struct repeats r = {};
    char line[] = "a";

    for (int i = 0; i <= REPEATS_LINES; i++, line[0]++)
        assert_true(repeats_allow(&r, line, (i + 1) * S));
    assert_false(repeats_allow(&r, "b", 30 * S));
    assert_true(repeats_allow(&r, "a", 30 * S)); /* the oldest gave way */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_words),
        cmocka_unit_test(every_kind_and_reason_has_words),
        cmocka_unit_test(signals_have_names),
        cmocka_unit_test(one_failed_request_is_no_news),
        cmocka_unit_test(an_outage_is_reported_once_and_so_is_its_end),
        cmocka_unit_test(a_server_that_comes_and_goes_does_not_fill_the_log),
        cmocka_unit_test(outages_far_apart_are_each_a_first_one),
        cmocka_unit_test(a_line_that_repeats_becomes_rare),
        cmocka_unit_test(more_lines_than_are_remembered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
