/* `leasehold run` beside an elector that waits for its own lease duration, whatever the record says, in virtual time (stage.h). After each
 * step, no copy may work while that elector leads. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "stage.h"

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define AWAIT(condition, limit_ms)                                                                                                         \
    do {                                                                                                                                   \
        for (int ms_ = 0; ms_ < (limit_ms) && !(condition); ms_ += STAGE_STEP_MS)                                                          \
            pass(STAGE_STEP_MS);                                                                                                           \
        EXPECT(condition);                                                                                                                 \
    } while (0)

enum { S = 1000, RETRY_MS = 2 * S, SETTLE_MS = 20 * S, SAVE_MS = 20 * S, HOOK_MS = 10 * S, LONG_MS = 200 * S };
enum { USUAL_LEASE_S = 15, GROWN_LEASE_S = 37 };

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1];
static char logged[8192];
static bool in_pods; /* the copies have the default of --outlive */

static struct {
    int lease_s;
    bool runs, leads;
    struct record seen;
    int64_t seen_ms;
} other;

/* ---- the other elector ---- */

static void write_record(const char *holder, int lease_s)
{
    char stamp[32], patch[256];
    struct world *w = host_enter(stage.server);
    time_t now_s = (time_t)(w->wall_ns / NS_PER_S);
    host_leave(w);
    strftime(stamp, sizeof stamp, "%Y-%m-%dT%H:%M:%S.000001Z", gmtime_r(&now_s, &(struct tm){}));

    struct record known = stage_lease_record(&stage, "g");
    snprintf(patch, sizeof patch,
             "{\"spec\":{\"holderIdentity\":\"%s\",\"leaseDurationSeconds\":%d,\"renewTime\":\"%s\",\"leaseTransitions\":%d}}", holder,
             lease_s, stamp, known.transitions + (strcmp(known.holder, holder) != 0));
    stage_patch_lease(&stage, "g", patch);
}

static void step_other(void)
{
    struct record record = stage_lease_record(&stage, "g");
    if (!record_equal(&record, &other.seen)) {
        other.seen = record;
        other.seen_ms = stage.now_ms;
    }
    if (stage.now_ms - other.seen_ms < (other.leads ? RETRY_MS : other.lease_s * S))
        return;
    other.leads = true;
    write_record("other", other.lease_s);
}

static void pass(int ms)
{
    for (; ms > 0; ms -= STAGE_STEP_MS) {
        stage_run(&stage, STAGE_STEP_MS);
        if (other.runs)
            step_other();
        EXPECT(!other.leads || stage_workers(&stage) == 0);
    }
}

/* ---- the story ---- */

static void keep_line(const char *line)
{
    size_t used = strlen(logged);
    snprintf(logged + used, sizeof logged - used, "%s\n", line);
}

static int open_stage(void **)
{
    logged[0] = '\0';
    in_pods = false;
    other = (typeof(other)){ .lease_s = USUAL_LEASE_S };
    stage = (struct stage){ .on_warning = keep_line };
    stage_open(&stage);
    return 0;
}

static int close_stage(void **)
{
    stage_close(&stage);
    return unsetenv(PRE_STOP_VARIABLE);
}

static bool works(const struct copy *copy)
{
    return copy->runs && fake_keeper_serves(&copy->keeper);
}

static void start(struct copy *copy, const char *words)
{
    copy->machine = (uint64_t)(copy - a) + 1;
    copy->pod = in_pods ? copy->machine : 0;
    copy->program.stop_ms = SAVE_MS;
    copy_start(&stage, copy, copy == a ? "a" : "b", words);
}

static void let_other_lead(void)
{
    stage_create_lease(&stage, "g");
    write_record("other", other.lease_s);
    other.runs = other.leads = true;
}

/* `a` sees the other elector lead. That one ends, `a` takes over, and another Pod of that elector stands by. */
static void replace_other(const char *words)
{
    let_other_lead();
    start(a, words);
    pass(SETTLE_MS);
    other.runs = other.leads = false;
    AWAIT(works(a), LONG_MS);
    other.runs = true;
    pass(SETTLE_MS);
}

static void cut_off_copies(void)
{
    a->is_cut_from_server = b->is_cut_from_server = true;
}

/* Returns for how long `a` saves after the stop signal. */
static int64_t time_to_stop_ms(void)
{
    cut_off_copies();
    AWAIT(a->keeper.signals > 0, LONG_MS);
    int64_t signalled_ms = stage.now_ms;
    AWAIT(!fake_keeper_works(&a->keeper), LONG_MS);
    return stage.now_ms - signalled_ms;
}

static bool has_heirs(void)
{
    return stage_lease_record(&stage, "g").mark.heir[0] != 0;
}

/* ---- tests ---- */

static void the_work_ends_before_the_other_elector_leads(void **state)
{
    replace_other(*state);
    assert_in_range(time_to_stop_ms(), 3 * S, 4 * S);
    AWAIT(other.leads, 2 * S);
}

static void slot_0_ends_before_the_other_elector_leads(void **)
{
    in_pods = true;
    replace_other("g --slots 1");
    cut_off_copies();
    AWAIT(other.leads, USUAL_LEASE_S * S + S);
}

static void the_log_says_so_once(void **)
{
    replace_other("g");
    assert_string_equal(logged, "g: another elector (other) has a lease of 15s, and may not wait for a longer one: in an outage, our work "
                                "now ends within 15s; a restart lifts this once that elector is gone\n");
}

static void the_log_names_the_remedy_for_a_still_shorter_lease(void **)
{
    other.lease_s = 10;
    replace_other("g");
    EXPECT(strstr(logged, "has a lease of 10s") && strstr(logged, "set peer-lease"));
}

static void a_single_pod_is_not_its_own_heir(void **)
{
    in_pods = true;
    replace_other("g");
    EXPECT(!has_heirs() && strstr(logged, "and has no heirs") && !strstr(logged, "UDP"));
    cut_off_copies();
    AWAIT(other.leads, USUAL_LEASE_S * S + S);
}

static void a_standby_does_not_become_an_heir(void **)
{
    in_pods = true;
    replace_other("g");
    start(b, "g");
    pass(SETTLE_MS);
    EXPECT(!has_heirs());
    cut_off_copies();
    AWAIT(other.leads, USUAL_LEASE_S * S + S);
}

/* Its lease is long enough for the time to stop, but not for heirs. */
static void beside_a_lease_of_a_minute_only_the_heirs_go(void **)
{
    in_pods = true;
    other.lease_s = 60;
    replace_other("g");
    EXPECT(!has_heirs());
    assert_in_range(time_to_stop_ms(), SAVE_MS - S, SAVE_MS + S);
    AWAIT(other.leads, LONG_MS);
}

static void a_leader_that_the_other_elector_has_replaced_remembers_it(void **)
{
    in_pods = true;
    start(a, "g");
    pass(SETTLE_MS);
    EXPECT(has_heirs());
    write_record("other", USUAL_LEASE_S);
    AWAIT(!works(a), S);
    AWAIT(works(a), LONG_MS);

    other.runs = true;
    pass(SETTLE_MS);
    cut_off_copies();
    AWAIT(other.leads, USUAL_LEASE_S * S + S);
}

static void its_record_and_its_waits_stay(void **)
{
    let_other_lead();
    start(a, "g");
    pass(SETTLE_MS);
    other.runs = other.leads = false;
    pass(GROWN_LEASE_S * S - RETRY_MS - S);
    EXPECT(!works(a));
    AWAIT(works(a), 2 * RETRY_MS + S);
    assert_int_equal(stage_lease_record(&stage, "g").duration_ms, GROWN_LEASE_S * S);
}

/* b has started later, and has not seen the other elector. */
static void it_still_waits_for_a_leader_with_heirs(void **)
{
    in_pods = true;
    replace_other("g");
    other.runs = false;
    start(b, "g");
    leasehold_group_resign(a->elector.leading, LONG_MS * NS_PER_MS / 4);
    AWAIT(works(b), SETTLE_MS + SAVE_MS);
    pass(LONG_MS / 2);
    EXPECT(has_heirs());

    stage_hang(&stage, true);
    pass(LONG_MS / 2);
    stage_hang(&stage, false);
    pass(SETTLE_MS);
    EXPECT(works(b) && b->keeper.signals == 0);
}

static void a_restart_lifts_the_limit(void **)
{
    in_pods = true;
    replace_other("g");
    other.runs = false;
    copy_terminate(a);
    AWAIT(!a->runs, LONG_MS);

    start(a, "g");
    pass(SETTLE_MS);
    EXPECT(works(a) && has_heirs());
    assert_in_range(time_to_stop_ms(), SAVE_MS - S, SAVE_MS + S);
}

static void an_operator_who_replaces_the_holder_is_no_elector(void **)
{
    start(a, "g");
    pass(SETTLE_MS);
    stage_patch_lease(&stage, "g", "{\"spec\":{\"holderIdentity\":\"nobody\",\"leaseDurationSeconds\":5}}");
    AWAIT(!works(a), S);
    AWAIT(works(a), LONG_MS);
    pass(SETTLE_MS);
    assert_in_range(time_to_stop_ms(), SAVE_MS - S, SAVE_MS + S);
}

static void the_release_of_fabric8_is_no_short_lease(void **)
{
    other.lease_s = 60;
    let_other_lead();
    start(a, "g");
    pass(SETTLE_MS + S);
    other.runs = other.leads = false;
    write_record("other", 1);
    AWAIT(works(a), 2 * RETRY_MS);
    assert_in_range(time_to_stop_ms(), SAVE_MS - S, SAVE_MS + S);
}

static void a_planned_stop_keeps_the_times_of_hook_and_worker(void **state)
{
    assert_int_equal(setenv(PRE_STOP_VARIABLE, "{\"exec\":{\"command\":[\"h\"]}}", 1), 0);
    a->program.hook_ms = HOOK_MS;
    replace_other(*state);
    leasehold_group_resign(a->elector.leading, LEASEHOLD_FOREVER);
    pass(HOOK_MS - S);
    EXPECT(a->keeper.hooks == 1 && a->keeper.signals == 0);
    pass(SAVE_MS);
    EXPECT(fake_keeper_works(&a->keeper));
}

static void in_an_outage_hook_and_worker_share_the_time(void **)
{
    assert_int_equal(setenv(PRE_STOP_VARIABLE, "{\"exec\":{\"command\":[\"h\"]}}", 1), 0);
    a->program.hook_ms = HOOK_MS;
    replace_other("g");
    assert_in_range(time_to_stop_ms(), 3 * S / 2, 5 * S / 2);
    EXPECT(a->keeper.hooks == 1);
}

#define CASE(name, text) cmocka_unit_test_prestate_setup_teardown(name, open_stage, close_stage, (char[]){ text })
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_stage, close_stage)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(the_work_ends_before_the_other_elector_leads, "g"),
        CASE(the_work_ends_before_the_other_elector_leads, "g --stop-timeout 30s"),
        CASE(the_work_ends_before_the_other_elector_leads, "g --outlive 10m"),
        CASE(the_work_ends_before_the_other_elector_leads, "g --lease-duration 15s --outlive 10m"),
        CASE(the_work_ends_before_the_other_elector_leads, "g --warm"),
        TEST(the_log_says_so_once),
        TEST(the_log_names_the_remedy_for_a_still_shorter_lease),
        TEST(a_single_pod_is_not_its_own_heir),
        TEST(a_standby_does_not_become_an_heir),
        TEST(beside_a_lease_of_a_minute_only_the_heirs_go),
        TEST(a_leader_that_the_other_elector_has_replaced_remembers_it),
        TEST(its_record_and_its_waits_stay),
        TEST(it_still_waits_for_a_leader_with_heirs),
        TEST(a_restart_lifts_the_limit),
        TEST(an_operator_who_replaces_the_holder_is_no_elector),
        TEST(the_release_of_fabric8_is_no_short_lease),
        CASE(a_planned_stop_keeps_the_times_of_hook_and_worker, "g"),
        CASE(a_planned_stop_keeps_the_times_of_hook_and_worker, "g --warm"),
        TEST(in_an_outage_hook_and_worker_share_the_time),
        TEST(slot_0_ends_before_the_other_elector_leads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
