/* What the facts that `leasehold doctor` gathers mean: each finding from the facts that should give it, and none from healthy ones. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cli/doctor/doctor.h"

#define SECOND_NS INT64_C(1000000000)
#define SECOND_US INT64_C(1000000)
#define DAY_US (24 * 3600 * SECOND_US)
#define NOW_US INT64_C(1764000000000000) /* 2025-11-24T16:00:00Z */

/* The one finding that has these words, with this grade; its advice has those, "" for none. */
static void found(const struct doctor_report *r, enum doctor_grade grade, const char *words, const char *advice)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct doctor_finding *f = &r->list[i];
        if (!strstr(f->finding, words))
            continue;
        if (f->grade != grade)
            fail_msg("%s: %s", doctor_grade_name(f->grade), f->finding);
        if (advice[0] == '\0' ? f->advice[0] != '\0' : !strstr(f->advice, advice))
            fail_msg("advice \"%s\" for \"%s\"", f->advice, f->finding);
        return;
    }
    fail_msg("nothing says \"%s\" among %zu findings, the first: %s", words, r->count, r->count > 0 ? r->list[0].finding : "");
}

static struct doctor_settings good_settings(void)
{
    return (struct doctor_settings){ .lock = "lease",
                                     .environment = "",
                                     .advice = "other durations",
                                     .election = { .lease_duration_ns = 15 * SECOND_NS,
                                                   .judged_lease_ns = 15 * SECOND_NS,
                                                   .renew_deadline_ns = 10 * SECOND_NS,
                                                   .renew_interval_ns = 4 * SECOND_NS } };
}

static void settings(void **)
{
    struct doctor_report r = { .count = 0 };
    struct doctor_settings s = good_settings();
    doctor_judge_settings(&s, &r);
    found(&r, DOCTOR_OK, "lease-duration 15s, renew-deadline 10s, renew-interval 4s, so an answer may take 4.5s", "");
    s.file = "/etc/l";
    s.environment = "LEASEHOLD_LOCK";
    s.message = "this does not fit that";
    doctor_judge_settings(&s, &r);
    found(&r, DOCTOR_FAIL, "this does not fit that; from /etc/l and the environment's LEASEHOLD_LOCK", "change them together");
    assert_true(doctor_failed(&r));
}

/* Judges a candidate that has these two settings. */
static void judge_effects(const char *name, const char *value, const char *other, const char *others, struct doctor_report *ret)
{
    leasehold_options *o = leasehold_options_new();
    struct doctor_settings s = good_settings();
    char sentence[MESSAGE_MAX];
    assert_int_equal(leasehold_options_set(o, name, value), 0);
    assert_int_equal(leasehold_options_set(o, other, others), 0);
    assert_int_equal(options_election(o, &s.election, sentence), 0);
    ret->count = 0;
    doctor_judge_effects(o, &s, ret);
    leasehold_options_unref(o);
}

static void settings_without_effect(void **)
{
    struct doctor_report r;
    judge_effects("priority", "a=1,b=2", "place", "a", &r);
    assert_int_equal(r.count, 0);
    judge_effects("retry-on-error-interval", "15s", "lease-duration", "15s", &r);
    assert_int_equal(r.count, 0);
    judge_effects("priority", "a=1,b=2", "place", NULL, &r);
    found(&r, DOCTOR_WARN, "its priority is 0", "set place");
    judge_effects("retry-on-error-interval", "16s", "lease-duration", "15s", &r);
    found(&r, DOCTOR_WARN, "pauses for 16s", "less than lease-duration");
}

static void trial_write(void **)
{
    struct doctor_report r = { .count = 0 };
    struct doctor_write w = { .kind = "Lease", .name = "g", .message = "exceeded quota: q" };
    w.status = 403;
    doctor_judge_write(&w, &r);
    assert_int_equal(r.count, 0);
    w.status = 201;
    doctor_judge_write(&w, &r);
    found(&r, DOCTOR_OK, "accepts a trial write of Lease g", "");
    w.status = 400;
    doctor_judge_write(&w, &r);
    found(&r, DOCTOR_WARN, "rejects a trial write of Lease g: exceeded quota: q", "dry run");
    r.count = 0;
    w.status = 404;
    doctor_judge_write(&w, &r);
    found(&r, DOCTOR_WARN, "rejects a trial write of Lease g", "name of the namespace");
    r.count = 0;
    w.status = 403;
    w.by_admission = true;
    doctor_judge_write(&w, &r);
    found(&r, DOCTOR_FAIL, "rejects a trial write of Lease g: exceeded quota: q", "quota or policy");
}

static void server(void **)
{
    const struct doctor_server good = { .source = "c",
                                        .url = "https://h:6443",
                                        .tls = true,
                                        .has_credentials = true,
                                        .status = 200,
                                        .message = "",
                                        .version = "v1.36.3",
                                        .certificate_us = NOW_US + 100 * DAY_US,
                                        .now_us = NOW_US };
    struct doctor_report r = { .count = 0 };
    struct doctor_server s = good;
    assert_true(doctor_judge_server(&s, &r));
    found(&r, DOCTOR_OK, "answers as v1.36.3", "");
    found(&r, DOCTOR_OK, "good until 2026-03-04", "");
    assert_false(doctor_failed(&r));
    s.certificate_us = NOW_US + 3 * DAY_US;
    assert_true(doctor_judge_server(&s, &r));
    found(&r, DOCTOR_WARN, "expires on 2025-11-27, which is soon", "renew it before that");
    s.insecure = true;
    assert_true(doctor_judge_server(&s, &r));
    found(&r, DOCTOR_WARN, "any certificate is accepted", "certificate-authority");
    s = good;
    s.tls = false;
    s.url = "http://h:80";
    assert_true(doctor_judge_server(&s, &r));
    found(&r, DOCTOR_WARN, "http://h:80 is not encrypted", "https");
    assert_false(doctor_failed(&r));

    static const struct {
        int status;
        const char *words;
    } bad[] = { { 0, "cannot connect" }, { 401, "does not accept" }, { 404, "unlike an API server" }, { 502, "unavailable" } };
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        r.count = 0;
        s = good;
        s.status = bad[i].status;
        s.message = "cannot connect";
        assert_false(doctor_judge_server(&s, &r));
        found(&r, DOCTOR_FAIL, bad[i].words, " ");
    }
    static const struct {
        enum transport_stage stage;
        const char *what, *advice;
    } stages[] = { { TRANSPORT_STAGE_NAME, "name", "resolv.conf" },
                   { TRANSPORT_STAGE_CREDENTIAL, "credentials", "by hand" },
                   { TRANSPORT_STAGE_CONNECT, "connection", "firewall" },
                   { TRANSPORT_STAGE_CERTIFICATE, "certificate", "renew an expired" },
                   { TRANSPORT_STAGE_TLS, "tls", "port" },
                   { TRANSPORT_STAGE_CLIENT_CERTIFICATE, "credentials", "new kubeconfig" },
                   { TRANSPORT_STAGE_OTHER, "server", "proxies" } };
    for (size_t i = 0; i < sizeof stages / sizeof stages[0]; i++) {
        r.count = 0;
        s = good;
        s.status = 0;
        s.stage = stages[i].stage;
        s.message = "it failed";
        assert_false(doctor_judge_server(&s, &r));
        assert_string_equal(r.list[r.count - 1].what, stages[i].what);
        found(&r, DOCTOR_FAIL, "it failed", stages[i].advice);
    }
    r.count = 0;
    s.config_message = "there is no kubeconfig";
    assert_false(doctor_judge_server(&s, &r));
    found(&r, DOCTOR_FAIL, "there is no kubeconfig", "");
}

static void self_and_namespace(void **)
{
    struct doctor_report r = { .count = 0 };
    doctor_judge_self(&(struct doctor_self){ .status = 201, .message = "", .name = "system:serviceaccount:d:a" }, &r);
    found(&r, DOCTOR_OK, "accepts the credentials as user system:serviceaccount:d:a", "");
    doctor_judge_self(&(struct doctor_self){ .status = 201, .message = "", .name = "system:anonymous" }, &r);
    found(&r, DOCTOR_WARN, "system:anonymous", "credentials");
    doctor_judge_self(&(struct doctor_self){ .status = 404, .message = "", .name = "" }, &r);
    found(&r, DOCTOR_WARN, "cannot tell which user", "");
    doctor_judge_namespace(&(struct doctor_namespace){ .name = "n", .status = 200, .message = "" }, &r);
    found(&r, DOCTOR_OK, "n exists", "");
    doctor_judge_namespace(&(struct doctor_namespace){ .name = "o", .status = 403, .message = "" }, &r);
    found(&r, DOCTOR_OK, "o; checking that it exists is not allowed", "");
    assert_false(doctor_failed(&r));
    doctor_judge_namespace(&(struct doctor_namespace){ .name = "p", .status = 404, .message = "" }, &r);
    found(&r, DOCTOR_FAIL, "p does not exist", "correct the name");
    doctor_judge_namespace(&(struct doctor_namespace){ .name = "q", .status = 200, .message = "", .terminating = true }, &r);
    found(&r, DOCTOR_FAIL, "q is being deleted", "wait");
}

static struct doctor_rights two_rights(enum doctor_answer update, enum doctor_answer create)
{
    return (struct doctor_rights){ .namespace_ = "n",
                                   .count = 2,
                                   .list = { { .verb = "update",
                                               .api_group = "coordination.k8s.io",
                                               .resource = "leases",
                                               .name = "g",
                                               .use = "nobody can renew",
                                               .file = "deploy/rbac.yaml",
                                               .must = true,
                                               .answer = update,
                                               .message = "" },
                                             { .verb = "create",
                                               .api_group = "coordination.k8s.io",
                                               .resource = "leases",
                                               .name = "",
                                               .use = "nobody can create",
                                               .file = "deploy/rbac.yaml",
                                               .must = true,
                                               .is_create = true,
                                               .answer = create,
                                               .message = "" } } };
}

static void rights(void **)
{
    struct doctor_report r = { .count = 0 };
    struct doctor_rights all = two_rights(DOCTOR_ALLOWED, DOCTOR_ALLOWED);
    doctor_judge_rights(&all, &r);
    found(&r, DOCTOR_OK, "allowed in namespace n: update leases/g, create leases", "");
    all = two_rights(DOCTOR_DENIED, DOCTOR_ALLOWED);
    doctor_judge_rights(&all, &r);
    found(&r, DOCTOR_FAIL, "to update leases/g in namespace n is not allowed: nobody can renew",
          "resourceNames: [\"g\"], verbs: [\"update\"]");
    r.count = 0;
    all = two_rights(DOCTOR_ALLOWED, DOCTOR_DENIED);
    doctor_judge_rights(&all, &r);
    found(&r, DOCTOR_FAIL, "to create leases", "deploy/rbac.yaml");
    r.count = 0;
    all.lock_may_exist = true; /* of no use now, but later */
    doctor_judge_rights(&all, &r);
    found(&r, DOCTOR_WARN, "if the lock is deleted, no candidate can create it", "verbs: [\"create\"]");
    r.count = 0;
    all = two_rights(DOCTOR_UNKNOWN, DOCTOR_UNKNOWN);
    all.list[0].status = 404;
    doctor_judge_rights(&all, &r);
    assert_int_equal(r.count, 1);
    found(&r, DOCTOR_WARN, "no self-reviews", "the log of your candidates");
}

static void clock_difference(void **)
{
    struct doctor_report r = { .count = 0 };
    struct doctor_clock c = { .warn_us = 500000 };
    doctor_judge_clock(&c, &r);
    found(&r, DOCTOR_WARN, "sends no time", "");
    /* Two answers around a change of the second: the server's clock is ours, but for the way. */
    doctor_clock_add(&c, NOW_US, NOW_US + 990000, NOW_US + 992000);
    doctor_clock_add(&c, NOW_US + SECOND_US, NOW_US + 1001000, NOW_US + 1003000);
    doctor_judge_clock(&c, &r);
    found(&r, DOCTOR_OK, "differs by 0.01s at most", "");

    c = (struct doctor_clock){ .warn_us = 500000 };
    doctor_clock_add(&c, NOW_US + 90 * SECOND_US, NOW_US + 500000, NOW_US + 501000);
    doctor_judge_clock(&c, &r);
    found(&r, DOCTOR_WARN, "ahead of ours", "do not need it");
    assert_false(doctor_failed(&r));
    c.matters = true;
    doctor_judge_clock(&c, &r);
    assert_true(doctor_failed(&r));
    r.count = 0;
    doctor_clock_add(&c, NOW_US - 90 * SECOND_US, NOW_US + 500000, NOW_US + 501000);
    doctor_judge_clock(&c, &r);
    found(&r, DOCTOR_WARN, "a clock was set during the check", "time synchronisation");
}

static void latency(void **)
{
    struct doctor_report r = { .count = 0 };
    const struct doctor_settings s = good_settings(); /* an answer may take 4.5 s */
    struct doctor_latency l = { .path_of = "the lock", .count = 3, .ns = { 30000000, 10000000, 20000000 } };
    doctor_judge_latency(&l, &s, &r);
    found(&r, DOCTOR_OK, "half within 20.0 ms, all within 30.0 ms, where renew-deadline and renew-interval allow 4.5s", "");
    l.ns[1] = 5 * SECOND_NS / 2;
    doctor_judge_latency(&l, &s, &r);
    found(&r, DOCTOR_WARN, "2500.0 ms, where renew-deadline and renew-interval allow 4.5s, which leaves little reserve", "other durations");
    assert_false(doctor_failed(&r));
    l.ns[1] = 5 * SECOND_NS;
    doctor_judge_latency(&l, &s, &r);
    assert_true(doctor_failed(&r));
    r.count = 0;
    l = (struct doctor_latency){ .path_of = "the lock", .unanswered = 2, .message = "no answer within 10s" };
    doctor_judge_latency(&l, &s, &r);
    found(&r, DOCTOR_FAIL, "2 of 2 requests for the lock had no answer: no answer within 10s", "network");
}

/* Judges "run g WORDS -- work" on a server with this latency. Returns false if `run` rejects it. `ret` is the advice of all warnings, or
 * "". */
static bool advice_for(const char *words, int latency_ms, char ret[DOCTOR_TEXT_MAX])
{
    static const struct command command = {
        .name = "run", .usage = "", .flags = run_flags, .settings = SETTING_FOR_GROUP | SETTING_FOR_CANDIDATE
    };
    static struct doctor_report r;
    const struct doctor_latency l = { .path_of = "the lock", .count = 1, .ns = { latency_ms * (SECOND_NS / 1000) } };
    struct doctor_run run = { .pid = 0 };
    char line[512], *argv[32], *rest = NULL;
    int argc = 0, code;
    snprintf(line, sizeof line, "run g %s -- work", words);
    while ((argv[argc] = strtok_r(argc ? NULL : line, " ", &rest)))
        argc++;
    assert_true(flags_parse(&command, run_flags, true, argc, argv, &run.arguments, &code));
    run.error = run_config_read(&run.arguments, &run.config, run.message);

    struct doctor_settings s = { .election = run.config.election, .message = run.error ? run.message : NULL };
    r.count = 0;
    doctor_run_advise(&run, &l, s.advice);
    doctor_judge_latency(&l, &s, &r);
    doctor_judge_meaning(&s, &l, &(struct doctor_watch){ .denied = false }, &r);
    ret[0] = '\0';
    for (size_t i = 0; i < r.count; i++) {
        assert_null(strstr(r.list[i].finding, "e+"));
        if (r.list[i].grade == DOCTOR_OK)
            continue;
        assert_non_null(strstr(r.list[i].advice, s.advice));
        memcpy(ret, s.advice, DOCTOR_TEXT_MAX);
    }
    doctor_run_free(&run);
    flags_free(&run.arguments);
    return run.error == 0;
}

/* Returns whether there was advice to follow. */
static bool follow_advice(int lease_s, const char *timing, const char *others, int latency_ms)
{
    bool has_peers = strstr(others, "--peer-lease") || strstr(others, "--lock=configmap");
    const char *raised = has_peers ? "lease-duration" : "renew-deadline";
    char words[256], set[32], name[32] = "", advice[DOCTOR_TEXT_MAX], next[DOCTOR_TEXT_MAX];
    snprintf(words, sizeof words, "--lease-duration=%ds %s %s", lease_s, timing, others);
    if (!advice_for(words, latency_ms, advice) || !advice[0])
        return false;

    snprintf(set, sizeof set, "set %s to ", raised);
    const char *value = strstr(advice, set);
    bool is_limited = strstr(others, "--peer-lease");
    if (!value) {
        if (!is_limited)
            fail_msg("%s at %d ms: %s", words, latency_ms, advice);
        return false;
    }
    assert_int_equal(strstr(advice, "unless Camel") != NULL, strcmp(others, "--lock=configmap") == 0);

    (void)sscanf(timing, "--%31[^=]", name);
    assert_int_equal(strstr(advice, "leave out lease-duration") != NULL, !has_peers);
    snprintf(words, sizeof words, "--%s=%lds %s %s", raised, strtol(value + strlen(set), NULL, 10), strstr(advice, name) ? "" : timing,
             others);
    if (!advice_for(words, latency_ms, next) || next[0])
        fail_msg("%s at %d ms is rejected, or gets more advice: %s", words, latency_ms, next);
    return true;
}

static void advised_settings_are_accepted_and_end_the_warnings(void **)
{
    static const int leases_s[] = { 2, 5, 15, 60, 600 };
    static const char *const timings[] = {
        "",          "--renew-deadline=3s", "--renew-deadline=10s", "--renew-interval=100ms", "--renew-interval=9s", "--retry-period=8s",
        "--jitter=4"
    };
    static const char *const others[] = { "",
                                          "--stop-timeout=14s",
                                          "--kill-margin=3s",
                                          "--cleanup=true",
                                          "--on-outage=pause",
                                          "--once-every=10s",
                                          "--slots=2",
                                          "--lock=configmap",
                                          "--lock=configmap --peer-lease=30s",
                                          "--peer-lease=15s",
                                          "--outlive=30s --outlive-key-file=k",
                                          "--outlive=1h --outlive-key-file=k" };
    int followed = 0;
    for (size_t i = 0; i < sizeof leases_s / sizeof *leases_s; i++)
        for (size_t j = 0; j < sizeof timings / sizeof *timings; j++)
            for (size_t k = 0; k < sizeof others / sizeof *others; k++)
                for (int latency_ms = 0; latency_ms < 60000; latency_ms = 2 * latency_ms + 110)
                    followed += follow_advice(leases_s[i], timings[j], others[k], latency_ms);
    print_message("followed the advice %d times\n", followed);
    assert_true(followed > 1000);
}

static struct doctor_lock held_lock(void)
{
    struct doctor_lock l = { .kind = "Lease",
                             .namespace_ = "n",
                             .name = "g",
                             .group = "g",
                             .status = 200,
                             .message = "",
                             .facts.created_us = NOW_US - 30 * DAY_US,
                             .now_us = NOW_US,
                             .assumed_lease_ns = 60 * SECOND_NS };
    l.facts.record.kind = RECORD_HELD;
    snprintf(l.facts.record.holder, sizeof l.facts.record.holder, "a");
    l.facts.record.duration_ms = 15000;
    l.facts.record.renew_us = NOW_US - 2 * SECOND_US;
    l.facts.record.transitions = 3;
    l.facts.record.mark.present = l.facts.record.mark.names_holder = true;
    return l;
}

static void a_grown_lease_is_no_reason_for_a_warning(void **)
{
    struct doctor_report r = { .count = 0 };
    struct doctor_lock l = held_lock();
    char advice[DOCTOR_TEXT_MAX];
    assert_true(advice_for("--drain-timeout 280s", 10, advice));
    assert_string_equal(advice, "");

    l.lease_ns = 37 * SECOND_NS;
    l.least_default_ns = 15 * SECOND_NS;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_OK, "the leader has lease-duration 15s", "");
    l.facts.record.duration_ms = 42000;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_OK, "the leader has lease-duration 42s", "");
    l.facts.record.duration_ms = 14000;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "the leader has lease-duration 14s", "in its Pod");
}

static void a_lock_whose_holder_has_heirs(void **)
{
    struct doctor_report r = { .count = 0 };
    struct doctor_lock l = held_lock();
    l.outlives = true;
    snprintf(l.facts.heirs_text, sizeof l.facts.heirs_text, "its heirs b and c");
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "a leads without the option outlive", "all candidates");
    l.facts.record.duration_ms = 3600000;
    l.facts.record.mark.heir_lease_ms = 15000;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "a has no heirs", "UDP");
    l.facts.record.mark.heir[0] = 1;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "a has only one heir", "three candidates");
    l.facts.record.mark.heir[1] = 2;
    r.count = 0;
    doctor_judge_lock(&l, &r);
    assert_int_equal(r.count, 2);
    found(&r, DOCTOR_OK, "a leads with Lease g, renewed 2s ago", "");
    found(&r, DOCTOR_OK, "the work of a can go on without the API server, by promises of its heirs b and c", "");
    l.facts.is_on_one_machine = l.facts.is_withdrawn = true;
    r.count = 0;
    doctor_judge_lock(&l, &r);
    assert_int_equal(r.count, 2);
    l.facts.is_withdrawn = false;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "a and its heirs b and c run on one machine: if it is lost, no worker runs for 60m", "another machine");
    l.facts.record.renew_us = NOW_US - 300 * SECOND_US;
    snprintf(l.wait, sizeof l.wait, "candidates wait");
    snprintf(l.wait_advice, sizeof l.wait_advice, "run `leasehold release`");
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "Lease g: the work of a may go on until", "`leasehold release`");
    l.facts.record.renew_us = NOW_US - 3700 * SECOND_US;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "Lease g: candidates wait", "`leasehold release`");
    l.status = 404;
    l.must_exist = true;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_FAIL, "no candidate creates it", "deploy/outlive.yaml");
}

static void the_lock(void **)
{
    struct doctor_report r = { .count = 0 };
    struct doctor_lock l = held_lock();
    doctor_judge_lock(&l, &r);
    assert_int_equal(r.count, 1);
    found(&r, DOCTOR_OK, "a leads with Lease g, renewed 2s ago", "");

    l.facts.record.mark.present = false;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "a is not a Leasehold", "client-go");
    l = held_lock();
    l.facts.record.renew_us = NOW_US - 15 * SECOND_US;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_OK, "renewed 15s ago", "");
    l.facts.record.renew_us = NOW_US - 16 * SECOND_US;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "last renewed it 16s ago: nobody leads", "a candidate runs");
    l.facts.record.renew_us = NOW_US + 15 * SECOND_US;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_OK, "a leads with Lease g", "");
    l.facts.record.renew_us = NOW_US + 16 * SECOND_US;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "the renew time in Lease g is 16s ahead", "leasehold status g --observe");
    l = held_lock();
    l.facts.record.transitions = 1000;
    l.facts.created_us = NOW_US - DAY_US;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "1000 changes of leader", "leasehold watch g");
    l = held_lock();
    l.deleting = true;
    l.finalizers[l.finalizers_count++] = "x/y";
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "waits for its finalizers: x/y", "stop all candidates, then remove the finalizers (kubectl edit Lease g -n n)");
    assert_false(doctor_failed(&r));
    l.refusal = "ConfigMap g is immutable";
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_FAIL, "is immutable", "no Leasehold leads");

    r.count = 0;
    l = held_lock();
    l.facts.record.kind = RECORD_UNREADABLE;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "cannot be read", "kubectl get Lease g -n n -o yaml");
    l.facts.record.kind = RECORD_EMPTIED;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_OK, "nobody leads: Lease g is free", "");
    r.count = 0;
    l.large = "ConfigMap g has more than 960 KiB";
    l.full = true;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "more than 960 KiB", "");
    found(&r, DOCTOR_OK, "is free", ""); /* a group that stands there has its room */
    r.count = 0;
    l.facts.record.kind = RECORD_ABSENT;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_WARN, "nobody leads g, and Lease g may have no room for it", "--lock-name");
    l.status = 404;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_OK, "no Lease g in namespace n yet", "`leasehold status -A`");
    l.status = 403;
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_FAIL, "answers 403", "permissions above");
    l.status = 0;
    l.message = "timed out";
    doctor_judge_lock(&l, &r);
    found(&r, DOCTOR_FAIL, "cannot read Lease g: timed out", "server");
}

static void the_machine(void **)
{
    struct doctor_report r = { .count = 0 };
    struct doctor_machine m = { .memory_limit = UINT64_MAX, .proc = true };
    doctor_judge_machine(&m, &r);
    assert_int_equal(r.count, 3);
    found(&r, DOCTOR_OK, "timer that `run` needs works", "");
    found(&r, DOCTOR_OK, "can raise its priority, though a very busy worker may still delay it", "");
    m = (struct doctor_machine){ .timer_error = EAGAIN, .memory_error = ENOMEM, .memory_limit = 65536, .first = true };
    doctor_judge_machine(&m, &r);
    found(&r, DOCTOR_FAIL, "refuses a timer of CLOCK_BOOTTIME", "ulimit -i");
    found(&r, DOCTOR_WARN, "RLIMIT_MEMLOCK is 64 KiB", "ulimit -l");
    found(&r, DOCTOR_FAIL, "/proc does not show", "mount");
    m.proc = m.low_priority = m.old_freezer = true;
    doctor_judge_machine(&m, &r);
    found(&r, DOCTOR_OK, "would be PID 1", "");
    found(&r, DOCTOR_WARN, "cannot raise its priority", "SYS_NICE");
    found(&r, DOCTOR_WARN, "cgroup v1", "docker pause");
}

static void limits_of_a_report(void **)
{
    static struct doctor_report r;
    char long_text[2 * DOCTOR_TEXT_MAX];
    memset(long_text, 'x', sizeof long_text);
    long_text[sizeof long_text - 1] = '\0';
    for (int i = 0; i <= DOCTOR_FINDINGS_MAX; i++)
        doctor_find(&r, DOCTOR_OK, "what", "%s", long_text);
    assert_int_equal(r.count, DOCTOR_FINDINGS_MAX);
    assert_int_equal(strlen(r.list[0].finding), DOCTOR_TEXT_MAX - 1);
    doctor_advise(&r, "%s", long_text);
    assert_int_equal(strlen(r.list[DOCTOR_FINDINGS_MAX - 1].advice), DOCTOR_TEXT_MAX - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(settings),
        cmocka_unit_test(settings_without_effect),
        cmocka_unit_test(trial_write),
        cmocka_unit_test(server),
        cmocka_unit_test(self_and_namespace),
        cmocka_unit_test(rights),
        cmocka_unit_test(clock_difference),
        cmocka_unit_test(latency),
        cmocka_unit_test(the_lock),
        cmocka_unit_test(a_lock_whose_holder_has_heirs),
        cmocka_unit_test(a_grown_lease_is_no_reason_for_a_warning),
        cmocka_unit_test(the_machine),
        cmocka_unit_test(limits_of_a_report),
        cmocka_unit_test(advised_settings_are_accepted_and_end_the_warnings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
