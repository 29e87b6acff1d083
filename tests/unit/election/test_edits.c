/* What a candidate makes of a lock that an operator or a deployment tool has changed: "After an edit" in docs/internals/design.md. */
#include "fixture.h"

/* A line of a trace is a sentence. */
// clang-format off

static const struct record empty = { .kind = RECORD_EMPTIED };

/* A record of the term that process `nonce` has acquired in version `token`. */
static struct record of_term(uint64_t nonce, int32_t transitions, uint64_t token, double renewed_s)
{
    struct record r = stage_marked("a", 15, renewed_s);
    r.transitions = r.mark.transitions = transitions;
    r.mark.nonce = nonce;
    r.mark.token = token;
    return r;
}

static struct record release_of(struct record held)
{
    return stage_emptied(&held, true);
}

#define STANDBY()                                                                                                                          \
    STAGE("b");                                                                                                                            \
    struct record held = of_term(0xa, 5, 50, 0);                                                                                           \
    AT (0) { watch_stands(); begins(); reads(held, 60); }

#define sees_deletion() (watch_tells_gone(), reads_absent())
#define sees_new_lock(record_, rv) stage_shows_in(S, ELECTION_WATCHED, "uid-2", &(record_), rv)

static void an_empty_lock_after_a_deletion_is_no_release(void **state)
{
    STANDBY();
    AT (1) { sees_deletion(); waits_until(16); }
    AT (2) { sees_new_lock(empty, 62); asks_nothing(); waits_until(17); }
    AT (17) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 62); }
}

static void a_release_in_a_new_object_is_none_even_with_its_author(void **state)
{
    STANDBY();
    struct record backup = release_of(of_term(0xb, 4, 40, -60));
    AT (1) { sees_deletion(); S->author = BY_OPERATOR; sees_new_lock(backup, 62); asks_nothing(); }
    AT (2) { S->author = RECORD_BY_LEASEHOLD; sees_new_lock(backup, 63); asks_nothing(); waits_until(17); }
}

static void an_old_release_without_an_author_is_none(void **state)
{
    STANDBY();
    struct record backup = release_of(of_term(0xb, 4, 40, -60));
    S->author = BY_NOBODY;
    AT (1) { watch_tells(backup, 61); asks_nothing(); waits_until(16); }
    AT (2) { watch_tells(backup, 62); asks_nothing(); waits_until(16); }
}

static void the_token_shows_an_old_release_whose_clock_was_ahead(void **state)
{
    STANDBY();
    struct record backup = release_of(of_term(0xb, 9, 40, 3600));
    AT (1) { watch_tells(backup, 61); asks_nothing(); waits_until(16); }
}

/* We have missed the release itself, and the next leader. */
static void a_restored_release_of_the_known_term_is_none(void **state)
{
    STANDBY();
    struct record backup = release_of(held);
    AT (9) { operator_writes(backup, 70); asks_nothing(); waits_until(24); }
}

static void the_release_of_a_term_that_we_have_missed_frees_the_lock(void **state)
{
    STANDBY();
    struct record release = release_of(of_term(0xb, 6, 62, 1));
    AT (2) { watch_tells(release, 63); asks_write(ELECTION_ACQUIRE, 63); }
}

static void a_removed_mark_makes_no_other_elector(void **state)
{
    STANDBY();
    held.mark = (struct record_mark){};
    AT (1) { watch_tells(held, 61); }
    AT (2) { watch_tells(empty, 62); asks_nothing(); waits_until(16); }
}

static void the_release_of_a_newcomer_says_nothing_about_the_old_leader(void **state)
{
    STANDBY();
    struct record newcomer = of_term(0xb, 0, 62, 2), release = release_of(newcomer);
    AT (1) { sees_deletion(); }
    AT (2) { sees_new_lock(newcomer, 62); }
    AT (3) { sees_new_lock(release, 63); asks_nothing(); waits_until(16); }
}

static void a_leader_that_has_restored_its_record_hands_over_at_once(void **state)
{
    STANDBY();
    struct record restored = of_term(0xa, 5, 50, 1), release = release_of(restored);
    AT (1) { sees_deletion(); sees_new_lock(restored, 62); }
    AT (2) { sees_new_lock(release, 63); asks_write(ELECTION_ACQUIRE, 63); }
}

static void the_lease_of_the_last_leader_counts_if_it_is_longer_than_ours(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 30, 0);
    AT (0) { watch_stands(); begins(); reads(held, 60); }
    AT (1) { sees_deletion(); }
    AT (2) { sees_new_lock(empty, 62); waits_until(32); }
}

static void a_first_lock_from_a_manifest_is_acquired_at_once(void **state)
{
    STAGE("b");
    AT (0) { watch_stands(); begins(); reads_absent(); asks_create(); write_refused(); }
    AT (9) { watch_tells(empty, 10); asks_write(ELECTION_ACQUIRE, 10); }
}

/* The answer to its create arrives after a read that was made before it. */
static void a_leader_that_has_read_its_restored_record_bears_a_new_label(void **state)
{
    LEADER("a");
    AT (1) { sees_deletion(); asks_create(); }
    AT (1.1) { sees_deletion(); }
    AT (1.2) { acknowledged(12); asks_read(); }
    struct record restored = S->write.record;
    AT (1.3) { reads(restored, 12); }
    AT (4.4) { clock_ticks(); asks_write(ELECTION_RENEW, 12); conflict(); }
    AT (4.5) { reads(restored, 13); still_leads(); }
}

/* A candidate that closes settles its unanswered write by a release. Earlier releases write the token of their last term into it. */
static void a_release_by_another_process_with_an_old_token_frees_the_lock(void **state)
{
    STANDBY();
    struct record release = release_of(of_term(0xb, 5, 10, 14));
    AT (14.9) { watch_tells(release, 61); asks_write(ELECTION_ACQUIRE, 61); }
}

static void the_release_of_a_term_that_never_began_has_no_token(void **state)
{
    LEADER("a");
    AT (1) { resigns(); work_stops(); asks_write(ELECTION_RELEASE, 10); acknowledged(11); }
    AT (9) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 11); closes(); acknowledged(12); asks_write(ELECTION_RELEASE, 12); }
    assert_int_equal(S->write.record.mark.token, 0);
}

static void the_lease_of_another_elector_outlasts_the_release_of_a_newcomer(void **state)
{
    STAGE("b");
    struct record held = stage_held("go", 60, 0), newcomer = of_term(0xb, 0, 62, 2), release = release_of(newcomer);
    AT (0) { watch_stands(); begins(); reads(held, 60); }
    AT (1) { sees_deletion(); }
    AT (2) { sees_new_lock(newcomer, 62); sees_new_lock(release, 63); waits_until(61); }
}

/* Only the mark has the transitions there. */
static void another_elector_in_a_shared_object_is_no_edit(void **state)
{
    STANDBY();
    S->e.settings.shared_object = true;
    struct record camel = of_term(0xa, 5, 50, 1), release = release_of(of_term(0xb, 5, 0, 1));
    camel.mark.names_holder = false;
    AT (1) { watch_tells(camel, 61); }
    AT (2) { watch_tells(release, 62); waits_until(2); }
}

/* The renewal has no answer, and the read shows its timestamp. */
static void a_changed_record_confirms_no_renewal(void **state)
{
    enum { NOTHING, SHORTER_MARK, RELEASED_MARK, UNKNOWN_FIELD, CHANGES };
    for (int change = NOTHING; change < CHANGES; change++) {
        LEADER("a");
        AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
        AT (5.556) { write_times_out(); asks_read(); }
        struct record r = S->write.record;
        r.mark.duration_ms -= change == SHORTER_MARK;
        r.mark.released = change == RELEASED_MARK;
        r.rest = change == UNKNOWN_FIELD;

        AT (5.600) { reads(r, 11); }
        if (change == NOTHING)
            leads_until(13.334);
        else
            stops(ELECTION_REASON_LOST);
    }
}

/* Only a renewal has a token, so this is the record of an earlier term. */
static void a_record_with_a_token_confirms_no_acquisition(void **state)
{
    for (uint64_t token = 0; token <= 1; token++) {
        STAGE("a");
        AT (0) { begins(); watch_stands(); reads_absent(); write_answers_500(); }
        struct record r = S->write.record;
        r.mark.token = token;
        AT (0.3) { clock_ticks(); reads(r, 10); assert_int_equal(S->u.started_leading, token == 0); }
    }
}

/* After a restore of etcd, the numbers of versions come again. */
static void the_same_version_of_another_object_ends_the_term(void **state)
{
    LEADER("a");
    struct record ours = S->write.record;
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (5.556) { write_times_out(); asks_read(); }
    AT (5.600) { reads_in("uid-2", ours, 10); stops(ELECTION_REASON_LOST); no_grace(); }
}

static void each_change_of_the_mark_restarts_the_wait(void **state)
{
    struct record held = stage_marked("b", 15, 0), changed[] = { held, held, held, held, held, held, held };
    changed[0].mark.transitions++;
    changed[1].mark.nonce++;
    changed[2].mark.duration_ms--;
    changed[3].mark.token++;
    changed[4].mark.priority++;
    changed[5].mark.heir_lease_ms = 15000;
    changed[6].mark.heir[0] = 1;
    for (size_t i = 0; i < sizeof changed / sizeof *changed; i++) {
        STAGE("a");
        AT (0) { begins(); watch_stands(); reads(held, 10); waits_until(15); }
        AT (5) { watch_tells(changed[i], 11); waits_until(20); }
    }
}

static void another_client_releases_only_the_term_that_it_has_written(void **state)
{
    for (int is_other_term = 0; is_other_term <= 1; is_other_term++) {
        struct record held = stage_marked("b", 15, 0), release = stage_emptied(&held, true);
        release.mark.token = 0;
        if (is_other_term)
            release.transitions = release.mark.transitions = 1;

        STAGE("a");
        AT (0) { begins(); watch_stands(); reads_of_operator(held, 10); }
        AT (1) { operator_writes(release, 11); }
        if (is_other_term)
            waits_until(16);
        else
            asks_write(ELECTION_ACQUIRE, 11);
    }
}

/* An operator may have emptied it under a leader. So the wait is that for a holder without a lease duration. */
static void a_first_record_without_holder_and_duration_is_not_free(void **state)
{
    const struct record emptied = { .kind = RECORD_EMPTIED, .renew_us = WALL_START * 1000000 };
    STAGE("a");
    AT (0) { begins(); watch_stands(); reads(emptied, 10); asks_nothing(); waits_until(60); }
}

/* RFC 3339 has no later time, so the server would reject each write with a greater one. */
static void a_record_of_the_last_second_of_9999_can_be_replaced(void **state)
{
    struct record held = stage_marked("b", 15, 0);
    held.renew_us = INT64_C(253402300799999999);
    STAGE("a");
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (15) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 10); }
    assert_int_equal(S->write.record.renew_us, (WALL_START + 15) * 1000000);
}

/* The leader with the long lease may have restored its record and renewed it, unseen between the two edits. */
static void a_restored_holder_does_not_replace_the_last_leader(void **state)
{
    STAGE("b");
    struct record held = of_term(0xa, 5, 50, 0), backup = of_term(0xb, 4, 40, -60);
    held.duration_ms = held.mark.duration_ms = 60000;
    AT (0) { watch_stands(); begins(); reads(held, 60); }
    AT (1) { operator_writes(backup, 61); waits_until(61); }
    AT (50) { sees_deletion(); waits_until(110); }
}

/* It comes from an earlier object, which had counted more transitions. */
static void the_time_shows_an_old_release_without_a_token(void **state)
{
    STANDBY();
    struct record backup = release_of(of_term(0xb, 9, 0, -60));
    AT (1) { watch_tells(backup, 61); asks_nothing(); waits_until(16); }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_empty_lock_after_a_deletion_is_no_release),
        cmocka_unit_test(a_release_in_a_new_object_is_none_even_with_its_author),
        cmocka_unit_test(an_old_release_without_an_author_is_none),
        cmocka_unit_test(the_token_shows_an_old_release_whose_clock_was_ahead),
        cmocka_unit_test(a_restored_release_of_the_known_term_is_none),
        cmocka_unit_test(the_release_of_a_term_that_we_have_missed_frees_the_lock),
        cmocka_unit_test(a_removed_mark_makes_no_other_elector),
        cmocka_unit_test(the_release_of_a_newcomer_says_nothing_about_the_old_leader),
        cmocka_unit_test(a_leader_that_has_restored_its_record_hands_over_at_once),
        cmocka_unit_test(the_lease_of_the_last_leader_counts_if_it_is_longer_than_ours),
        cmocka_unit_test(a_first_lock_from_a_manifest_is_acquired_at_once),
        cmocka_unit_test(a_leader_that_has_read_its_restored_record_bears_a_new_label),
        cmocka_unit_test(a_release_by_another_process_with_an_old_token_frees_the_lock),
        cmocka_unit_test(the_release_of_a_term_that_never_began_has_no_token),
        cmocka_unit_test(the_lease_of_another_elector_outlasts_the_release_of_a_newcomer),
        cmocka_unit_test(another_elector_in_a_shared_object_is_no_edit),
        cmocka_unit_test(a_changed_record_confirms_no_renewal),
        cmocka_unit_test(a_record_with_a_token_confirms_no_acquisition),
        cmocka_unit_test(the_same_version_of_another_object_ends_the_term),
        cmocka_unit_test(each_change_of_the_mark_restarts_the_wait),
        cmocka_unit_test(another_client_releases_only_the_term_that_it_has_written),
        cmocka_unit_test(a_first_record_without_holder_and_duration_is_not_free),
        cmocka_unit_test(a_record_of_the_last_second_of_9999_can_be_replaced),
        cmocka_unit_test(a_restored_holder_does_not_replace_the_last_leader),
        cmocka_unit_test(the_time_shows_an_old_release_without_a_token),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
