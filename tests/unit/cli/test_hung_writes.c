/* When `run` warns that only writes hang. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/run/hung_writes.h"

/* Each letter is one event. t: a write times out, w: a write is answered, c: the record changes, r: a read is answered,
 * R: the same, and the warning is due. At a blank, nothing happens. */
static void play(const char *trace)
{
    struct hung_writes h = {};
    struct hung_writes_sample s = {};
    for (const char *at = trace; *at; at++) {
        s.unanswered_writes += *at == 't';
        s.answered_writes += *at == 'w';
        s.renewed_us += *at == 'c';
        s.answered_reads += *at == 'r' || *at == 'R';
        if (hung_writes_step(&h, s) != (*at == 'R'))
            fail_msg("wrong at \"%s\" of \"%s\"", at, trace);
    }
}

static void it_warns_from_the_fourth_round_on(void **)
{
    play("r tr tr tr tR r tR");
    play("rwc trr ttr tr tR wc tr tr tr tR");
}

static void an_outage_is_one_round(void **)
{
    play("rwc ttttt rrr wc");
}

static void a_write_that_gets_through_ends_the_count(void **)
{
    play("tr tr tr w tr tr tr w");
    play("tcr tcr tcr tcr");       /* only the answers are late */
    play("tr tr tr c tr tr tr c"); /* another candidate writes */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_warns_from_the_fourth_round_on),
        cmocka_unit_test(an_outage_is_one_round),
        cmocka_unit_test(a_write_that_gets_through_ends_the_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
