/* The life of a workload with the default of --outlive, and so without a key file. The stage (../run/stage.h) checks after each step that
 * one worker runs at most. Each copy is a Pod on a machine of its own, unless a test says otherwise. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../run/stage.h"
#include "service/group.h"
#include "service/metrics.h"

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define KEY_FILE "--outlive 2m --outlive-key-file /unused/here"

enum { S = 1000, SHORT_MS = 42 * S, LONG_MS = 168 * S, OUTAGE_MS = 120 * S };
enum { SETTLE_MS = 20 * S, SOON_MS = 2 * S, OTHER_BOOT = 100 };

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1], *const c = &stage.copies[2], *const d = &stage.copies[3];
static const char *options;
static char logged[16384];

static void on_warning(const char *line)
{
    size_t used = strlen(logged);
    snprintf(logged + used, sizeof logged - used, "%s\n", line);
}

static void start(struct copy *copy)
{
    char words[COMMAND_LINE_MAX];
    uint64_t number = (uint64_t)(copy - a) + 1;
    copy->pod = copy->pod ? copy->pod : number;
    copy->machine = copy->machine ? copy->machine : number;
    snprintf(words, sizeof words, "g --drain-timeout 30s %s", options);
    copy_start(&stage, copy, (char[]){ (char)('a' + (copy - a)), '\0' }, words);
}

static void open_stage(const char *more_options)
{
    options = more_options;
    logged[0] = '\0';
    stage = (struct stage){ .about = options, .on_warning = on_warning };
    stage_open(&stage);
}

/* Returns the milliseconds until the copy works. */
static int await_work(const struct copy *copy)
{
    int ms = 0;
    for (; !fake_keeper_works(&copy->keeper); ms += STAGE_STEP_MS) {
        EXPECT(ms < 2 * LONG_MS);
        stage_run(&stage, STAGE_STEP_MS);
    }
    return ms;
}

/* The same for any copy but a. */
static int await_successor(void)
{
    int ms = 0;
    for (; stage_workers(&stage) == fake_keeper_works(&a->keeper); ms += STAGE_STEP_MS) {
        EXPECT(ms < 2 * LONG_MS);
        stage_run(&stage, STAGE_STEP_MS);
    }
    return ms;
}

/* a leads, and the others have settled. */
static void add_pods(int pods)
{
    start(a);
    await_work(a);
    for (struct copy *copy = b; copy < a + pods; copy++)
        start(copy);
    stage_run(&stage, SETTLE_MS);
}

static void begin(int pods, const char *more_options)
{
    open_stage(more_options);
    if (strstr(options, "key-file"))
        stage_create_lease(&stage, "g");
    add_pods(pods);
}

static void kill_all(void)
{
    for (struct copy *copy = a; copy < a + STAGE_COPIES_MAX; copy++)
        copy_kill(copy);
}

static bool works_on(const struct copy *copy)
{
    return fake_keeper_works(&copy->keeper) && copy->keeper.starts == 1;
}

static void hang(int ms)
{
    stage_hang(&stage, true);
    stage_run(&stage, ms);
    stage_hang(&stage, false);
    stage_run(&stage, SETTLE_MS);
}

static struct record_mark mark(void)
{
    return stage_lease_record(&stage, "g").mark;
}

static void await_renewal(void)
{
    for (int64_t stamp_us = stage_lease_record(&stage, "g").renew_us; stage_lease_record(&stage, "g").renew_us == stamp_us;)
        stage_run(&stage, STAGE_STEP_MS);
}

static struct metrics_row metrics_of(const struct copy *copy)
{
    struct metrics_row row = {};
    group_fill_metrics(copy->elector.elections[0], &row);
    return row;
}

/* ---- outages ---- */

static void an_outage_of_two_minutes_stops_no_worker(void **)
{
    for (int pods = 1; pods <= 5; pods++)
        for (int phase_ms = 0; phase_ms < 2 * S; phase_ms += 650) {
            begin(pods, "");
            stage_run(&stage, phase_ms);
            hang(OUTAGE_MS);
            EXPECT(works_on(a));

            stage.failing_status = 503;
            stage.failing_percent = 100;
            stage_run(&stage, OUTAGE_MS);
            stage.failing_percent = 0;
            stage_run(&stage, SETTLE_MS);
            EXPECT(works_on(a));
            stage_close(&stage);
        }
}

static void a_longer_outage_leaves_the_worker_its_time_to_stop(void **)
{
    for (int pods = 1; pods <= 3; pods += 2) {
        open_stage("");
        a->program.stop_ms = 29 * S;
        add_pods(pods);
        EXPECT_TRACE(a, "START started");
        hang(LONG_MS + 30 * S);
        EXPECT(strstr(a->trace, "STOP") && strstr(a->trace, "stopped") && stage_workers(&stage) == 1);
        stage_close(&stage);
    }
}

static void a_server_that_only_refuses_writes_stops_no_worker(void **)
{
    begin(3, "");
    a->forbidden_writes = b->forbidden_writes = c->forbidden_writes = "g";
    stage_run(&stage, OUTAGE_MS);
    EXPECT(works_on(a));
    stage_close(&stage);
}

static void an_outage_in_the_first_second_of_a_term_stops_no_worker(void **)
{
    for (int pods = 1; pods <= 3; pods++) {
        begin(pods + 1, "");
        copy_terminate(a);
        await_successor();
        stage_run(&stage, S / 2);
        hang(OUTAGE_MS);
        EXPECT(works_on(b) || works_on(c) || works_on(d));
        EXPECT(b->keeper.starts + c->keeper.starts + d->keeper.starts == 1);
        stage_close(&stage);
    }
}

static void an_outage_just_after_a_standby_has_left_or_come_stops_no_worker(void **)
{
    for (int pods = 2; pods <= 3; pods++)
        for (int returns = 0; returns < 2; returns++) {
            begin(pods, "");
            await_renewal();
            copy_terminate(b);
            stage_run(&stage, S / 2);
            if (returns) {
                start(b);
                stage_run(&stage, S / 2);
            }
            hang(OUTAGE_MS);
            EXPECT(works_on(a));
            stage_close(&stage);
        }
}

static void an_outage_stops_no_slot_although_no_pod_is_spare(void **)
{
    for (int pods = 2; pods <= 4; pods++) {
        begin(pods, pods == 2 ? "--slots 2" : "--slots 3");
        stage_run(&stage, SHORT_MS);
        int workers = stage_workers(&stage), starts = a->keeper.starts + b->keeper.starts + c->keeper.starts + d->keeper.starts;
        EXPECT(workers == (pods == 2 ? 2 : 3));

        hang(OUTAGE_MS);
        EXPECT(stage_workers(&stage) == workers && a->keeper.starts + b->keeper.starts + c->keeper.starts + d->keeper.starts == starts);
        stage_close(&stage);
    }
}

static void standbys_of_an_unproven_revision_are_heirs(void **)
{
    begin(3, "--revision one --healthy-after 10m");
    EXPECT(mark().heir[1]);
    hang(OUTAGE_MS);
    EXPECT(works_on(a));
    copy_kill(a);
    int with_heirs_ms = await_successor();
    stage_close(&stage);

    begin(3, "--revision one --healthy-after 10m --outlive 0s");
    copy_kill(a);
    EXPECT(with_heirs_ms <= await_successor() + SOON_MS);
    stage_close(&stage);
}

/* The leader cannot tell the other heir that it has chosen another one. */
static void an_heir_that_ends_in_an_outage_stops_the_worker(void **)
{
    begin(3, "");
    stage_hang(&stage, true);
    stage_run(&stage, 20 * S);
    copy_kill(b);
    stage_run(&stage, SHORT_MS);
    EXPECT(stage_workers(&stage) == 0);
    stage_close(&stage);
}

/* ---- failover ---- */

static void a_lost_node_costs_the_short_lease(void **)
{
    for (int pods = 2; pods <= 4; pods++) {
        begin(pods, "");
        copy_kill(a);
        EXPECT(await_successor() <= SHORT_MS + SOON_MS);
        EXPECT(!strstr(logged, "waiting for the long lease"));
        stage_close(&stage);
    }
}

/* The standbys may see the term first, or miss an answer. The leader must not take itself for alone. */
static void a_node_that_is_lost_early_in_a_term_costs_the_short_lease(void **)
{
    for (int after_ms = 0; after_ms <= 3 * S; after_ms += 250) {
        begin(3, "");
        copy_terminate(a);
        await_successor();
        struct copy *leader = works_on(b) ? b : c, *standby = leader == b ? c : b;
        stage_run(&stage, after_ms);
        copy_kill(leader);
        EXPECT(await_work(standby) <= SHORT_MS + SOON_MS);
        stage_close(&stage);
    }
}

static void a_node_that_is_lost_during_a_long_handover_costs_the_short_lease(void **)
{
    open_stage("");
    a->program.stop_ms = 29 * S;
    add_pods(3);
    stage_request_handover(&stage, "g", "");
    stage_run(&stage, 15 * S);
    copy_kill(a);
    EXPECT(await_successor() <= SHORT_MS + SOON_MS);
    stage_close(&stage);
}

static void the_standby_with_the_highest_priority_takes_over(void **)
{
    open_stage("--priority 2 --place east");
    add_pods(1);
    options = "--priority 1 --place west";
    start(b);
    start(c);
    options = "--priority 2 --place east";
    start(d);
    stage_run(&stage, SETTLE_MS);
    copy_kill(a);
    await_successor();
    EXPECT(works_on(d));
    stage_close(&stage);
}

static void heirs_give_up_a_leader_that_alone_is_cut_off(void **)
{
    static const char *const variants[] = { "", "--outlive 1h", KEY_FILE };
    for (size_t i = 0; i < sizeof variants / sizeof *variants; i++) {
        begin(3, variants[i]);
        a->is_cut_from_server = true;
        EXPECT(await_successor() <= 60 * S);
        stage_close(&stage);
    }
}

static void a_leader_may_come_back_later_than_its_heirs(void **)
{
    begin(3, "");
    a->is_cut_from_server = b->is_cut_from_server = c->is_cut_from_server = true;
    stage_run(&stage, 60 * S);
    b->is_cut_from_server = c->is_cut_from_server = false;
    stage_run(&stage, 8 * S);
    a->is_cut_from_server = false;
    stage_run(&stage, SHORT_MS);
    EXPECT(works_on(a));
    stage_close(&stage);
}

/* ---- blocked UDP ---- */

static void blocked_udp_costs_the_outage_but_not_the_failover(void **)
{
    for (int only_answers = 0; only_answers < 2; only_answers++) {
        open_stage("");
        b->is_deaf_to_peers = c->is_deaf_to_peers = true;
        a->is_deaf_to_peers = !only_answers;
        add_pods(3);
        stage_run(&stage, SETTLE_MS);
        EXPECT(!mark().heir[0] &&
               strstr(logged, "an outage of the API server stops the work; allow UDP between the candidates on port 4041"));
        EXPECT(!metrics_of(a).reports_heirs);

        copy_kill(a);
        EXPECT(await_successor() <= SHORT_MS + SOON_MS);
        stage_close(&stage);
    }
}

/* It may see the record before the leader answers it again. */
static void a_standby_that_was_cut_off_does_not_object(void **)
{
    begin(2, "");
    b->is_cut_from_server = b->is_cut_from_peers = true;
    stage_run(&stage, SETTLE_MS);
    b->is_cut_from_server = false;
    while (!outlive_is_own_heir(&election_record(&b->elector.elections[0]->election)->mark))
        stage_run(&stage, STAGE_STEP_MS);
    stage_run(&stage, 4 * S);
    copy_kill(b);
    hang(OUTAGE_MS);
    EXPECT(works_on(a));
    stage_close(&stage);
}

/* Its objection would come later. */
static void a_standby_that_gets_no_answers_keeps_the_leader_from_being_its_own_heir(void **)
{
    begin(1, "");
    b->is_deaf_to_peers = true;
    start(b);
    stage_run(&stage, 3 * S);
    EXPECT(!mark().heir[0]);
    stage_close(&stage);
}

/* As in a rollout that adds or removes it. */
static void a_standby_with_a_key_file_objects_too(void **)
{
    begin(1, "");
    options = KEY_FILE;
    start(b);
    stage_run(&stage, SETTLE_MS);
    copy_kill(a);
    EXPECT(await_work(b) <= SHORT_MS + SOON_MS);
    stage_close(&stage);
}

/* ---- installations and reboots ---- */

static void a_first_worker_starts_at_once(void **)
{
    for (int has_empty_lease = 0; has_empty_lease < 2; has_empty_lease++) {
        open_stage("");
        if (has_empty_lease)
            stage_create_lease(&stage, "g");
        start(a);
        EXPECT(await_work(a) <= S);
        stage_close(&stage);
    }
}

static void a_worker_starts_at_once_after_all_pods_have_released(void **)
{
    for (int pods = 1; pods <= 3; pods += 2) {
        begin(pods, "");
        for (struct copy *copy = a; copy < a + pods; copy++)
            copy_terminate(copy);
        stage_run(&stage, 5 * S);
        start(d);
        EXPECT(await_work(d) <= S);
        stage_close(&stage);
    }
}

static void a_healthy_workload_on_one_machine_is_quiet(void **)
{
    for (int pods = 1; pods <= 4; pods++) {
        open_stage("");
        a->machine = b->machine = c->machine = d->machine = 1;
        add_pods(pods);
        stage_run(&stage, 5 * LONG_MS);
        assert_string_equal(logged, "");
        EXPECT(!metrics_of(a).reports_heirs && metrics_of(a).outlive_ns >= OUTAGE_MS * NS_PER_MS);
        stage_close(&stage);
    }
}

static void a_reboot_costs_the_short_lease(void **)
{
    for (int pods = 1; pods <= 3; pods += 2) {
        begin(pods, "");
        kill_all();
        for (struct copy *copy = a; copy < a + pods; copy++) {
            copy->machine = OTHER_BOOT;
            start(copy);
        }
        stage_run(&stage, SHORT_MS - S);
        EXPECT(stage_workers(&stage) == 0);
        stage_run(&stage, S + SOON_MS);
        EXPECT(stage_workers(&stage) == 1);
        stage_close(&stage);
    }
}

/* The leader works on behind a partition. A second process in its Pod is no evidence, and neither is another Pod on another machine. */
static void only_the_same_pod_under_another_boot_id_is_evidence(void **)
{
    for (int is_same_pod = 0; is_same_pod < 2; is_same_pod++) {
        begin(1, "");
        a->is_cut_from_server = a->is_cut_from_peers = true;
        b->pod = b->machine = is_same_pod ? a->pod : OTHER_BOOT;
        start(b);
        EXPECT(await_work(b) >= LONG_MS - 2 * SOON_MS);
        stage_close(&stage);
    }
}

static void a_new_pod_takes_the_age_of_the_record_off_the_long_lease(void **)
{
    for (int age_ms = 0; age_ms <= 2 * LONG_MS; age_ms += 60 * S) {
        begin(3, "");
        kill_all();
        stage_run(&stage, age_ms);
        start(d);
        int wanted_ms = (int)time_max(LONG_MS - age_ms, SHORT_MS), ms = await_work(d);
        EXPECT(ms >= time_max(wanted_ms - SOON_MS, SHORT_MS) && ms <= wanted_ms + 2 * SOON_MS);
        stage_close(&stage);
    }
}

static void the_age_does_not_count_with_a_key_file(void **)
{
    begin(3, KEY_FILE);
    kill_all();
    stage_run(&stage, 2 * LONG_MS);
    start(d);
    EXPECT(await_work(d) >= LONG_MS);
    stage_close(&stage);
}

/* The leader works on behind a partition. */
static void wrong_clocks_of_the_pods_do_not_age_the_record(void **)
{
    open_stage("");
    a->wall_offset_ns = -3600 * NS_PER_S;
    b->wall_offset_ns = 3600 * NS_PER_S;
    add_pods(1);
    a->is_cut_from_server = a->is_cut_from_peers = true;
    start(b);
    EXPECT(await_work(b) >= LONG_MS - 2 * SOON_MS);
    stage_close(&stage);
}

static void a_new_pod_says_at_once_why_it_waits(void **)
{
    for (int age_ms = 0; age_ms <= 30 * S; age_ms += 30 * S) {
        begin(3, "");
        kill_all();
        stage_run(&stage, age_ms);
        start(d);
        stage_run(&stage, age_ms ? S : 7 * S);
        EXPECT(strstr(logged, "waiting for the long lease until") && strstr(logged, "let the lease expire"));
        EXPECT(!strstr(logged, "holder-is-dead"));
        EXPECT(!metrics_of(d).long_wait_end_s); /* no alert while living heirs could take over */
        stage_run(&stage, 50 * S);
        EXPECT(metrics_of(d).long_wait_end_s && !metrics_of(d).long_wait_command[0]);
        stage_close(&stage);
    }
}

static void the_wait_after_a_deletion_is_reported(void **)
{
    begin(1, "");
    copy_kill(a);
    start(b);
    stage_run(&stage, S);
    stage_delete_lease(&stage, "g");
    stage_run(&stage, 10 * S);
    EXPECT(stage_workers(&stage) == 0 && strstr(logged, "waiting for the long lease until"));
    stage_close(&stage);
}

static void a_standby_without_outlive_advises_no_release_either(void **)
{
    begin(1, "");
    options = "--outlive 0s";
    start(b);
    stage_run(&stage, SETTLE_MS);
    copy_kill(a);
    stage_run(&stage, 7 * S);
    EXPECT(strstr(logged, "let the lease expire") && !strstr(logged, "holder-is-dead"));
    stage_close(&stage);
}

/* ---- the settings ---- */

static struct election_settings settings_with(const char *more_options)
{
    open_stage(more_options);
    start(a);
    struct election_settings s = a->line.config.election;
    stage_close(&stage);
    return s;
}

static void other_options_switch_the_default_off(void **)
{
    static const char *const variants[] = {
        "--outlive 0s",      "--lease-duration 42s", "--lock configmap",        "--peer-lease 15s",
        "--on-outage pause", "--once-every 1h",      "--once-every 1h --rerun", "--outlive-key-file /unused"
    };
    assert_int_equal(settings_with("").outlive_ns, LONG_MS * NS_PER_MS);
    assert_int_not_equal(settings_with("--renew-deadline 5m").outlive_ns, 0);
    for (size_t i = 0; i < sizeof variants / sizeof *variants; i++)
        assert_int_equal(settings_with(variants[i]).outlive_ns, 0);
}

static void outlive_does_not_shorten_the_time_to_stop(void **)
{
    int64_t lease_ns = settings_with("--stop-timeout 4m --outlive 0s").lease_duration_ns;
    assert_int_equal(settings_with("--stop-timeout 4m").lease_duration_ns, lease_ns);
    assert_int_equal(settings_with("--stop-timeout 4m --outlive 2m").lease_duration_ns, lease_ns);
    assert_int_equal(settings_with("--outlive 20s").lease_duration_ns, SHORT_MS * NS_PER_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_outage_of_two_minutes_stops_no_worker),
        cmocka_unit_test(a_longer_outage_leaves_the_worker_its_time_to_stop),
        cmocka_unit_test(a_server_that_only_refuses_writes_stops_no_worker),
        cmocka_unit_test(an_outage_in_the_first_second_of_a_term_stops_no_worker),
        cmocka_unit_test(an_outage_just_after_a_standby_has_left_or_come_stops_no_worker),
        cmocka_unit_test(an_outage_stops_no_slot_although_no_pod_is_spare),
        cmocka_unit_test(standbys_of_an_unproven_revision_are_heirs),
        cmocka_unit_test(an_heir_that_ends_in_an_outage_stops_the_worker),
        cmocka_unit_test(a_lost_node_costs_the_short_lease),
        cmocka_unit_test(a_node_that_is_lost_early_in_a_term_costs_the_short_lease),
        cmocka_unit_test(a_node_that_is_lost_during_a_long_handover_costs_the_short_lease),
        cmocka_unit_test(the_standby_with_the_highest_priority_takes_over),
        cmocka_unit_test(heirs_give_up_a_leader_that_alone_is_cut_off),
        cmocka_unit_test(a_leader_may_come_back_later_than_its_heirs),
        cmocka_unit_test(blocked_udp_costs_the_outage_but_not_the_failover),
        cmocka_unit_test(a_standby_that_was_cut_off_does_not_object),
        cmocka_unit_test(a_standby_that_gets_no_answers_keeps_the_leader_from_being_its_own_heir),
        cmocka_unit_test(a_standby_with_a_key_file_objects_too),
        cmocka_unit_test(a_first_worker_starts_at_once),
        cmocka_unit_test(a_worker_starts_at_once_after_all_pods_have_released),
        cmocka_unit_test(a_healthy_workload_on_one_machine_is_quiet),
        cmocka_unit_test(a_reboot_costs_the_short_lease),
        cmocka_unit_test(only_the_same_pod_under_another_boot_id_is_evidence),
        cmocka_unit_test(a_new_pod_takes_the_age_of_the_record_off_the_long_lease),
        cmocka_unit_test(the_age_does_not_count_with_a_key_file),
        cmocka_unit_test(wrong_clocks_of_the_pods_do_not_age_the_record),
        cmocka_unit_test(a_new_pod_says_at_once_why_it_waits),
        cmocka_unit_test(the_wait_after_a_deletion_is_reported),
        cmocka_unit_test(a_standby_without_outlive_advises_no_release_either),
        cmocka_unit_test(other_options_switch_the_default_off),
        cmocka_unit_test(outlive_does_not_shorten_the_time_to_stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
