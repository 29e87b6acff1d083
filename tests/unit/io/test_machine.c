/* What a sleep of the machine, and a new start, mean for the election. */
#include "machine.h"

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "io/clock.h"
#include "io/local_lock.h"
#include "io/loop.h"

static void a_sleep_counts_on_one_clock_alone(void **)
{
    leasehold_time before = clock_now();
    machine_sleeps(MACHINE_HOUR_NS);
    leasehold_time after = clock_now();
    assert_true(after.boot_ns - before.boot_ns >= MACHINE_HOUR_NS);
    assert_true(after.raw_ns - before.raw_ns < MACHINE_HOUR_NS);
}

static void count(void *user, leasehold_time)
{
    ++*(int *)user;
}

static void a_loop_wakes_for_what_became_due_in_a_sleep(void **)
{
    struct loop *loop;
    struct loop_timer timer;
    int ran = 0;
    assert_int_equal(loop_new(&loop), 0);
    loop_timer_init(&timer, count, &ran);
    loop_timer_set(loop, &timer, clock_now().boot_ns + MACHINE_HOUR_NS);
    assert_int_equal(loop_dispatch(loop), 0);
    struct pollfd p = { .fd = loop_fd(loop), .events = POLLIN };
    assert_int_equal(poll(&p, 1, 0), 0);
    machine_sleeps(MACHINE_HOUR_NS);
    assert_int_equal(poll(&p, 1, 1000), 1);
    assert_int_equal(loop_dispatch(loop), 0);
    assert_int_equal(ran, 1);
    loop_free(loop);
}

/* A process that takes the lock, names itself and ends; returns the nonce that it found. */
static uint64_t finds(const char *path, uint64_t own)
{
    uint64_t before[LOCAL_LOCK_PREDECESSORS];
    char sentence[MESSAGE_MAX];
    int ends[2], status, fd;
    assert_int_equal(pipe(ends), 0);
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        bool done = local_lock_take(path, &fd, sentence) == 1 && local_lock_claim(fd, own, false, before) == 0 &&
                    write(ends[1], before, sizeof before) == sizeof before;
        _exit(done ? 0 : 1);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
    assert_int_equal(read(ends[0], before, sizeof before), sizeof before);
    close(ends[0]);
    close(ends[1]);
    return before[0];
}

/* Processes of before have ended with the machine. But the file may be on the disk of another machine, or a copy of one, and there the
 * processes live. That machine can even have the same UUID in its firmware. */
static void a_local_lock_from_before_a_start_proves_nothing(void **)
{
    char folder[] = "/tmp/leasehold-machine-XXXXXX", path[64];
    assert_non_null(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/g.lock", folder);
    assert_int_equal(finds(path, 0x10000), 0);
    assert_int_equal(finds(path, 0x20000), 0x10000);
    machine_starts_anew();
    assert_int_equal(finds(path, 0x30000), 0);
    assert_int_equal(finds(path, 0x40000), 0x30000);
    unlink(path);
    rmdir(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sleep_counts_on_one_clock_alone),
        cmocka_unit_test(a_loop_wakes_for_what_became_due_in_a_sleep),
        cmocka_unit_test(a_local_lock_from_before_a_start_proves_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
