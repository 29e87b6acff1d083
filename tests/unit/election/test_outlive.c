/* A leader whose work outlives an outage: who waits for how long, and how long it may go on (src/election/outlive.h). */
#include "election/declared.h"
#include "election/release.h"
#include "fixture.h"

/* A line of a trace is a sentence. */
// clang-format off

enum { A = 0xa11ce, B = 0xb0b, C = 0xca7 };

#define OUTLIVES(identity, nonce_)                                                                                                         \
    STAGE(identity);                                                                                                                       \
    S->e.settings.outlive_ns = 60 * SECOND;                                                                                                \
    S->e.nonce = S->e.seat = nonce_

#define names(...) stage_step(S, &(struct election_event){ .kind = ELECTION_HEIRS, .heirs = { __VA_ARGS__ } })
/* The heir has promised what we asked for at this time. */
#define hears(heir, sent_s)                                                                                                                \
    stage_step(S, &(struct election_event){ .kind = ELECTION_PROMISED, .nonce = heir, .sent = stage_time(S, sent_s) })
#define is_asked_by(leader) stage_step(S, &(struct election_event){ .kind = ELECTION_PROMISE_WANTED, .nonce = leader })
#define write_given_up()                                                                                                                   \
    stage_step(S, &(struct election_event){ .kind = ELECTION_WRITE_UNKNOWN, .failure = ELECTION_FAILURE_TIMEOUT, .given_up = true })
#define learns(...) stage_step(S, &(struct election_event){ .kind = ELECTION_WITHDRAWN, .withdrawals = { { __VA_ARGS__ } } })
#define promises() assert_true(S->u.promised)
#define refuses() assert_false(S->u.promised)

/* A lock that the manifest has brought: without holder and time. */
static const struct record empty = { .kind = RECORD_EMPTIED };
static const struct record released = { .kind = RECORD_EMPTIED, .mark = { .present = true, .released = true } };

/* a leads since 0, and has renewed at 3.334 with the heir b. */
#define LEADER_WITH_HEIR()                                                                                                                 \
    OUTLIVES("a", A);                                                                                                                      \
    AT (0) { begins(); watch_stands(); reads(released, 10); }                                                                              \
    AT (0) { acknowledged(11); starts_leading(11); names(B); }                                                                             \
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 11); acknowledged(12); leads_until(13.334); }

static struct record with_heir(double renewed_s, uint64_t heir)
{
    struct record r = stage_marked("a", heir ? 60 : 15, renewed_s);
    r.mark.nonce = A;
    r.mark.heir_lease_ms = 15000;
    r.mark.heir[0] = heir;
    return r;
}

static void the_record_has_the_long_lease_as_soon_as_it_names_an_heir(void **state)
{
    OUTLIVES("a", A);
    AT (0) { begins(); watch_stands(); reads(released, 10); }
    assert_int_equal(S->write.record.duration_ms, 15000);
    AT (0) { acknowledged(11); names(B); }
    AT (3.334) { clock_ticks(); }
    assert_int_equal(S->write.record.duration_ms, 60000);
    assert_int_equal(S->write.record.mark.heir_lease_ms, 15000);
    assert_int_equal(S->write.record.mark.heir[0], B);
    AT (3.340) { acknowledged(12); names(0); }
    AT (6.700) { clock_ticks(); }
    assert_int_equal(S->write.record.duration_ms, 15000);
}

static void a_leader_goes_on_while_its_heir_promises(void **state)
{
    LEADER_WITH_HEIR();
    AT (6.668) { clock_ticks(); asks_write(ELECTION_RENEW, 12); }
    AT (8) { write_times_out(); hears(B, 7); leads_until(17); }
    AT (16) { hears(B, 15.5); leads_until(25.5); hears(B, 12); leads_until(25.5); } /* a late answer changes nothing */
    AT (25.5) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); hears(B, 25.4); assert_false(S->u.extended); }
}

static void a_withdrawal_leaves_a_short_lease(void **state)
{
    struct record r = with_heir(0, B), next = with_heir(3, B);
    OUTLIVES("c", C);
    AT (0) { begins(); watch_stands(); reads(r, 10); }
    AT (1) { learns(C, A, withdrawal_term(A, r.mark.token + 1)); waits_until(60); } /* the leader needs none of these */
    AT (2) { learns(B); waits_until(17); }
    AT (3) { learns(B); waits_until(17); watch_tells(next, 11); waits_until(63); }
    AT (4) { learns(withdrawal_term(A, r.mark.token)); waits_until(19); }
}

static void a_withdrawal_does_not_count_without_an_author(void **state)
{
    struct record r = with_heir(0, B);
    OUTLIVES("c", C);
    S->author = BY_NOBODY;
    AT (0) { begins(); watch_stands(); reads(r, 10); learns(B); waits_until(60); }
}

static void a_withdrawal_does_not_count_for_a_backup_with_its_author(void **state)
{
    struct record backup = with_heir(0, B), r = with_heir(3, B + 1);
    OUTLIVES("c", C);
    AT (3) { begins(); watch_stands(); reads(r, 10); watch_tells(backup, 12); learns(B); waits_until(63); }
}

static void a_full_set_keeps_the_withdrawals_that_count(void **)
{
    struct record r = with_heir(0, B);
    struct withdrawals w = { { B } };
    for (uint64_t id = 1; id <= WITHDRAWALS_MAX; id++)
        withdrawals_add(&w, &r, id);
    assert_true(withdrawals_cover(&w, &r) && withdrawals_have(&w, 2) && !withdrawals_have(&w, 1));
}

static void all_heirs_must_promise(void **state)
{
    OUTLIVES("a", A);
    AT (0) { begins(); watch_stands(); reads(released, 10); }
    AT (0) { acknowledged(11); names(B, C); }
    AT (3.334) { clock_ticks(); acknowledged(12); }
    AT (8) { hears(B, 8); leads_until(13.334); hears(C, 7); leads_until(17); }
}

/* Until the renewal that names the heir is known to be in place, everybody may wait for the short lease only. */
static void a_promise_counts_only_for_a_record_with_heirs(void **state)
{
    OUTLIVES("a", A);
    AT (0) { begins(); watch_stands(); reads(released, 10); }
    AT (0) { acknowledged(11); names(B); }
    AT (3.334) { clock_ticks(); }
    AT (8) { write_times_out(); hears(B, 8); leads_until(10); }
}

static void it_stops_when_the_long_lease_ends(void **state)
{
    LEADER_WITH_HEIR();
    AT (6.668) { clock_ticks(); }
    for (int s = 8; s < 56; s += 4)
        AT (s) { read_times_out(); write_times_out(); hears(B, s); still_leads(); }
    /* The long lease, less the error of the clocks and the time to stop, and counted from the last renewal. */
    AT (57) { hears(B, 57); }
    assert_true(S->e.term.kill_at.boot_ns < SECOND + 3334 * SECOND / 1000 + 60 * SECOND * 99 / 101);
    AT (58.5) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); }
}

/* The answer to a renewal was lost, and so were all requests after it. */
static void a_long_outage_makes_it_forget_no_renewal(void **state)
{
    LEADER_WITH_HEIR();
    AT (6.668) { clock_ticks(); asks_write(ELECTION_RENEW, 12); }
    struct record applied = S->write.record;
    for (int s = 8; s < 50; s += 3)
        AT (s) { read_times_out(); write_given_up(); hears(B, s); clock_ticks(); }
    AT (50) { reads(applied, 13); still_leads(); asks_write(ELECTION_RENEW, 13); }
}

/* The server names no author, as for a Lease that was created without any field. Nobody can have led, since the heir has promised. */
static void it_knows_its_renewal_after_a_long_outage_without_an_author(void **state)
{
    LEADER_WITH_HEIR();
    AT (6.668) { clock_ticks(); asks_write(ELECTION_RENEW, 12); }
    AT (12) { write_times_out(); hears(B, 12); }
    AT (21) { read_times_out(); hears(B, 20); clock_ticks(); S->author = BY_NOBODY; reads_own(13); still_leads(); asks_write(ELECTION_RENEW, 13); }
}

/* One of the two records stands, and each lets its own heir acquire the lock early. */
static void the_heir_of_an_unanswered_write_must_promise_too(void **state)
{
    LEADER_WITH_HEIR();
    AT (5) { names(C); }
    AT (6.668) { clock_ticks(); assert_int_equal(S->write.record.mark.heir[0], C); }
    AT (8) { write_times_out(); hears(B, 8); leads_until(13.334); }
    AT (9) { names(B); hears(C, 9); leads_until(18); }
    AT (10) { clock_ticks(); read_times_out(); hears(C, 10); leads_until(18); }
}

static void renewals_name_the_same_heirs_while_one_has_no_answer(void **state)
{
    LEADER_WITH_HEIR();
    AT (5) { names(C); }
    AT (6.668) { clock_ticks(); write_answers_500(); names(B); }
    AT (8.5) { clock_ticks(); asks_write(ELECTION_RENEW, 12); assert_int_equal(S->write.record.mark.heir[0], C); }
}

static void an_heir_waits_for_the_short_lease_and_others_for_the_long_one(void **state)
{
    OUTLIVES("b", B);
    struct record first = with_heir(0, C), second = with_heir(3, B), third = with_heir(6, 0);
    AT (0) { begins(); watch_stands(); reads(first, 10); waits_until(60); }
    AT (3) { watch_tells(second, 11); waits_until(18); }
    AT (6) { watch_tells(first, 12); waits_until(66); } /* an operator has restored it, and nobody is an heir */
    AT (7) { third.renew_us += 9000000; watch_tells(third, 13); waits_until(22); }
}

static void a_promise_lasts_for_a_short_lease(void **state)
{
    OUTLIVES("b", B);
    struct record held = with_heir(0, B);
    AT (0) { begins(); watch_stands(); reads(held, 10); waits_until(15); }
    AT (9) { is_asked_by(A); promises(); waits_until(24); }
    AT (9) { is_asked_by(C); refuses(); waits_until(24); } /* it does not lead */
    AT (25) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 10); is_asked_by(A); refuses(); }
    AT (26) { write_times_out(); is_asked_by(A); refuses(); }
}

/* A create names no version, so a late one could land while a leader that is cut off works on. */
static void nobody_creates_the_lock(void **state)
{
    OUTLIVES("b", B);
    AT (0) { begins(); watch_stands(); reads_absent(); asks_nothing(); }
    AT (99) { clock_ticks(); reads_absent(); asks_nothing(); }
    AT (100) { watch_tells(empty, 10); asks_nothing(); }
    AT (115) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 10); }
}

static void a_leader_stops_when_the_lock_is_deleted(void **state)
{
    LEADER_WITH_HEIR();
    AT (4) { watch_tells_gone(); asks_read(); }
    AT (4.1) { reads_absent(); stops(ELECTION_REASON_LOST); no_grace(); }
}

/* A leader that sees the deletion kills its work, but perhaps later than we see it. */
static void a_lock_that_was_missing_is_free_after_a_short_lease(void **state)
{
    OUTLIVES("b", B);
    struct record held = with_heir(0, B);
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (1) { watch_tells_gone(); asks_read(); }
    AT (1.1) { reads_absent(); waits_until(16.1); is_asked_by(A); refuses(); }
    AT (2) { watch_tells(empty, 12); asks_nothing(); waits_until(17); }
    AT (17) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 12); }
}

/* The leader and its heir may be cut off together. */
static void a_deletion_does_not_end_the_long_lease_for_others_than_heirs(void **state)
{
    OUTLIVES("b", B);
    struct record held = with_heir(0, C), next = with_heir(17, 0), renewed = with_heir(20, B);
    next.mark.nonce = renewed.mark.nonce = C;
    next.mark.token = renewed.mark.token = 13;
    AT (0) { begins(); watch_stands(); reads(held, 10); waits_until(60); }
    AT (1) { watch_tells_gone(); reads_absent(); waits_until(61); }
    AT (2) { watch_tells(empty, 12); waits_until(62); }
    AT (17) { watch_tells(next, 13); }
    AT (20) { watch_tells(renewed, 14); waits_until(35); } /* the heir has taken over */
}

static void a_new_candidate_waits_a_short_lease_on_an_empty_lock(void **state)
{
    OUTLIVES("b", B);
    S->author = BY_NOBODY;
    AT (0) { begins(); watch_stands(); reads(empty, 10); asks_nothing(); waits_until(15); }
    AT (1) { watch_tells(empty, 11); waits_until(16); } /* it has got a label */
    AT (16) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 11); }
}

static void a_new_candidate_waits_a_short_lease_on_a_restored_release(void **state)
{
    OUTLIVES("b", B);
    AT (0) { begins(); watch_stands(); reads_of_operator(released, 10); asks_nothing(); waits_until(15); }
}

static void a_leader_restores_a_long_lease_that_was_shortened(void **state)
{
    LEADER_WITH_HEIR();
    struct record edited = S->write.record;
    edited.duration_ms = edited.mark.duration_ms = 20000;
    AT (4) { watch_tells(edited, 13); asks_write(ELECTION_RENEW, 13); hears(B, 4); leads_until(13.334); }
}

static void a_watch_may_be_silent_for_two_thirds_of_the_short_lease(void **)
{
    struct record with_heirs = with_heir(0, B), mistyped = stage_marked("a", 15, 0), foreign = stage_held("go", 30, 0);
    mistyped.duration_ms = 50000000;
    assert_int_equal(record_silence_ns(&with_heirs), 10 * SECOND);
    assert_int_equal(record_silence_ns(&mistyped), 10 * SECOND);
    assert_int_equal(record_silence_ns(&foreign), 20 * SECOND);
}

/* A term counts as too short by the short lease. */
static void a_release_for_a_dead_leader_keeps_its_priority(void **)
{
    struct record held = with_heir(0, B), release;
    held.mark.priority = 7;
    release_make(&held, held.acquire_us + 20000000, 1, &release);
    assert_int_equal(release.mark.priority, 7);
}

/* The leader may have got the long lease after the record that an operator has restored, and work on by promises. */
static void after_an_edit_everybody_waits_for_the_long_lease(void **state)
{
    OUTLIVES("b", B);
    struct record held = with_heir(0, 0);
    AT (0) { begins(); watch_stands(); reads(held, 10); waits_until(15); is_asked_by(A); promises(); }
    AT (9) { operator_writes(held, 12); waits_until(69); is_asked_by(A); refuses(); }
    AT (30) { is_asked_by(A); refuses(); }
}

/* The watch shows `r` as the version that follows the known one. */
static void shows_next(struct stage *s, const struct record *r, uint64_t author)
{
    struct election_event event = { .kind = ELECTION_WATCHED, .record = *r, .version = s->e.observed.version };
    event.version.previous = event.version.resource_version++;
    event.version.author = author;
    stage_step(s, &event);
}

static struct record with_holder(struct record r, const char *holder)
{
    r.kind = holder[0] ? RECORD_HELD : RECORD_EMPTIED;
    r.mark.names_holder = false;
    snprintf(r.holder, sizeof r.holder, "%s", holder);
    return r;
}

static void an_heir_that_has_missed_nothing_waits_a_short_lease_after_an_edit(void **state)
{
    OUTLIVES("b", B);
    struct record held = with_heir(0, B), backup = with_heir(-9, C);
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (1) { shows_next(S, &held, 0); waits_until(16); } /* a label, on a server that names no author */
    AT (2) { shows_next(S, &backup, BY_OPERATOR); waits_until(17); is_asked_by(A); refuses(); }
    AT (3) { shows_next(S, &empty, RECORD_WITHOUT_TIME); waits_until(18); }
    AT (18) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 13); }
}

static void an_edited_holder_hides_no_renewal_even_without_a_watch(void **state)
{
    OUTLIVES("b", B);
    struct record held = with_heir(0, B), renamed = with_holder(held, "x"), cleared = with_holder(held, "");
    S->author = RECORD_BY_LEASEHOLD;
    AT (0) { begins(); reads(held, 10); }
    AT (3) { clock_ticks(); reads(renamed, 20); waits_until(18); }
    AT (6) { clock_ticks(); reads(cleared, 30); waits_until(21); }
    AT (9) { clock_ticks(); cleared.renew_us++; reads(cleared, 40); waits_until(69); }
}

/* It may be the renewal of an older version with another user agent. */
static void a_later_record_of_another_author_may_name_other_heirs(void **state)
{
    OUTLIVES("b", B);
    struct record plain = stage_marked("a", 15, 0), renewed = stage_marked("a", 15, 3), later = with_heir(6, C);
    AT (0) { begins(); watch_stands(); reads(plain, 10); }
    AT (3) { shows_next(S, &renewed, BY_OPERATOR); waits_until(18); }
    AT (6) { shows_next(S, &later, BY_OPERATOR); waits_until(66); }
    AT (7) { shows_next(S, &empty, RECORD_WITHOUT_TIME); waits_until(66); }
}

static void a_leader_does_not_wait_for_its_own_long_lease_after_an_edit(void **state)
{
    LEADER_WITH_HEIR();
    AT (7) { clock_ticks(); stage_event(S, ELECTION_WRITE_CONFLICT); }
    AT (8) { clock_ticks(); reads(empty, 20); stops(ELECTION_REASON_LOST); waits_until(23); }
}

static void work_that_is_stopping_keeps_its_term_when_the_lock_is_deleted(void **state)
{
    LEADER_WITH_HEIR();
    AT (4) { closes(); watch_tells_gone(); reads_absent(); assert_false(S->u.stop_work); asks_nothing(); }
    AT (9) { hears(B, 9); assert_false(S->u.extended); asks_nothing(); }
    AT (13.334) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); assert_false(S->u.must_kill); }
    AT (14) { work_stops(); asks_nothing(); assert_true(S->u.closed); }
}

/* An older version acquires an empty lock at once. */
static void work_without_a_lock_is_killed_when_there_is_a_new_one(void **state)
{
    LEADER_WITH_HEIR();
    AT (4) { closes(); watch_tells_gone(); reads_absent(); }
    AT (5) { stage_shows_in(S, ELECTION_WATCHED, "uid-2", &empty, 14); stops(ELECTION_REASON_LOST); no_grace(); }
}

/* The backup names no heirs, so a new candidate waits only for the short lease. */
static void an_heir_promises_nothing_to_a_backup_of_the_same_term(void **state)
{
    OUTLIVES("b", B);
    struct record backup = with_heir(-9, 0), held = with_heir(0, B), renewed = with_heir(3, B);
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (1) { watch_tells_gone(); reads_absent(); watch_tells(backup, 12); is_asked_by(A); refuses(); }
    AT (3) { watch_tells(renewed, 13); is_asked_by(A); promises(); }
}

static void a_new_version_of_a_restored_release_does_not_end_the_long_lease(void **state)
{
    OUTLIVES("b", B);
    struct record held = with_heir(0, C), old = with_heir(-9, 0), backup = stage_emptied(&old, true);
    S->author = BY_NOBODY;
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (1) { watch_tells(backup, 11); waits_until(61); }
    AT (2) { watch_tells(backup, 12); waits_until(61); }
}

static void an_heir_waits_a_short_lease_on_a_new_object_even_if_it_missed_the_deletion(void **state)
{
    OUTLIVES("b", B);
    struct record held = with_heir(0, B);
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (1) { S->author = BY_OPERATOR; stage_shows_in(S, ELECTION_WATCHED, "uid-2", &released, 12); waits_until(16); }
    AT (2) { S->author = RECORD_BY_LEASEHOLD; stage_shows_in(S, ELECTION_WATCHED, "uid-2", &released, 13); waits_until(17); }
}

static void the_release_of_another_elector_frees_the_lock(void **state)
{
    OUTLIVES("b", B);
    struct record held = stage_held("go", 15, 0), release = stage_emptied(&held, false);
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (1) { watch_tells(release, 11); asks_write(ELECTION_ACQUIRE, 11); }
}

/* Only a watch shows at once that another elector has created the lock. */
static void work_drains_without_its_lock_only_while_the_watch_stands(void **state)
{
    for (int has_watch = 0; has_watch <= 1; has_watch++) {
        LEADER_WITH_HEIR();
        AT (4) { resigns(); stops(ELECTION_REASON_RESIGNED); }
        AT (6.668) { clock_ticks(); asks_write(ELECTION_RENEW, 12); conflict(); }
        AT (6.7) { stage_event(S, has_watch ? ELECTION_CLOCK : ELECTION_WATCH_DOWN); }
        AT (6.8) { reads_absent(); assert_int_equal(S->u.must_kill, !has_watch); }
    }
}

static void a_dead_holder_may_have_heirs_that_its_record_does_not_name(void **)
{
    struct record r = stage_marked("a", 15, 0);
    assert_false(declared_may_have_heirs(&r, "a"));
    r.mark.heir_lease_ms = 15000;
    assert_true(declared_may_have_heirs(&r, "a"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_record_has_the_long_lease_as_soon_as_it_names_an_heir),
        cmocka_unit_test(a_leader_goes_on_while_its_heir_promises),
        cmocka_unit_test(a_withdrawal_leaves_a_short_lease),
        cmocka_unit_test(a_withdrawal_does_not_count_without_an_author),
        cmocka_unit_test(a_withdrawal_does_not_count_for_a_backup_with_its_author),
        cmocka_unit_test(a_full_set_keeps_the_withdrawals_that_count),
        cmocka_unit_test(all_heirs_must_promise),
        cmocka_unit_test(a_promise_counts_only_for_a_record_with_heirs),
        cmocka_unit_test(it_stops_when_the_long_lease_ends),
        cmocka_unit_test(a_long_outage_makes_it_forget_no_renewal),
        cmocka_unit_test(it_knows_its_renewal_after_a_long_outage_without_an_author),
        cmocka_unit_test(the_heir_of_an_unanswered_write_must_promise_too),
        cmocka_unit_test(renewals_name_the_same_heirs_while_one_has_no_answer),
        cmocka_unit_test(an_heir_waits_for_the_short_lease_and_others_for_the_long_one),
        cmocka_unit_test(a_promise_lasts_for_a_short_lease),
        cmocka_unit_test(nobody_creates_the_lock),
        cmocka_unit_test(a_leader_stops_when_the_lock_is_deleted),
        cmocka_unit_test(a_lock_that_was_missing_is_free_after_a_short_lease),
        cmocka_unit_test(after_an_edit_everybody_waits_for_the_long_lease),
        cmocka_unit_test(an_heir_that_has_missed_nothing_waits_a_short_lease_after_an_edit),
        cmocka_unit_test(an_edited_holder_hides_no_renewal_even_without_a_watch),
        cmocka_unit_test(a_later_record_of_another_author_may_name_other_heirs),
        cmocka_unit_test(a_leader_does_not_wait_for_its_own_long_lease_after_an_edit),
        cmocka_unit_test(work_that_is_stopping_keeps_its_term_when_the_lock_is_deleted),
        cmocka_unit_test(work_without_a_lock_is_killed_when_there_is_a_new_one),
        cmocka_unit_test(a_deletion_does_not_end_the_long_lease_for_others_than_heirs),
        cmocka_unit_test(a_new_candidate_waits_a_short_lease_on_an_empty_lock),
        cmocka_unit_test(a_new_candidate_waits_a_short_lease_on_a_restored_release),
        cmocka_unit_test(a_leader_restores_a_long_lease_that_was_shortened),
        cmocka_unit_test(a_watch_may_be_silent_for_two_thirds_of_the_short_lease),
        cmocka_unit_test(a_release_for_a_dead_leader_keeps_its_priority),
        cmocka_unit_test(an_heir_promises_nothing_to_a_backup_of_the_same_term),
        cmocka_unit_test(a_new_version_of_a_restored_release_does_not_end_the_long_lease),
        cmocka_unit_test(an_heir_waits_a_short_lease_on_a_new_object_even_if_it_missed_the_deletion),
        cmocka_unit_test(the_release_of_another_elector_frees_the_lock),
        cmocka_unit_test(work_drains_without_its_lock_only_while_the_watch_stands),
        cmocka_unit_test(a_dead_holder_may_have_heirs_that_its_record_does_not_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
