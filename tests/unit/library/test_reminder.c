/* A program that forgets leasehold_group_work_stopped() is told so, once for each term. */
#include <leasehold/testing.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define SECOND UINT64_C(1000000000)

struct fixture {
    leasehold_service *s;
    leasehold_group *g;
    int reminders, unread;
    char line[1024]; /* the newest one */
};

static void take_line(void *user, int level, const char *line)
{
    struct fixture *f = user;
    f->unread += strstr(line, "has not read") != NULL;
    if (level != LEASEHOLD_LOG_WARNING || !strstr(line, "was asked to stop"))
        return;
    f->reminders++;
    snprintf(f->line, sizeof f->line, "%s", line);
}

static void open_service(struct fixture *f, const char *confirm_stop)
{
    leasehold_options *o = leasehold_options_new();
    *f = (struct fixture){ .reminders = 0 };
    assert_int_equal(leasehold_options_set(o, "confirm-stop", confirm_stop), 0);
    leasehold_options_set_log(o, take_line, f);
    assert_int_equal(leasehold_service_open(&f->s, o), 0);
    leasehold_options_unref(o);
}

static void begin_term(struct fixture *f)
{
    assert_int_equal(leasehold_group_open(&f->g, f->s, "reports", LEASEHOLD_CANDIDATE, NULL), 0);
    assert_int_equal(leasehold_testing_make_leader(f->g), 0);
}

static void lead(struct fixture *f, const char *confirm_stop)
{
    open_service(f, confirm_stop);
    begin_term(f);
}

static void end(struct fixture *f)
{
    leasehold_group_unref(f->g);
    leasehold_service_unref(f->s);
}

/* Returns the time by which the work has to end, from the next STOP_WORK. */
static uint64_t stop_by_ns(struct fixture *f)
{
    const leasehold_event *e;
    while (leasehold_service_next_event(f->s, &e) > 0)
        if (leasehold_event_kind(e) == LEASEHOLD_EVENT_STOP_WORK)
            return leasehold_event_stop_by_ns(e);
    fail_msg("there is no STOP_WORK");
    return 0;
}

/* Expects the reminder at `at_ns`, not before, and only once. */
static void expect_at(struct fixture *f, uint64_t at_ns)
{
    assert_int_equal(f->reminders, 0);
    leasehold_testing_advance(f->s, at_ns - leasehold_service_now_ns(f->s) - 1);
    assert_int_equal(f->reminders, 0);
    leasehold_testing_advance(f->s, 1);
    assert_int_equal(f->reminders, 1);
    leasehold_testing_advance(f->s, 600 * SECOND);
    assert_int_equal(f->reminders, 1);
    f->reminders = 0;
}

static void a_lost_term_is_recalled_after_a_second(void **)
{
    struct fixture f;
    lead(&f, "yes");
    for (uint64_t term = 1; term <= 2; term++) {
        assert_int_equal(leasehold_testing_lose(f.g), 0);
        expect_at(&f, leasehold_service_now_ns(f.s) + SECOND);
        assert_non_null(strstr(f.line, "reports: the work of term "));
        assert_non_null(strstr(f.line, "asked to stop 1s ago"));
        assert_null(strstr(f.line, "leasehold_")); /* programs in other languages log this line, too */
        assert_int_equal(leasehold_group_work_stopped(f.g, term), 0);
        assert_int_equal(leasehold_testing_make_leader(f.g), 0);
    }
    end(&f);
}

static void an_outage_is_recalled_when_the_work_had_to_end(void **)
{
    struct fixture f;
    lead(&f, "yes");
    leasehold_testing_cut(f.s, true);
    leasehold_testing_advance(f.s, 10 * SECOND);
    assert_false(leasehold_group_is_leading(f.g));
    expect_at(&f, stop_by_ns(&f));
    end(&f);
}

/* leasehold_service_run() would never return. */
static void a_stop_that_never_ends_is_explained(void **)
{
    struct fixture f;
    lead(&f, "yes");
    assert_int_equal(leasehold_service_stop(f.s), 0);
    assert_int_equal(leasehold_service_dispatch(f.s), 0);
    expect_at(&f, stop_by_ns(&f));
    end(&f);
}

static void nothing_is_said_if_the_end_is_reported_or_not_awaited(void **)
{
    struct fixture f;
    lead(&f, "yes");
    assert_int_equal(leasehold_testing_lose(f.g), 0);
    assert_int_equal(leasehold_group_work_stopped(f.g, 1), 0);
    leasehold_testing_advance(f.s, 600 * SECOND);
    assert_int_equal(f.reminders, 0);
    end(&f);
    lead(&f, "no");
    assert_int_equal(leasehold_testing_lose(f.g), 0);
    leasehold_testing_advance(f.s, 600 * SECOND);
    assert_int_equal(f.reminders, 0);
    end(&f);
}

static void frozen_work_is_not_recalled_before_it_must_be_killed(void **)
{
    struct fixture f;
    lead(&f, "yes");
    leasehold_testing_cut(f.s, true);
    leasehold_testing_advance(f.s, 10 * SECOND);
    assert_int_equal(leasehold_group_work_paused(f.g, 1), 0);
    leasehold_testing_advance(f.s, 600 * SECOND);
    assert_int_equal(f.reminders, 0);
    leasehold_testing_cut(f.s, false);
    leasehold_testing_advance(f.s, 5 * SECOND);
    assert_true(leasehold_group_is_leading(f.g)); /* the same work continues */
    assert_int_equal(leasehold_testing_lose(f.g), 0);
    expect_at(&f, leasehold_service_now_ns(f.s) + SECOND);
    end(&f);
}

static void an_unread_term_is_logged_once(void **)
{
    struct fixture f;
    const leasehold_event *e;
    for (int way = 0; way < 3; way++) {
        bool reads = way == 1, needs_events = way != 2;
        lead(&f, needs_events ? "yes" : "no");
        leasehold_testing_advance(f.s, 2 * SECOND);
        while (reads && leasehold_service_next_event(f.s, &e) > 0)
            continue;
        leasehold_testing_advance(f.s, 600 * SECOND);
        assert_int_equal(f.unread, needs_events && !reads);
        end(&f);
    }
}

static void step_in_c(leasehold_service *s)
{
    assert_int_equal(leasehold_service_idle(s, 0), 1);
}

/* As dispatch() of C++ does. */
static void step_with_events(leasehold_service *s)
{
    const leasehold_event *e;
    while (leasehold_service_next_event(s, &e) > 0)
        continue;
}

/* The term begins between two steps, and its event waits for the next one. */
static void steps_on_a_slow_timer_get_no_warning(void **)
{
    void (*const steps[])(leasehold_service *) = { step_in_c, step_with_events };
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        struct fixture f;
        open_service(&f, "yes");
        steps[i](f.s);
        begin_term(&f);

        for (int tick = 0; tick < 3; tick++) {
            leasehold_testing_advance(f.s, 10 * SECOND);
            steps[i](f.s);
            assert_true(leasehold_group_is_leading(f.g));
        }
        assert_int_equal(f.unread, 0);
        end(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lost_term_is_recalled_after_a_second),
        cmocka_unit_test(an_outage_is_recalled_when_the_work_had_to_end),
        cmocka_unit_test(a_stop_that_never_ends_is_explained),
        cmocka_unit_test(nothing_is_said_if_the_end_is_reported_or_not_awaited),
        cmocka_unit_test(frozen_work_is_not_recalled_before_it_must_be_killed),
        cmocka_unit_test(an_unread_term_is_logged_once),
        cmocka_unit_test(steps_on_a_slow_timer_get_no_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
