/* The rules of the window, in virtual time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "http/window.h"

static const struct window closed;
static const struct window_sample slow = { .took_ns = 500 * NS_PER_MS, .calls = 256 };

static struct window after(struct window w, unsigned count, enum window_event event, struct window_sample sample)
{
    while (count-- > 0)
        w = window_step(w, event, sample);
    return w;
}

static struct window after_answers(int64_t took_ms, unsigned calls)
{
    return after(closed, 100, WINDOW_SERVED, (struct window_sample){ .took_ns = took_ms * NS_PER_MS, .calls = calls });
}

static void few_requests_or_quick_answers_change_nothing(void **)
{
    struct window few = after_answers(5000, WINDOW_LONG_QUEUE);
    assert_int_equal(few.extra, 0);
    assert_int_equal(window_reserve(&few), 0);
    assert_int_equal(window_hanging_ns(&few), HTTP_HANGING_NS);
    assert_int_equal(after_answers(4, 1000).answer_ns, 0);
}

static void it_grows_by_one_for_each_answer_as_far_as_needed(void **)
{
    assert_int_equal(after(closed, 3, WINDOW_SERVED, slow).extra, 3);
    assert_int_equal(after_answers(500, 32).extra + HTTP_LOCK_CONNECTIONS_MAX, 16);
    assert_int_equal(after_answers(5000, WINDOW_LONG_QUEUE + 1).extra, WINDOW_EXTRA_MAX);
}

static void failures_narrow_it_and_never_open_it(void **)
{
    assert_int_equal(after(closed, 100, WINDOW_FAILED, slow).answer_ns, 0);
    assert_int_equal(after(after_answers(500, 256), 6, WINDOW_FAILED, slow).extra, 0);
}

static void it_closes_when_it_is_not_needed(void **)
{
    struct window_sample quick = { .now_ns = WINDOW_KEEP_NS - 1, .took_ns = 50 * NS_PER_MS, .calls = 256 };
    struct window w = window_step(after_answers(500, 256), WINDOW_SERVED, quick);
    assert_int_equal(w.extra, WINDOW_EXTRA_MAX);
    quick.now_ns++;
    assert_int_equal(window_step(w, WINDOW_SERVED, quick).extra, 1);
    quick.took_ns = NS_PER_MS;
    assert_int_equal(window_step(w, WINDOW_SERVED, quick).answer_ns, 0);
}

static void it_pauses_when_no_connection_opens(void **)
{
    struct window w = window_step(after_answers(500, 256), WINDOW_UNCONNECTED, slow);
    struct window_sample later = slow;
    later.now_ns = WINDOW_PAUSE_NS - 1;
    assert_int_equal(window_step(w, WINDOW_SERVED, later).extra, WINDOW_EXTRA_MAX - 1);
    later.now_ns++;
    assert_int_equal(window_step(w, WINDOW_SERVED, later).extra, WINDOW_EXTRA_MAX);
}

static void only_answers_enlarge_the_reserve(void **)
{
    struct window w = after_answers(500, 256);
    struct window_sample beside_hanging = slow;
    beside_hanging.hangs = true;
    w = after(w, 100, WINDOW_SERVED, beside_hanging);
    assert_int_equal(window_reserve(&w), HTTP_LATE_CONNECTIONS_MAX);
    w = window_step(w, WINDOW_SERVED, slow);
    w = window_step(w, WINDOW_FAILED, beside_hanging);
    assert_int_equal(window_reserve(&w), HTTP_LOCK_CONNECTIONS_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(few_requests_or_quick_answers_change_nothing), cmocka_unit_test(it_grows_by_one_for_each_answer_as_far_as_needed),
        cmocka_unit_test(failures_narrow_it_and_never_open_it),         cmocka_unit_test(it_closes_when_it_is_not_needed),
        cmocka_unit_test(it_pauses_when_no_connection_opens),           cmocka_unit_test(only_answers_enlarge_the_reserve),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
