/* A leader whose work takes long to stop, in virtual time (stage.h): its note, and how `resign` and `transfer` wait for it. The two
 * commands are real. The test takes the place of their clock, their connection and their output. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "cli/client/api.h"
#include "cli/commands/commands.h"
#include "service/group.h"
#include "stage.h"
#include "wire/note.h"
#include "wire/stopping.h"

enum { S = 1000, STEP_MS = 100, CALM_MS = 20 * S, LEASE_MS = 15 * S };
enum { TIMEOUT_MS = 60 * S, STOP_MS = 200 * S, INTERRUPT_MS = 900 * S };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define LEASE "g --lease-duration 15s --drain-timeout 5m"
#define CONFIGMAP LEASE " --lock configmap --renew-deadline 10s --retry-period 2s"
#define RARE "g --lease-duration 10m --renew-interval 2m --drain-timeout 5m"
#define OUTLIVE LEASE " --outlive 10m --outlive-key-file /unused"
#define WAITS "a is stopping; waiting until its work has ended and it releases g"
#define WAITS_WITHOUT_LIMIT WAITS " (--timeout sets a limit)\n"

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1], *const c = &stage.copies[2];
static struct place place;

/* The command that runs. */
static struct {
    int64_t begin_ms, took_ms;
    char said[4 * MESSAGE_MAX]; /* stdout and stderr */
    void (*meanwhile)(void);    /* is called after each step; NULL: none */
} command;

/* ---- the lock ---- */

static json_t *ask_store(enum store_verb verb, const char *patch)
{
    struct store_answer answer = {};
    json_t *body = patch ? json_loads(patch, 0, NULL) : NULL;
    struct store_request request = { .verb = verb,
                                     .resource = place.dialect->shared ? STORE_CONFIGMAPS : STORE_LEASES,
                                     .namespace_ = "default",
                                     .name = place.name,
                                     .patch = STORE_PATCH_MERGE,
                                     .manager = "leasehold",
                                     .body = body };
    struct world *w = host_enter(stage.server);
    store_handle(w->store, &request, w->wall_ns / NS_PER_US, &answer);
    host_leave(w);
    leasehold_testing_advance(stage.server, 0);

    EXPECT(answer.code == 200);
    json_t *object = json_incref(answer.body);
    store_answer_clear(&answer);
    json_decref(body);
    return object;
}

static void put_note(const char *name, const char *text)
{
    json_t *patch = note_patch(place.dialect, place.group, name, text);
    char *body = json_dumps(patch, 0);
    json_decref(ask_store(STORE_PATCH, body));
    json_decref(patch);
    free(body);
}

static bool has_note(void)
{
    struct world *w = host_enter(stage.server);
    bool has = note_text(place.dialect, server_lock(w, &place), place.group, STOPPING_NOTE) != NULL;
    host_leave(w);
    return has;
}

/* Returns how old the note says that the stop is. */
static int64_t noted_age_ms(void)
{
    struct record record = stage_record(&stage, a);
    struct world *w = host_enter(stage.server);
    int64_t age_us = w->wall_ns / NS_PER_US - stopping_read(place.dialect, server_lock(w, &place), place.group, &record);
    host_leave(w);
    return age_us / 1000;
}

static uint64_t count_writes(void)
{
    struct world *w = host_enter(stage.server);
    uint64_t version = store_version(w->store);
    host_leave(w);
    return version;
}

/* ---- what the commands run on ---- */

typeof(clock_now) __wrap_clock_now;
typeof(session_open) __wrap_session_open;
typeof(session_next) __wrap_session_next;
typeof(api_open) __wrap_api_open;
typeof(api_close) __wrap_api_close;
typeof(api_request) __wrap_api_request;
typeof(api_complain) __wrap_api_complain;
int __wrap_puts(const char *text);
void __wrap_cli_log(const char *name, const char *format, ...) __attribute__((format(printf, 2, 3)));

leasehold_time __wrap_clock_now(void)
{
    struct world *w = host_enter(stage.server);
    leasehold_time now = world_now(w);
    host_leave(w);
    return now;
}

int __wrap_session_open(struct session *s, const struct arguments *arguments, struct patience *p)
{
    *s = (struct session){ .command = arguments->command->name, .signal_fd = -1 };
    p->until_ns = now_ns() + p->timeout_ns;
    leasehold_testing_share(arguments->options, stage.server);
    return leasehold_service_open(&s->service, arguments->options);
}

int __wrap_session_next(struct session *s, int64_t until_ns, const leasehold_event **ret)
{
    int result;
    while ((result = leasehold_service_next_event(s->service, ret)) == 0 && now_ns() < until_ns) {
        stage_run(&stage, STEP_MS);
        if (command.meanwhile)
            command.meanwhile();
    }
    if (stage.now_ms - command.begin_ms >= INTERRUPT_MS)
        s->signalled = SIGINT;
    return result;
}

int __wrap_api_open(const struct arguments *, struct patience *, struct api **ret, char message[MESSAGE_MAX])
{
    message[0] = '\0';
    *ret = NULL;
    return 0;
}

struct api *__wrap_api_close(struct api *api)
{
    return api;
}

void __wrap_api_request(struct api *, const char *, const char *, const char *, const char *body, int64_t, struct api_answer *ret)
{
    json_t *object = ask_store(body ? STORE_PATCH : STORE_GET, body);
    *ret = (struct api_answer){ .status = 200, .body = json_dumps(object, 0) };
    ret->size = strlen(ret->body);
    json_decref(object);
}

int __wrap_api_complain(const char *, const struct api *, const struct dialect *, const char *, const struct api_answer *)
{
    return EXIT_FAILED;
}

int __wrap_puts(const char *text)
{
    size_t length = strlen(command.said);
    return snprintf(command.said + length, sizeof command.said - length, "%s\n", text);
}

void __wrap_cli_log(const char *, const char *format, ...)
{
    char line[MESSAGE_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments); /* NOLINT(clang-analyzer-valist.Uninitialized) */
    va_end(arguments);
    __wrap_puts(line);
}

/* Runs `transfer --to TO`, or `resign` if `to` is NULL. Returns the exit code. */
static int hand_over(const char *to, const char *timeout)
{
    static const struct command transfer = { .name = "transfer", .flags = transfer_flags };
    struct arguments arguments = {
        .command = &transfer, .options = leasehold_options_new(), .values = { timeout, to }, .operands = { "g" }
    };
    assert_int_equal(leasehold_options_set(arguments.options, "lock", place.dialect->name), 0);
    command.said[0] = '\0';
    command.begin_ms = stage.now_ms;
    int code = to ? cli_transfer(&arguments) : cli_resign(&arguments);
    command.took_ms = stage.now_ms - command.begin_ms;
    leasehold_options_unref(arguments.options);
    return code;
}

static bool took_about(int ms)
{
    return command.took_ms >= ms - 4 * S && command.took_ms <= ms + S;
}

/* ---- candidates ---- */

static void start(struct copy *copy, const char *words, const char *more)
{
    char line[COMMAND_LINE_MAX / 2];
    snprintf(line, sizeof line, "%s%s", words, more);
    copy->machine = 1 + (uint64_t)(copy - stage.copies);
    copy_start(&stage, copy, (const char[]){ (char)('a' + (copy - stage.copies)), '\0' }, line);
    place = copy->places[0];
}

/* a leads, and its worker needs STOP_MS to stop. */
static void start_leader(const char *words, const char *more)
{
    if (strstr(words, "--outlive"))
        stage_create_lease(&stage, "g");
    a->program.stop_ms = STOP_MS;
    start(a, words, more);
    stage_run(&stage, 2 * CALM_MS);
    EXPECT(fake_keeper_works(&a->keeper) && !has_note());
}

static void start_two(const char *words)
{
    start_leader(words, "");
    start(b, words, "");
    stage_run(&stage, CALM_MS);
    EXPECT(!strstr(words, "--outlive") || stage_record(&stage, a).mark.heir[0]);
}

static int open_stage(void **)
{
    stage = (struct stage){ .step_ms = STEP_MS };
    command.meanwhile = NULL;
    stage_open(&stage);
    return 0;
}

static int close_stage(void **)
{
    stage_close(&stage);
    return 0;
}

/* ---- the note ---- */

/* The note comes with the next renewal, keeps its time, and goes with the release. */
static void expect_noted_stop(void)
{
    for (int ms = 0; election_state(&a->elector.elections[0]->election) != ELECTION_FINISHING; ms += STEP_MS) {
        EXPECT(ms < 300 * S && !has_note());
        stage_run(&stage, STEP_MS);
    }
    int64_t begin_ms = stage.now_ms;
    stage_run(&stage, 3 * S + STEP_MS);
    EXPECT(fake_keeper_works(&a->keeper));

    for (; a->runs && fake_keeper_works(&a->keeper); stage_run(&stage, STEP_MS))
        EXPECT(llabs(noted_age_ms() - (stage.now_ms - begin_ms)) <= 3 * (int64_t)STEP_MS);
    stage_run(&stage, STEP_MS);
    EXPECT(!has_note());
}

static void a_requested_stop_is_noted(void **state)
{
    start_leader(*state, "");
    hand_over(NULL, "200ms");
    expect_noted_stop();
}

static void a_stop_after_term_is_noted(void **state)
{
    start_leader(*state, "");
    copy_terminate(a);
    expect_noted_stop();
}

static void a_stop_for_a_trial_is_noted(void **state)
{
    start_leader(*state, " --revision one");
    start(b, *state, " --revision two");
    expect_noted_stop();
}

static void a_stop_for_a_higher_priority_is_noted(void **state)
{
    start_leader(*state, "");
    start(b, *state, " --priority 1");
    expect_noted_stop();
}

static void a_stop_after_a_failed_check_is_noted(void **state)
{
    start_leader(*state, " --check true");
    a->program.fails_check = true;
    expect_noted_stop();
}

static void the_longest_name_in_a_configmap_has_room_for_the_note(void **)
{
    enum { LONGEST = 236 };
    char name[LONGEST] = {};
    memset(name, 'g', LONGEST - 1); /* CONFIGMAP begins with the last letter */
    start_leader(name, CONFIGMAP);
    copy_terminate(a);
    expect_noted_stop();
}

static void a_large_configmap_gets_no_note(void **state)
{
    enum { REST = 2048 }; /* more than the object has without the filling */
    static char filling[DIALECT_ROOMY_SIZE + 1];
    for (int is_large = 0; is_large < 2; is_large++) {
        close_stage(state);
        open_stage(state);
        start_leader(CONFIGMAP, "");
        memset(filling, '-', is_large ? DIALECT_ROOMY_SIZE : DIALECT_ROOMY_SIZE - REST);
        put_note("other", filling);
        copy_terminate(a);
        stage_run(&stage, 4 * S);
        EXPECT(fake_keeper_works(&a->keeper) && has_note() == !is_large);
    }
}

static void the_next_leader_removes_the_note_of_a_dead_one(void **state)
{
    start_two(*state);
    copy_terminate(a);
    stage_run(&stage, 4 * S);
    copy_kill(a);
    EXPECT(has_note());
    stage_run(&stage, CALM_MS);
    EXPECT(fake_keeper_works(&b->keeper) && !has_note());
}

/* The request, the release and the acquisition. */
static void a_quick_handover_takes_three_writes(void **state)
{
    start_leader(*state, "");
    a->program.stop_ms = S;
    uint64_t before = count_writes();
    EXPECT(hand_over(NULL, NULL) == EXIT_OK);
    stage_run(&stage, CALM_MS);
    EXPECT(count_writes() - before == 3);
}

/* ---- the commands ---- */

static void transfer_waits_for_the_stop_and_says_so_once(void **state)
{
    start_two(*state);
    EXPECT(hand_over("b", NULL) == EXIT_OK && took_about(STOP_MS));
    assert_string_equal(command.said, WAITS_WITHOUT_LIMIT "b\n");
}

static void resign_waits_whatever_the_leaders_clock_says(void **state)
{
    for (int days = -1; days <= 1; days += 2) {
        close_stage(state);
        open_stage(state);
        a->wall_offset_ns = days * (86400 * NS_PER_S);
        start_two(*state);
        EXPECT(hand_over(NULL, NULL) == EXIT_OK && command.took_ms >= STOP_MS);
        assert_string_equal(command.said, WAITS_WITHOUT_LIMIT "b\n");
    }
}

static void a_short_stop_is_not_explained(void **state)
{
    start_two(*state);
    a->program.stop_ms = 9 * S;
    EXPECT(hand_over("b", NULL) == EXIT_OK);
    assert_string_equal(command.said, "b\n");
}

static void a_given_timeout_stays_a_limit(void **state)
{
    start_two(*state);
    EXPECT(hand_over("b", "60s") == EXIT_FAILED && took_about(TIMEOUT_MS));
    assert_string_equal(command.said, WAITS "\na is still stopping after --timeout; it releases g when its work has ended\n");
    stage_run(&stage, STOP_MS);
    EXPECT(fake_keeper_works(&b->keeper));
}

static void a_transfer_during_a_stop_names_the_next_leader(void **state)
{
    start_two(*state);
    start(c, *state, "");
    EXPECT(hand_over("b", "20s") == EXIT_FAILED);
    EXPECT(hand_over("c", NULL) == EXIT_OK && took_about(STOP_MS - 20 * S));
    assert_string_equal(command.said, WAITS_WITHOUT_LIMIT "c\n");
}

static void a_transfer_to_the_stopping_leader_waits_for_its_next_term(void **state)
{
    start_two(*state);
    EXPECT(hand_over("b", "20s") == EXIT_FAILED);
    EXPECT(hand_over("a", NULL) == EXIT_OK && took_about(STOP_MS - 20 * S));
    assert_string_equal(command.said, WAITS_WITHOUT_LIMIT "a\n");
    stage_run(&stage, CALM_MS);
    EXPECT(a->keeper.starts == 2 && fake_keeper_works(&a->keeper));
}

static void the_default_time_runs_from_the_release(void **state)
{
    start_leader(*state, "");
    copy_terminate(a);
    EXPECT(hand_over(NULL, NULL) == EXIT_FAILED && took_about(STOP_MS + TIMEOUT_MS));
    assert_non_null(strstr(command.said, "nobody took the lock within --timeout\n"));
}

static void kill_leader_later(void)
{
    if (stage.now_ms - command.begin_ms == 30 * (int64_t)S)
        copy_kill(a);
}

static void a_standby_replaces_a_leader_that_dies_in_its_stop(void **state)
{
    start_two(*state);
    command.meanwhile = kill_leader_later;
    EXPECT(hand_over("b", NULL) == EXIT_OK);
}

static void a_note_without_renewals_counts_for_one_short_lease(void **state)
{
    start_two(*state);
    copy_terminate(a);
    stage_run(&stage, 4 * S);
    a->is_cut_from_server = b->is_cut_from_server = true;
    EXPECT(hand_over(NULL, NULL) == EXIT_FAILED && took_about(LEASE_MS + TIMEOUT_MS));
    assert_null(strstr(command.said, "still stopping"));
}

static const char *foreign_note;

static void replace_note(void)
{
    put_note(STOPPING_NOTE, foreign_note);
}

/* In a large ConfigMap, a leader writes no note, and keeps that of an earlier term. */
static void only_a_note_of_this_term_prolongs_the_wait(void **state)
{
    static const char *const notes[] = { NULL, "{\"token\":\"1\",\"since\":\"2026-01-01T00:00:00Z\"}", "{", "[]" };
    for (size_t i = 0; i < sizeof notes / sizeof *notes; i++) {
        close_stage(state);
        open_stage(state);
        start_two(*state);
        foreign_note = notes[i];
        command.meanwhile = replace_note;
        EXPECT(hand_over(NULL, NULL) == EXIT_FAILED && took_about(TIMEOUT_MS));
        assert_string_equal(command.said, "a still leads within --timeout\n");
    }
}

static void only_a_signal_ends_the_wait_for_a_library_whose_work_never_stops(void **)
{
    leasehold_service *service = NULL;
    leasehold_group *g = NULL;
    leasehold_options *o = leasehold_options_new();
    leasehold_testing_share(o, stage.server);
    assert_int_equal(leasehold_options_set(o, "identity", "a"), 0);
    assert_int_equal(leasehold_service_open(&service, o), 0);
    assert_int_equal(leasehold_group_open(&g, service, "g", LEASEHOLD_CANDIDATE, NULL), 0);
    place = server_place(g);
    stage_run(&stage, CALM_MS);

    EXPECT(hand_over(NULL, NULL) == 128 + SIGINT && took_about(INTERRUPT_MS));
    assert_string_equal(command.said, WAITS_WITHOUT_LIMIT);
    leasehold_service_unref(service);
    leasehold_group_unref(g);
    leasehold_options_unref(o);
}

#define CASE(name, text) cmocka_unit_test_prestate_setup_teardown(name, open_stage, close_stage, (char[]){ text })
#define TEST(name) CASE(name, LEASE)
#define FOR_LOCKS(name) CASE(name, LEASE), CASE(name, CONFIGMAP)

int main(void)
{
    const struct CMUnitTest tests[] = {
        FOR_LOCKS(a_requested_stop_is_noted),
        FOR_LOCKS(a_stop_after_term_is_noted),
        FOR_LOCKS(a_stop_for_a_trial_is_noted),
        FOR_LOCKS(a_stop_for_a_higher_priority_is_noted),
        FOR_LOCKS(a_stop_after_a_failed_check_is_noted),
        TEST(the_longest_name_in_a_configmap_has_room_for_the_note),
        TEST(a_large_configmap_gets_no_note),
        FOR_LOCKS(the_next_leader_removes_the_note_of_a_dead_one),
        CASE(a_quick_handover_takes_three_writes, RARE),
        FOR_LOCKS(transfer_waits_for_the_stop_and_says_so_once),
        CASE(transfer_waits_for_the_stop_and_says_so_once, RARE),
        CASE(transfer_waits_for_the_stop_and_says_so_once, OUTLIVE),
        FOR_LOCKS(resign_waits_whatever_the_leaders_clock_says),
        TEST(a_short_stop_is_not_explained),
        TEST(a_given_timeout_stays_a_limit),
        FOR_LOCKS(a_transfer_during_a_stop_names_the_next_leader),
        FOR_LOCKS(a_transfer_to_the_stopping_leader_waits_for_its_next_term),
        TEST(the_default_time_runs_from_the_release),
        CASE(a_standby_replaces_a_leader_that_dies_in_its_stop, RARE),
        TEST(a_note_without_renewals_counts_for_one_short_lease),
        CASE(a_note_without_renewals_counts_for_one_short_lease, OUTLIVE),
        TEST(only_a_note_of_this_term_prolongs_the_wait),
        TEST(only_a_signal_ends_the_wait_for_a_library_whose_work_never_stops),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
