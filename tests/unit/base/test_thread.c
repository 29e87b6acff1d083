/* This program has more thread-local data than a thread has stack by default. */
#include <setjmp.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/thread.h"

enum { SMALL_STACK = 512 << 10, USED_STACK = 64 << 10, PAGE = 4096 };

static thread_local volatile char large[9 << 20];
static sem_t done;

static void *use_stack(void *user)
{
    volatile char stack[USED_STACK];
    for (size_t i = sizeof stack; i > 0; i -= PAGE)
        stack[i - 1] = large[i];
    sem_post(&done);
    return user;
}

static void a_thread_has_its_stack_beside_large_thread_local_data(void **)
{
    assert_int_equal(thread_start_detached(use_stack, NULL, SMALL_STACK), 0);
    assert_int_equal(sem_wait(&done), 0);
}

static void so_has_a_thread_with_the_default_stack(void **)
{
    pthread_t thread;
    assert_int_equal(thread_start(use_stack, NULL, &thread), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_thread_has_its_stack_beside_large_thread_local_data),
        cmocka_unit_test(so_has_a_thread_with_the_default_stack),
    };
    sem_init(&done, 0, 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
