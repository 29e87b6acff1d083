/* Three hundred writers of one object, each with a group of its own or all for the same one, as values: a server that compares and swaps,
 * one way of 0.5 to 3 ms, and a clock that stands still while the machines think. Conflicts are the rule here; everybody must get
 * through, and who cannot win should not try. */
#define ELECTION_INTERNALS
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "election/election.h"

#define MS INT64_C(1000000)
#define SECOND (1000 * MS)

enum { WRITERS = 300, MAIL_MAX = 4, RUN_S = 60, HANDOVERS = 12, FEW = WRITERS / 6 };

/* On its way to the server or back; at 0: none. */
struct mail {
    int64_t at;
    bool to_server;
    bool is_write;
    struct election_write write;
    struct election_event event;
};

struct writer {
    struct election e;
    struct mail mail[MAIL_MAX];
    int64_t turn_at; /* 0: not asked for */
    int64_t hint_at; /* 0: none on its way; the newest version counts */
    int64_t next;    /* when something is to be done for it */
    unsigned terms, losses, renewals, conflicts;
};

struct crowd {
    struct writer writer[WRITERS];
    struct record record[WRITERS];
    uint64_t version;
    int64_t now;
    uint64_t random;
    bool watched;
    bool rivals;        /* all stand for group 0 */
    int64_t busy_until; /* then the server looks at the next request */
    int writers;        /* how many there are */
    int64_t slowest;    /* of one way */
};

static int64_t draw(struct crowd *c, int64_t least, int64_t most)
{
    c->random = c->random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return least + (int64_t)((c->random >> 33) % (uint64_t)(most - least + 1));
}

static int64_t arrival(struct crowd *c)
{
    return c->now + draw(c, c->slowest / 6, c->slowest);
}

static struct record *record_of(struct crowd *c, const struct writer *w)
{
    return &c->record[c->rivals ? 0 : w - c->writer];
}

static struct mail *post(struct crowd *c, struct writer *w)
{
    for (int i = 0; i < MAIL_MAX; i++) {
        if (w->mail[i].at == 0) {
            memset(&w->mail[i], 0, sizeof w->mail[i]);
            w->mail[i].at = arrival(c);
            return &w->mail[i];
        }
    }
    fail_msg("more requests than one read and one write");
    return NULL;
}

static struct record_version version_of(uint64_t number)
{
    return number ? (struct record_version){ .uid = "uid-1", .resource_version = number }
                  : (struct record_version){ .resource_version = 0 };
}

static void step(struct crowd *c, struct writer *w, const struct election_event *event)
{
    struct election_update u;
    election_step(&w->e, (leasehold_time){ c->now, c->now, c->now }, event, &u);
    w->terms += u.started_leading;
    w->losses += u.stop_work;
    w->renewals += u.extended;
    w->conflicts += event->kind == ELECTION_WRITE_CONFLICT;
    if (u.read)
        post(c, w)->to_server = true;
    if (u.write.kind != ELECTION_WRITE_NONE) {
        struct mail *m = post(c, w);
        m->to_server = m->is_write = true;
        m->write = u.write;
    }
    if (u.wants_turn)
        w->turn_at = c->now;
}

/* The server: in the order of arrival, at once. */
static void serve(struct crowd *c, struct writer *w, struct mail *m)
{
    m->to_server = false;
    c->busy_until = (c->busy_until > c->now ? c->busy_until : c->now) + (c->rivals ? MS / 4 : 0);
    m->at = arrival(c) + c->busy_until - c->now;
    m->event.kind = ELECTION_READ;
    if (m->is_write) {
        uint64_t base = m->write.kind == ELECTION_WRITE_CREATE ? 0 : m->write.base.resource_version;
        m->event.kind = base == c->version ? ELECTION_WRITTEN : ELECTION_WRITE_CONFLICT;
        if (base == c->version) {
            c->version++;
            *record_of(c, w) = m->write.record;
            for (int i = 0; c->watched && i < c->writers; i++) {
                c->writer[i].hint_at = arrival(c);
                if (c->writer[i].hint_at < c->writer[i].next)
                    c->writer[i].next = c->writer[i].hint_at;
            }
        }
    }
    m->event.record = *record_of(c, w);
    m->event.version = version_of(c->version);
}

static void deliver(struct crowd *c, struct writer *w, struct mail *m)
{
    struct election_event event = m->event;
    m->at = 0;
    step(c, w, &event);
}

static int64_t next_of(const struct writer *w)
{
    int64_t at = election_deadline(&w->e);
    for (int i = 0; i < MAIL_MAX; i++)
        if (w->mail[i].at && w->mail[i].at < at)
            at = w->mail[i].at;
    if (w->turn_at && w->turn_at < at)
        at = w->turn_at;
    return w->hint_at && w->hint_at < at ? w->hint_at : at;
}

static void run_writer(struct crowd *c, struct writer *w)
{
    for (int i = 0; i < MAIL_MAX; i++) {
        struct mail *m = &w->mail[i];
        if (m->at && m->at <= c->now && m->to_server)
            serve(c, w, m);
        else if (m->at && m->at <= c->now)
            deliver(c, w, m);
    }
    if (w->hint_at && w->hint_at <= c->now) {
        struct election_event event = { .kind = ELECTION_WATCHED, .version = version_of(c->version) };
        event.record = *record_of(c, w);
        w->hint_at = 0;
        step(c, w, &event);
    }
    if (w->turn_at && w->turn_at <= c->now) {
        w->turn_at = 0;
        step(c, w, &(struct election_event){ .kind = ELECTION_WRITE_ALLOWED });
    }
    if (election_deadline(&w->e) <= c->now)
        step(c, w, &(struct election_event){ .kind = ELECTION_CLOCK });
    w->next = next_of(w);
}

static void run_until(struct crowd *c, int64_t end)
{
    for (;;) {
        int64_t next = INT64_MAX;
        for (int i = 0; i < c->writers; i++) {
            next = c->writer[i].next < next ? c->writer[i].next : next;
        }
        if (next > end)
            break;
        c->now = next > c->now ? next : c->now;
        for (int i = 0; i < c->writers; i++)
            if (c->writer[i].next <= c->now)
                run_writer(c, &c->writer[i]);
    }
    c->now = end;
}

static struct crowd *gather(int writers, int64_t slowest, bool watched, bool rivals)
{
    struct crowd *c = calloc(1, sizeof *c);
    struct election_settings s = election_settings_default();
    assert_non_null(c);
    c->now = SECOND;
    c->random = 1;
    c->writers = writers;
    c->slowest = slowest;
    c->watched = watched;
    c->rivals = rivals;
    s.shared_object = s.only_marks_release = !rivals;
    s.stamp_unit_us = rivals ? 1 : 1000000;
    election_settings_complete(&s);
    for (int i = 0; i < c->writers; i++) {
        char name[16];
        snprintf(name, sizeof name, "pod-%d", i);
        election_init(&c->writer[i].e, &s, ELECTION_ROLE_CANDIDATE, name, (uint64_t)i + 1, (uint64_t)i * 7919 + 1);
        step(c, &c->writer[i], &(struct election_event){ .kind = ELECTION_BEGIN });
        if (watched)
            step(c, &c->writer[i], &(struct election_event){ .kind = ELECTION_WATCH_UP });
        c->writer[i].next = c->now;
    }
    return c;
}

static void everybody_gets_through(bool watched)
{
    struct crowd *c = gather(WRITERS, 3 * MS, watched, false);
    double all_lead_s = 0;
    unsigned conflicts = 0, fewest = ~0U;
    for (int tenth = 1; tenth <= RUN_S * 10; tenth++) {
        run_until(c, SECOND + tenth * 100 * MS);
        int leading = 0;
        for (int i = 0; i < c->writers; i++)
            leading += c->writer[i].terms > 0;
        if (leading == c->writers && all_lead_s == 0)
            all_lead_s = tenth / 10.0;
    }
    for (int i = 0; i < c->writers; i++) {
        const struct writer *w = &c->writer[i];
        assert_int_equal(w->terms, 1);
        assert_int_equal(w->losses, 0);
        assert_int_equal(w->e.state, ELECTION_LEADER);
        conflicts += w->conflicts;
        fewest = w->renewals < fewest ? w->renewals : fewest;
        /* Stamps follow the clock, however often a write was in vain. */
        assert_true(w->e.observed.record.renew_us <= c->now / 1000 + 2000000);
    }
    print_message("%s a watch: all lead after %.1f s, %u conflicts, at least %u renewals in %d s\n", watched ? "with" : "without",
                  all_lead_s, conflicts, fewest, RUN_S);
    assert_true(all_lead_s > 0 && all_lead_s <= 15);
    assert_true(fewest >= RUN_S * 3 / 10 - 2);
    free(c);
}

static void all_make_progress_with_a_watch(void **)
{
    everybody_gets_through(true);
}

static void all_make_progress_without_a_watch(void **)
{
    everybody_gets_through(false);
}

/* A server under load: a round trip takes longer than the time between two writes of others. */
static void nobody_loses_its_lock_to_neighbours(void **)
{
    struct crowd *c = gather(FEW, 100 * MS, true, false);
    unsigned conflicts = 0;
    run_until(c, RUN_S * SECOND);
    for (int i = 0; i < c->writers; i++) {
        assert_int_equal(c->writer[i].terms, 1);
        assert_int_equal(c->writer[i].losses, 0);
        conflicts += c->writer[i].conflicts;
    }
    print_message("%d writers, up to 100 ms each way: %u conflicts in %d s\n", c->writers, conflicts, RUN_S);
    free(c);
}

/* Somebody who writes as fast as the server takes it, and knows no pause. */
static void a_busy_neighbour_costs_no_term(void **)
{
    struct crowd *c = gather(1, 60 * MS, true, false);
    struct writer *w = &c->writer[0];
    run_until(c, 3 * SECOND);
    while (c->now < 10 * RUN_S * SECOND) {
        c->version++;
        w->hint_at = arrival(c);
        w->next = next_of(w);
        run_until(c, c->now + draw(c, 30 * MS, 90 * MS));
    }
    assert_int_equal(w->terms, 1);
    assert_int_equal(w->losses, 0);
    print_message("a busy neighbour: %u conflicts for %u renewals\n", w->conflicts, w->renewals);
    free(c);
}

static struct writer *leader_of(struct crowd *c)
{
    struct writer *found = NULL;
    for (int i = 0; i < c->writers; i++) {
        if (c->writer[i].e.state == ELECTION_LEADER) {
            assert_null(found);
            found = &c->writer[i];
        }
    }
    assert_non_null(found);
    return found;
}

static unsigned conflicts_of(const struct crowd *c)
{
    unsigned conflicts = 0;
    for (int i = 0; i < c->writers; i++)
        conflicts += c->writer[i].conflicts;
    return conflicts;
}

/* The leader resigns. With `leaves` its process ends, else it campaigns again. Returns the time until another candidate leads. */
static int64_t hand_over(struct crowd *c, bool leaves)
{
    struct writer *leader = leader_of(c);
    int64_t began = c->now;
    step(c, leader, &(struct election_event){ .kind = leaves ? ELECTION_CLOSE : ELECTION_RESIGN });
    step(c, leader, &(struct election_event){ .kind = ELECTION_WORK_STOPPED, .term = leader->e.term.number });
    leader->next = c->now;

    bool is_led = false;
    while (!is_led && c->now < began + SECOND) {
        run_until(c, c->now + MS);
        for (int i = 0; i < c->writers; i++)
            is_led |= c->writer[i].e.state == ELECTION_LEADER;
    }
    int64_t taken = c->now - began;

    run_until(c, began + 5 * SECOND);
    assert_ptr_not_equal(leader_of(c), leader);
    return taken;
}

/* Returns the average number of conflicts in a handover, rounded up. The first ones do not count: standbys learn from them. */
static unsigned conflicts_in_a_handover(int writers, int64_t slowest, int64_t handover_max)
{
    struct crowd *c = gather(writers, slowest, true, true);
    run_until(c, 5 * SECOND);
    for (int i = 0; i < HANDOVERS / 2; i++)
        hand_over(c, true);
    unsigned before = conflicts_of(c);

    for (int i = 0; i < HANDOVERS; i++)
        assert_true(hand_over(c, true) <= handover_max);

    unsigned each = (conflicts_of(c) - before + HANDOVERS - 1) / HANDOVERS;
    print_message("%d wait for one lock: %u writes in vain at a handover\n", writers, each);
    free(c);
    return each;
}

static void a_lock_that_many_wait_for_is_raced_for_by_few(void **)
{
    assert_true(conflicts_in_a_handover(FEW, 3 * MS, 100 * MS) <= 2);
    assert_true(conflicts_in_a_handover(WRITERS, 3 * MS, 200 * MS) <= 4);
}

static void few_race_even_if_the_news_of_the_winner_is_slow(void **)
{
    assert_true(conflicts_in_a_handover(WRITERS, 50 * MS, 500 * MS) <= 10);
}

/* A release, its event and an acquiring write take four ways of at most 3 ms. Only the first handover follows a race that all standbys
 * have lost. */
static void a_small_group_is_fast_again_after_a_lost_race(void **)
{
    for (int writers = 2; writers <= 3; writers++) {
        struct crowd *c = gather(writers, 3 * MS, true, true);
        run_until(c, 5 * SECOND);
        assert_true(conflicts_of(c) > 0);

        assert_true(hand_over(c, false) <= 100 * MS);
        for (int i = 0; i < HANDOVERS; i++)
            assert_true(hand_over(c, false) <= 13 * MS);
        free(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_make_progress_with_a_watch),
        cmocka_unit_test(all_make_progress_without_a_watch),
        cmocka_unit_test(nobody_loses_its_lock_to_neighbours),
        cmocka_unit_test(a_busy_neighbour_costs_no_term),
        cmocka_unit_test(a_lock_that_many_wait_for_is_raced_for_by_few),
        cmocka_unit_test(few_race_even_if_the_news_of_the_winner_is_slow),
        cmocka_unit_test(a_small_group_is_fast_again_after_a_lost_race),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
