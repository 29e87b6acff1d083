/* Lines for a reader that does not read: they wait in their order, up to a limit, and keep nobody else waiting. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cli/output/line_writer.h"

#define SECOND INT64_C(1000000000)

static int pipe_ends[2];

static int open_full_pipe(void **)
{
    static const char bytes[PIPE_BUF];
    if (pipe2(pipe_ends, O_CLOEXEC) < 0)
        return -1;
    fcntl(pipe_ends[1], F_SETFL, O_NONBLOCK);
    while (write(pipe_ends[1], bytes, sizeof bytes) > 0)
        continue;
    return fcntl(pipe_ends[1], F_SETFL, 0);
}

static int close_pipe(void **)
{
    close(pipe_ends[0]);
    return close(pipe_ends[1]);
}

/* The first `wanted` bytes behind the zeroes that filled the pipe. */
static const char *read_lines(size_t wanted)
{
    static char text[2 * LINE_WRITER_MAX];
    size_t size = 0;
    while (size < wanted) {
        ssize_t more = read(pipe_ends[0], text + size, PIPE_BUF);
        assert_true(more > 0);
        size_t zeroes = 0, all = size + (size_t)more;
        while (zeroes < all && !text[zeroes])
            zeroes++;
        memmove(text, text + zeroes, all - zeroes);
        size = all - zeroes;
    }
    return text;
}

static int put(struct line_writer *w, const char *text)
{
    return line_writer_put(w, strdup(text), strlen(text), 0);
}

static void lines_wait_in_their_order(void **)
{
    struct line_writer *w = NULL;
    assert_int_equal(line_writer_open(pipe_ends[1], &w), 0);
    assert_int_equal(line_writer_stuck_ns(w), 0);
    for (int i = 0; i < 3; i++) {
        char line[] = "0\n";
        line[0] += (char)i;
        assert_int_equal(put(w, line), 0);
    }
    assert_int_equal(put(w, "end\n"), 0);
    assert_true(line_writer_stuck_ns(w) > 0);
    assert_memory_equal(read_lines(10), "0\n1\n2\nend\n", 10);
    assert_int_equal(line_writer_close(w, 60 * SECOND), 0);
}

static void more_lines_than_may_wait_are_left_out(void **)
{
    static char line[LINE_WRITER_MAX / 4 + 1];
    struct line_writer *w = NULL;
    memset(line, 'x', sizeof line - 1);
    assert_int_equal(line_writer_open(pipe_ends[1], &w), 0);
    for (int i = 0; i < 4; i++)
        assert_int_equal(put(w, line), 0); /* exactly the limit */
    assert_int_equal(put(w, "y"), -1);
    assert_int_equal(errno, EAGAIN);
    /* Would not come back, were it to wait for the reader. */
    assert_int_equal(line_writer_close(w, SECOND / 100), -1);
    assert_int_equal(errno, ETIMEDOUT);
    /* The thread that was left behind writes its line, ends and frees. On a busy machine it has not begun, and writes nothing. */
    static char rest[2 * LINE_WRITER_MAX];
    struct pollfd end = { .fd = pipe_ends[0], .events = POLLIN };
    while (poll(&end, 1, 200) == 1)
        assert_true(read(pipe_ends[0], rest, sizeof rest) > 0);
}

static void one_line_now_or_never(void **)
{
    static char drained[1 << 20], large[PIPE_BUF + 1];
    assert_int_equal(write_now(pipe_ends[1], "x\n", 2), -1);
    assert_int_equal(errno, EAGAIN);
    assert_true(read(pipe_ends[0], drained, sizeof drained) > 0);
    assert_int_equal(write_now(pipe_ends[1], "x\n", 2), 2);
    assert_int_equal(write_now(pipe_ends[1], large, sizeof large), -1);
    assert_int_equal(errno, EAGAIN);
    assert_int_equal(read(pipe_ends[0], drained, sizeof drained), 2);
}

#define WITH_PIPE(test) cmocka_unit_test_setup_teardown(test, open_full_pipe, close_pipe)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_PIPE(lines_wait_in_their_order),
        WITH_PIPE(one_line_now_or_never),
        WITH_PIPE(more_lines_than_may_wait_are_left_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
