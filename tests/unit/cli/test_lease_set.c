/* What the leases of the work allow. A trace is a line of events. A capital letter is about the lease of the group, a small one about the
 * second lease:
 *
 *   L it is led    E it is extended    R stop, on request    D stop, it could not be renewed    K stop, it is lost    C it was renewed
 * again F the keeper has frozen the work    X all work has ended    W the second lease is not needed any more
 *
 * and a line of orders: c campaign for the second lease, S start, E extend, r d k stop as urgently as after R D K, C let the work continue,
 * f report again that the work is frozen, x report the end of all terms, ! refuse this term. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <ctype.h>
#include <string.h>

#include "cli/run/lease_set.h"

struct fixture {
    struct lease_set lease_set;
    bool two;
    int64_t now, until[LEASE_SET_LEASES]; /* until when each lease is valid */
};

static char letter(const struct lease_set *c, enum lease_set_order order)
{
    return order == LEASE_SET_STOP ? " rdk"[c->urgency] : " !cSE?Cfx"[order];
}

static char step(struct fixture *f, char event)
{
    int lease = islower((unsigned char)event) != 0;
    struct lease_set_event e = { .lease = lease, .term = 7, .needs_base_group = f->two };
    switch (toupper((unsigned char)event)) {
    case 'F':
        lease_set_freeze(&f->lease_set);
        return ' ';
    case 'X':
        lease_set_end(&f->lease_set);
        return ' ';
    case 'W':
        f->two = false;
        return lease_set_waive(&f->lease_set) ? 'S' : ' ';
    case 'L':
        e.kind = LEASE_SET_STARTED_LEADING;
        break;
    case 'E':
        e.kind = LEASE_SET_EXTENDED;
        break;
    case 'C':
        e.kind = LEASE_SET_RESUMED;
        break;
    default:
        e.kind = LEASE_SET_STOP_WORK;
        e.urgency = toupper((unsigned char)event) == 'R'   ? LEASE_SET_ON_REQUEST
                    : toupper((unsigned char)event) == 'D' ? LEASE_SET_AFTER_LOSS
                                                           : LEASE_SET_MUST_KILL;
    }
    /* Each lease is valid for 10 s from the last event that renews it. */
    int64_t until = e.kind == LEASE_SET_STOP_WORK ? f->until[lease] : f->now + 10;
    e.stop_at_ns = until - 2;
    e.kill_at_ns = until;
    enum lease_set_order order = lease_set_step(&f->lease_set, &e);
    f->until[lease] = order == LEASE_SET_REFUSE ? f->until[lease] : until;
    return letter(&f->lease_set, order);
}

/* After each event: the work never has more time than the lease that ends first. */
static void check(const struct fixture *f)
{
    if (f->lease_set.state != LEASE_SET_WORKING)
        return;
    int64_t until = f->two && f->until[1] < f->until[0] ? f->until[1] : f->until[0];
    assert_int_equal(f->lease_set.kill_at_ns, until);
    assert_int_equal(f->lease_set.stop_at_ns, until - 2);
}

static void expect(bool two, const char *events, const char *orders)
{
    struct fixture f = { .two = two };
    char got[64] = "";
    assert_true(strlen(events) < sizeof got);
    for (; events[f.now]; f.now++) {
        got[f.now] = step(&f, events[f.now]);
        check(&f);
    }
    assert_string_equal(got, orders);
}

static void one_lease_is_enough_for_a_group(void **)
{
    expect(false, "LEERXLEDXLKX", /**/
           "SEEr SEd Sk ");
    expect(false, "LDFCELRDK", /**/
           "Sd CE!rdk");
}

static void work_starts_when_both_leases_are_led(void **)
{
    expect(true, "LElX", /**/
           "c S ");
    expect(true, "LRXl", /* a term that came too late */ /**/
           "cx !");
    expect(true, "l", "!");
}

static void work_has_the_time_of_the_shorter_lease(void **)
{
    expect(true, "LlEEeEe", /* only the renewal of the older lease moves the deadline */ /**/
           "cSE EEE");
}

static void the_loss_of_one_lease_ends_the_work(void **)
{
    expect(true, "LlKX", "cSk ");
    expect(true, "LlkX", "cSk ");
    expect(true, "LlrRdKk", /* each order is given once, and then only a more urgent one */ /**/
           "cSr dk ");
}

static void frozen_work_continues_when_both_leases_are_renewed(void **)
{
    expect(true, "LlDdFCcE", /**/
           "cSd   CE");
    expect(true, "LlDFcdCc", /* the second lease ends during the pause, too */ /**/
           "cSd  f C");
    expect(true, "LlDFCCecDF", /**/
           "cSd    Cd ");
}

static void frozen_work_is_killed_if_either_lease_is_given_up(void **)
{
    expect(true, "LlDFCr", /**/
           "cSd  k");
    expect(true, "LlDFcK", /**/
           "cSd  k");
}

static void the_second_lease_can_be_waived(void **)
{
    expect(true, "LWErX", /**/
           "cSE  ");
    expect(true, "WL", " S");
    expect(false, "LWE", /* while a group works that never needed it */ /**/
           "S E");
}

/* An answer that comes just after the end of the term causes both events, with the same kill time. */
static void a_renewal_that_comes_with_the_stop_is_passed_on(void **)
{
    struct lease_set set = { .state = LEASE_SET_NONE };
    struct lease_set_event e = { .kind = LEASE_SET_STARTED_LEADING, .term = 7, .stop_at_ns = 8, .kill_at_ns = 10 };
    assert_int_equal(lease_set_step(&set, &e), LEASE_SET_START);

    e.kind = LEASE_SET_STOP_WORK;
    e.urgency = LEASE_SET_AFTER_LOSS;
    e.kill_at_ns = 13;
    assert_int_equal(lease_set_step(&set, &e), LEASE_SET_STOP);

    e.kind = LEASE_SET_EXTENDED;
    assert_int_equal(lease_set_step(&set, &e), LEASE_SET_EXTEND);
    assert_int_equal(set.kill_at_ns, 13);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_lease_is_enough_for_a_group),
        cmocka_unit_test(work_starts_when_both_leases_are_led),
        cmocka_unit_test(work_has_the_time_of_the_shorter_lease),
        cmocka_unit_test(the_loss_of_one_lease_ends_the_work),
        cmocka_unit_test(frozen_work_continues_when_both_leases_are_renewed),
        cmocka_unit_test(frozen_work_is_killed_if_either_lease_is_given_up),
        cmocka_unit_test(the_second_lease_can_be_waived),
        cmocka_unit_test(a_renewal_that_comes_with_the_stop_is_passed_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
