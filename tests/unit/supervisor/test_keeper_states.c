/* The keeper's table: every cell is what a person wrote down here a second time, and the rules that hold across cells. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/keeper_states.h"

/* One letter a state, as in the golden rows below. */
static const char letters[KEEPER_STATES + 1] = "WSRPLKDQCTEF";

static const char *const state_names[KEEPER_STATES] = { "waiting",  "starting",     "running",  "paused",        "losing",    "killing",
                                                        "draining", "killing last", "cleaning", "cleaning last", "releasing", "finished" };

/* The next state, or a dot if the event is ignored. Rows are states, columns are events:
 * start, exec ok, exec late, exec error, cmd exited, tree gone, ... once, cleanup due, request, loss, loss now, term over, grace over, kill
 * at, asked, asked again, elector done, elector lost, parent lost, pause, frozen, not frozen, resume. */
static const char *const next_states[KEEPER_STATES] = {
    /* waiting      */ "S......C......EEFFE....",
    /* starting     */ "SRKQDEETLLKL.KDQDDQL...",
    /* running      */ "R...DEETLLKL.KDQDDQP...",
    /* paused       */ "P...QEETKKK.KKQQQQQPPLR",
    /* losing       */ "L..QLWEC..K.KKDQDDQ....",
    /* killing      */ "K....WEC......QQQQQ....",
    /* draining     */ "D..QDEET..Q.QQDQDDQ....",
    /* killing last */ "Q....EET......QQQQ.....",
    /* cleaning     */ "C....WE.....K.TTTTT....",
    /* cleaning last*/ "T....EE.....Q.TTTT.....",
    /* releasing    */ "E...........F.EFFF.....",
    /* finished     */ "F......................",
};

static void every_state_and_event_is_listed(void **)
{
    for (enum keeper_state state = 0; state < KEEPER_STATES; state++) {
        assert_non_null(next_states[state]);
        assert_int_equal(strlen(next_states[state]), KEEPER_EVENTS);
    }
}

static char letter_of(enum keeper_state state, enum keeper_event event)
{
    struct keeper_cell cell = keeper_cell(state, event);
    bool has_effect = cell.orders != 0 || cell.outcome != 0 || cell.ending != 0;

    if (cell.next == state && !has_effect)
        return '.';
    return letters[cell.next];
}

static const char *name_of(char letter)
{
    const char *found = strchr(letters, letter);
    return found && letter ? state_names[found - letters] : "ignored";
}

static void every_cell_leads_where_it_should(void **)
{
    for (enum keeper_state state = 0; state < KEEPER_STATES; state++)
        for (enum keeper_event event = 0; event < KEEPER_EVENTS; event++) {
            char next = letter_of(state, event);
            if (next != next_states[state][event])
                fail_msg("%s, event %d: %s instead of %s", state_names[state], (int)event, name_of(next),
                         name_of(next_states[state][event]));
        }
}

static bool is_killing(enum keeper_state state)
{
    return state == KEEPER_KILLING || state == KEEPER_KILLING_LAST;
}

static void killing_begins_with_a_kill_and_never_goes_back(void **)
{
    for (enum keeper_state state = 0; state < KEEPER_STATES; state++)
        for (enum keeper_event event = 0; event < KEEPER_EVENTS; event++) {
            struct keeper_cell cell = keeper_cell(state, event);
            bool begins = !is_killing(state) && is_killing(cell.next);
            assert_int_equal(begins, (cell.orders & KEEPER_SWEEP) != 0); /* so a kill is logged only once */
            if (is_killing(state) && !is_killing(cell.next))
                assert_true(event == KEEPER_TREE_GONE || event == KEEPER_TREE_GONE_ONCE || event == KEEPER_CLEANUP_DUE);
        }
}

static void work_ends_only_by_its_tree_being_gone(void **)
{
    for (enum keeper_state state = 0; state < KEEPER_STATES; state++)
        for (enum keeper_event event = 0; event < KEEPER_EVENTS; event++) {
            struct keeper_cell cell = keeper_cell(state, event);
            bool ends = keeper_states_has_work(state) && !keeper_states_has_work(cell.next);
            assert_int_equal(ends, keeper_states_has_work(state) && (event == KEEPER_TREE_GONE || event == KEEPER_TREE_GONE_ONCE));
            assert_int_equal(ends, (cell.orders & KEEPER_SEND_STOPPED) != 0);
        }
}

static void work_begins_only_from_waiting(void **)
{
    for (enum keeper_state state = 0; state < KEEPER_STATES; state++)
        for (enum keeper_event event = 0; event < KEEPER_EVENTS; event++) {
            struct keeper_cell cell = keeper_cell(state, event);
            bool begins = !keeper_states_has_work(state) && keeper_states_has_work(cell.next) && !keeper_states_is_cleaning(cell.next);
            assert_int_equal(begins, state == KEEPER_WAITING && event == KEEPER_START);
            assert_int_equal(begins, (cell.orders & KEEPER_FORK) != 0);
            assert_int_equal(event == KEEPER_START && state != KEEPER_WAITING, (cell.orders & KEEPER_REFUSE) != 0);
        }
}

static void the_last_work_stays_the_last(void **)
{
    for (enum keeper_state state = 0; state < KEEPER_STATES; state++)
        for (enum keeper_event event = 0; event < KEEPER_EVENTS; event++) {
            struct keeper_cell cell = keeper_cell(state, event);
            if (keeper_states_is_last(state))
                assert_true(keeper_states_is_last(cell.next));
            /* Whoever decides that the run ends says what its code is made of. */
            if (!keeper_states_is_last(state) && keeper_states_is_last(cell.next))
                assert_int_not_equal(cell.ending, KEEPER_ENDING_NONE);
        }
}

static void kill_at_and_a_lost_lease_kill_whatever_works(void **)
{
    static const enum keeper_event events[] = { KEEPER_KILL_AT, KEEPER_MUST_KILL, KEEPER_ASKED_AGAIN, KEEPER_PARENT_LOST };

    for (enum keeper_state state = 0; state < KEEPER_STATES; state++)
        for (size_t i = 0; i < sizeof events / sizeof events[0]; i++)
            if (keeper_states_has_work(state) && !keeper_states_is_cleaning(state))
                assert_true(is_killing(keeper_cell(state, events[i]).next));
}

static void only_its_time_limit_ends_a_clean_up(void **)
{
    for (enum keeper_state state = 0; state < KEEPER_STATES; state++)
        for (enum keeper_event event = 0; event < KEEPER_EVENTS; event++) {
            struct keeper_cell cell = keeper_cell(state, event);
            bool begins = !keeper_states_is_cleaning(state) && keeper_states_is_cleaning(cell.next);
            bool ends = keeper_states_is_cleaning(state) && !keeper_states_is_cleaning(cell.next);
            assert_int_equal(begins, (cell.orders & KEEPER_CLEAN_UP) != 0);
            if (begins)
                assert_int_equal(event, KEEPER_CLEANUP_DUE);
            if (ends && event != KEEPER_TREE_GONE && event != KEEPER_TREE_GONE_ONCE)
                assert_int_equal(event, KEEPER_GRACE_OVER);
        }
}

static void whoever_asks_is_heard(void **)
{
    for (enum keeper_state state = 0; state < KEEPER_STATES; state++) {
        assert_true(keeper_states_is_last(keeper_cell(state, KEEPER_ASKED).next));
        if (state != KEEPER_RELEASING && state != KEEPER_FINISHED)
            assert_true(keeper_cell(state, KEEPER_ASKED).orders & KEEPER_SEND_ASKED);
        /* A second TERM does not wait for a release either. */
        if (state == KEEPER_RELEASING)
            assert_int_equal(keeper_cell(state, KEEPER_ASKED_AGAIN).next, KEEPER_FINISHED);
    }
}

static void a_stop_has_an_end(void **)
{
    for (enum keeper_state state = 0; state < KEEPER_STATES; state++)
        for (enum keeper_event event = 0; event < KEEPER_EVENTS; event++) {
            struct keeper_cell cell = keeper_cell(state, event);
            bool asked = cell.next == KEEPER_LOSING || cell.next == KEEPER_DRAINING;
            bool before = state == KEEPER_LOSING || state == KEEPER_DRAINING;
            if (keeper_states_is_stopping(cell.next) && !keeper_states_is_stopping(state))
                assert_int_not_equal(keeper_states_cause(state, event, SUPERVISOR_REASON_NONE), STOP_NO_CAUSE);
            if (asked && !before)
                assert_true(cell.orders & (KEEPER_SIGNAL_CMD | KEEPER_SIGNAL_REST));
            if (cell.next == KEEPER_RELEASING && state != KEEPER_RELEASING)
                assert_true(cell.orders & KEEPER_GRACE_RELEASE);
        }
}

static void events_add_their_cause_to_a_stop(void **)
{
    static const enum stop_cause causes[KEEPER_EVENTS] = {
        [KEEPER_ASKED] = STOP_BY_TERM,
        [KEEPER_REQUEST] = STOP_BY_HANDOVER,
        [KEEPER_LOSS] = STOP_BY_OUTAGE,
        [KEEPER_TERM_OVER] = STOP_BY_OUTAGE,
        [KEEPER_PAUSE] = STOP_BY_OUTAGE,
        [KEEPER_NOT_FROZEN] = STOP_BY_OUTAGE,
        [KEEPER_ELECTOR_DONE] = STOP_BY_ELECTOR_END,
        [KEEPER_ELECTOR_LOST] = STOP_BY_ELECTOR_END,
    };

    for (enum keeper_event event = 0; event < KEEPER_EVENTS; event++)
        assert_int_equal(keeper_states_cause(KEEPER_LOSING, event, SUPERVISOR_REASON_RESIGNED), causes[event]);
    assert_int_equal(keeper_states_cause(KEEPER_RUNNING, KEEPER_REQUEST, SUPERVISOR_REASON_PROBE_FAILED), STOP_BY_FAILURE);
    assert_int_equal(keeper_states_cause(KEEPER_RUNNING, KEEPER_REQUEST, SUPERVISOR_REASON_CHECK_FAILED), STOP_BY_FAILURE);
    assert_int_equal(keeper_states_cause(KEEPER_RUNNING, KEEPER_CMD_EXITED, SUPERVISOR_REASON_NONE), STOP_BY_EXIT);
    assert_int_equal(keeper_states_cause(KEEPER_RUNNING, KEEPER_PAUSE, SUPERVISOR_REASON_NONE), STOP_NO_CAUSE);
}

static void the_first_cause_is_reported(void **)
{
    assert_int_equal(keeper_states_outcome(SUPERVISOR_OUTCOME_NONE, SUPERVISOR_ENDED), SUPERVISOR_ENDED);
    assert_int_equal(keeper_states_outcome(SUPERVISOR_ENDED, SUPERVISOR_KILLED), SUPERVISOR_ENDED);
    assert_int_equal(keeper_states_outcome(SUPERVISOR_STOPPED, SUPERVISOR_KILLED), SUPERVISOR_KILLED);
    assert_int_equal(keeper_states_outcome(SUPERVISOR_STOPPED, SUPERVISOR_OUTCOME_NONE), SUPERVISOR_STOPPED);
    assert_int_equal(keeper_states_outcome(SUPERVISOR_OVERDUE, SUPERVISOR_KILLED), SUPERVISOR_OVERDUE);
    assert_int_equal(keeper_states_outcome(SUPERVISOR_NOT_STARTED_LATE, SUPERVISOR_STOPPED), SUPERVISOR_NOT_STARTED_LATE);
}

static void a_restart_gives_way_to_a_real_end(void **)
{
    assert_int_equal(keeper_ending(KEEPER_ENDING_NONE, KEEPER_ENDING_AGAIN), KEEPER_ENDING_AGAIN);
    assert_int_equal(keeper_ending(KEEPER_ENDING_AGAIN, KEEPER_ENDING_CMD), KEEPER_ENDING_CMD);
    assert_int_equal(keeper_ending(KEEPER_ENDING_CMD, KEEPER_ENDING_AGAIN), KEEPER_ENDING_CMD);
    assert_int_equal(keeper_ending(KEEPER_ENDING_ONCE, KEEPER_ENDING_CMD), KEEPER_ENDING_ONCE);
    assert_int_equal(keeper_ending(KEEPER_ENDING_CMD, KEEPER_ENDING_NONE), KEEPER_ENDING_CMD);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_state_and_event_is_listed),
        cmocka_unit_test(every_cell_leads_where_it_should),
        cmocka_unit_test(killing_begins_with_a_kill_and_never_goes_back),
        cmocka_unit_test(work_ends_only_by_its_tree_being_gone),
        cmocka_unit_test(work_begins_only_from_waiting),
        cmocka_unit_test(the_last_work_stays_the_last),
        cmocka_unit_test(kill_at_and_a_lost_lease_kill_whatever_works),
        cmocka_unit_test(only_its_time_limit_ends_a_clean_up),
        cmocka_unit_test(whoever_asks_is_heard),
        cmocka_unit_test(a_stop_has_an_end),
        cmocka_unit_test(events_add_their_cause_to_a_stop),
        cmocka_unit_test(the_first_cause_is_reported),
        cmocka_unit_test(a_restart_gives_way_to_a_real_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
