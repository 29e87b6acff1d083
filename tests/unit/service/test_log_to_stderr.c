/* How long leasehold_log_to_stderr() waits, in virtual time. The linker replaces the clock and poll(). tests/docs/full_stderr.py has a real
 * pipe. */
#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>
#include <leasehold/leasehold.h>

enum { S = 1000, LINE_MS = 100, SLOW_MS = 60, BURST = 200, HOUR_MS = 3600 * S };

static int64_t now_ms = HOUR_MS, room_at_ms;
static int freeze_ms;    /* the process is frozen for so long in the next poll() */
static bool has_signals; /* one arrives each millisecond */

int virtual_clock(clockid_t clock, struct timespec *ret) __asm__("__wrap_clock_gettime");
int virtual_clock(clockid_t, struct timespec *ret)
{
    *ret = (struct timespec){ .tv_sec = now_ms / S, .tv_nsec = now_ms % S * 1000000 };
    return 0;
}

int virtual_poll(struct pollfd *fds, nfds_t count, int timeout_ms) __asm__("__wrap_poll");
int virtual_poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    assert_true(count == 1 && fds->fd == STDERR_FILENO && timeout_ms >= 0);
    now_ms += freeze_ms;
    freeze_ms = 0;
    for (int ms = 0; ms < timeout_ms && now_ms < room_at_ms; ms++) {
        now_ms++;
        if (has_signals) {
            errno = EINTR;
            return -1;
        }
    }
    return now_ms >= room_at_ms;
}

struct burst {
    int printed;
    int64_t waited_ms;
};

/* After each printed line, stderr is full for `full_ms`. The program works for `pause_ms` between two lines. */
static struct burst log_lines(int count, int full_ms, int pause_ms)
{
    struct burst burst = {};
    int real_stderr = dup(STDERR_FILENO), file = memfd_create("stderr", 0);
    dup2(file, STDERR_FILENO);
    room_at_ms = now_ms + full_ms;

    for (int i = 0; i < count; i++) {
        int64_t begin_ms = now_ms;
        off_t size = lseek(file, 0, SEEK_CUR);
        leasehold_log_to_stderr(NULL, LEASEHOLD_LOG_INFO, "line");
        burst.waited_ms += now_ms - begin_ms;
        if (lseek(file, 0, SEEK_CUR) > size) {
            burst.printed++;
            room_at_ms = now_ms + full_ms;
        }
        now_ms += pause_ms;
    }

    dup2(real_stderr, STDERR_FILENO);
    close(real_stderr);
    close(file);
    return burst;
}

static int rest(void **)
{
    has_signals = false;
    log_lines(1, 0, HOUR_MS);
    return 0;
}

static void a_line_waits_for_its_limit_and_no_longer(void **)
{
    assert_int_equal(log_lines(1, LINE_MS, 0).printed, 1);
    assert_int_equal(log_lines(1, LINE_MS + 1, 0).printed, 0);
}

static void a_stalled_reader_costs_one_wait_even_with_signals(void **)
{
    has_signals = true;
    assert_int_equal(log_lines(BURST, HOUR_MS, S).waited_ms, LINE_MS);
    assert_int_equal(log_lines(1, 0, 0).printed, 1);
    assert_int_equal(log_lines(1, SLOW_MS, 0).printed, 1);
}

static void a_burst_waits_for_a_second(void **)
{
    assert_in_range(log_lines(BURST, SLOW_MS, 0).waited_ms, S, S + LINE_MS);
    assert_int_equal(log_lines(BURST, 0, 0).printed, BURST);
}

static void further_waits_take_a_tenth_of_the_time(void **)
{
    log_lines(BURST, SLOW_MS, 0);
    int64_t begin_ms = now_ms;
    int64_t waited_ms = log_lines(10000, SLOW_MS, 10).waited_ms;
    int64_t tenth_ms = (now_ms - begin_ms) / 10;
    assert_in_range(waited_ms, tenth_ms - LINE_MS, tenth_ms + LINE_MS);
}

static void a_long_freeze_is_soon_forgotten(void **)
{
    freeze_ms = HOUR_MS;
    log_lines(1, 0, 20 * S);
    assert_int_equal(log_lines(S / SLOW_MS, SLOW_MS, 0).printed, S / SLOW_MS);
}

#define TEST(name) cmocka_unit_test_setup(name, rest)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_line_waits_for_its_limit_and_no_longer),
        TEST(a_stalled_reader_costs_one_wait_even_with_signals),
        TEST(a_burst_waits_for_a_second),
        TEST(further_waits_take_a_tenth_of_the_time),
        TEST(a_long_freeze_is_soon_forgotten),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
