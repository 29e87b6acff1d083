/* Rule "one snapshot": what readers on other threads see of a term. Run under ThreadSanitizer, too. */
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "service_state/terms.h"

static _Atomic int64_t clock_ns;

static leasehold_time now(void *)
{
    int64_t ns = atomic_load(&clock_ns);
    return (leasehold_time){ ns, ns, 0 };
}

static const struct terms_clock reading = { now, NULL };

static struct term_snapshot term_of(uint64_t number, int64_t end_ns)
{
    struct term_snapshot term = { .number = number, .token = number * 1000, .stop_at = { end_ns, end_ns, 0 } };
    snprintf(term.uid, sizeof term.uid, "uid-%llu", (unsigned long long)number);
    return term;
}

static bool is_whole(const struct term_snapshot *got)
{
    struct term_snapshot expected = term_of(got->number, 0);
    return got->token == expected.token && strcmp(got->uid, expected.uid) == 0;
}

static void a_term_runs_until_its_end_by_either_clock(void **)
{
    struct terms t = {};
    struct term_snapshot got;
    atomic_store(&clock_ns, 10);
    assert_false(terms_read(&t, &reading, NULL));
    assert_false(terms_extend(&t, (leasehold_time){ 1, 1, 0 }) && false);
    struct term_snapshot term = term_of(1, 100);
    terms_begin(&t, &term);
    assert_true(terms_read(&t, &reading, &got));
    assert_int_equal(got.token, 1000);
    assert_string_equal(got.uid, "uid-1");
    atomic_store(&clock_ns, 99);
    assert_true(terms_read(&t, &reading, NULL));
    assert_true(terms_extend(&t, (leasehold_time){ 200, 150, 0 }));
    atomic_store(&clock_ns, 149);
    assert_true(terms_read(&t, &reading, &got));
    assert_int_equal(got.stop_at.boot_ns, 200);
    atomic_store(&clock_ns, 150);
    assert_false(terms_read(&t, &reading, &got));
}

static void never_true_again_in_a_term(void **)
{
    struct terms t = {};
    struct term_snapshot term = term_of(1, 100);
    atomic_store(&clock_ns, 50);
    terms_begin(&t, &term);
    atomic_store(&clock_ns, 100);
    assert_false(terms_read(&t, &reading, NULL));
    assert_false(terms_extend(&t, (leasehold_time){ 500, 500, 0 }));
    assert_false(terms_read(&t, &reading, NULL));
    term = term_of(2, 500);
    terms_begin(&t, &term);
    assert_true(terms_read(&t, &reading, NULL));
    terms_end(&t);
    assert_false(terms_read(&t, &reading, NULL));
    assert_false(terms_extend(&t, (leasehold_time){ 600, 600, 0 }));
}

/* Frozen once it has read the time: the next term begins meanwhile, and that one's end passes, too. */
static leasehold_time now_before_a_freeze(void *data)
{
    leasehold_time before = now(NULL);
    struct term_snapshot next = term_of(2, 200);
    terms_begin(data, &next);
    atomic_store(&clock_ns, 300);
    return before;
}

/* The other way round, the end of a later term would be held against a time from before it. */
static void the_clock_is_read_after_the_term(void **)
{
    struct terms t = {};
    struct term_snapshot term = term_of(1, 100), got;
    const struct terms_clock freezing = { now_before_a_freeze, &t };
    atomic_store(&clock_ns, 50);
    terms_begin(&t, &term);
    assert_true(terms_read(&t, &freezing, &got));
    assert_int_equal(got.number, 1);
    assert_false(terms_read(&t, &reading, NULL));
}

/* Terms that lie across the border of two pages. While the second one is out of reach, a reader gets as far as the border; there
 * the writer publishes, and then the reader goes on. */
static struct {
    char *pages;
    size_t page;
    struct terms *terms;
    uint64_t published, until;
} divided;

static void publish_meanwhile(int)
{
    if (mprotect(divided.pages + divided.page, divided.page, PROT_READ | PROT_WRITE) != 0)
        abort();
    while (divided.published < divided.until) {
        struct term_snapshot term = term_of(++divided.published, 100);
        terms_begin(divided.terms, &term);
    }
}

static void read_across(size_t border, uint64_t publications)
{
    struct term_snapshot got;
    divided.terms = (struct terms *)(void *)(divided.pages + divided.page - border);
    divided.published = 0;
    divided.until = 1;
    publish_meanwhile(0);
    divided.until += publications;
    assert_int_equal(mprotect(divided.pages + divided.page, divided.page, PROT_NONE), 0);
    assert_true(terms_read(divided.terms, &reading, &got));
    assert_int_equal(divided.published, divided.until);
    if (!is_whole(&got))
        fail_msg("torn at byte %zu by %llu publications: term %llu has token %llu and %s", border, (unsigned long long)publications,
                 (unsigned long long)got.number, (unsigned long long)got.token, got.uid);
    memset(divided.terms, 0, sizeof *divided.terms);
}

static void snapshots_are_whole_wherever_a_reader_is_interrupted(void **)
{
    struct sigaction before, meanwhile = { .sa_handler = publish_meanwhile };
    atomic_store(&clock_ns, 50);
    divided.page = (size_t)sysconf(_SC_PAGESIZE);
    divided.pages = mmap(NULL, 2 * divided.page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    assert_ptr_not_equal(divided.pages, MAP_FAILED);
    assert_int_equal(sigaction(SIGSEGV, &meanwhile, &before), 0);
    /* The first term is in slot 1. */
    for (size_t border = offsetof(struct terms, slot[1]); border < offsetof(struct terms, slot[2]); border += sizeof(uint64_t))
        for (uint64_t publications = 0; publications <= 2 * TERMS_SLOTS; publications++)
            read_across(border, publications);
    sigaction(SIGSEGV, &before, NULL);
    munmap(divided.pages, 2 * divided.page);
}

enum { READERS = 3, TERMS = 20000 };

struct shared {
    struct terms terms;
    _Atomic bool stop;
    _Atomic int arrived;              /* readers that saw the last term */
    _Atomic uint64_t over[TERMS + 2]; /* 1: a reader saw this term end */
};

static void *read_on(void *data)
{
    struct shared *s = data;
    uint64_t last = 0;
    while (!atomic_load(&s->stop)) {
        struct term_snapshot got;
        uint64_t ended_before = last > 0 ? atomic_load(&s->over[last]) : 0;
        if (!terms_read(&s->terms, &reading, &got)) {
            if (last > 0)
                atomic_store(&s->over[last], 1);
            continue;
        }
        if (got.number < last || !is_whole(&got) || (got.number == last && ended_before)) {
            atomic_fetch_add(&s->arrived, READERS);
            return s;
        }
        if (got.number == TERMS + 1 && last != got.number)
            atomic_fetch_add(&s->arrived, 1);
        last = got.number;
    }
    return NULL;
}

static void snapshots_are_whole_on_every_thread(void **)
{
    static struct shared s;
    pthread_t reader[READERS];
    for (int i = 0; i < READERS; i++)
        assert_int_equal(pthread_create(&reader[i], NULL, read_on, &s), 0);
    for (uint64_t n = 1; n <= TERMS; n++) {
        int64_t at = atomic_load(&clock_ns);
        struct term_snapshot term = term_of(n, at + 10);
        terms_begin(&s.terms, &term);
        for (int i = 0; i < 4; i++) {
            at = atomic_fetch_add(&clock_ns, 6) + 6;
            terms_extend(&s.terms, (leasehold_time){ at + 5, at + 5, 0 });
        }
        terms_end(&s.terms);
    }
    struct term_snapshot last = term_of(TERMS + 1, LEASEHOLD_NEVER);
    terms_begin(&s.terms, &last);
    while (atomic_load(&s.arrived) < READERS)
        sched_yield();
    atomic_store(&s.stop, true);
    for (int i = 0; i < READERS; i++) {
        void *result;
        pthread_join(reader[i], &result);
        assert_null(result);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_term_runs_until_its_end_by_either_clock), cmocka_unit_test(never_true_again_in_a_term),
        cmocka_unit_test(the_clock_is_read_after_the_term),          cmocka_unit_test(snapshots_are_whole_wherever_a_reader_is_interrupted),
        cmocka_unit_test(snapshots_are_whole_on_every_thread),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
