/* What `leasehold status` says about a failed trial. The test takes the place of the API server, and of the log. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cli/commands/status_hints.h"
#include "cli/client/api.h"

#define PODS(items) "{\"kind\":\"PodList\",\"apiVersion\":\"v1\",\"metadata\":{\"resourceVersion\":\"1\"},\"items\":[" items "]}"
#define POD(name, metadata, restarts)                                                                                                      \
    "{\"metadata\":{\"name\":\"" name "\"," metadata "\"labels\":{\"pod-template-hash\":\"two\"}},"                                        \
    "\"status\":{\"containerStatuses\":[{\"name\":\"c\",\"restartCount\":" #restarts "}]}}"
#define TERMINATING "\"deletionTimestamp\":\"2026-01-01T00:00:00Z\","

static const char *served;
static char said[4 * MESSAGE_MAX];

typeof(api_open) __wrap_api_open;
typeof(api_request) __wrap_api_request;
void __wrap_cli_log(const char *command, const char *format, ...) __attribute__((format(printf, 2, 3)));

int __wrap_api_open(const struct arguments *, struct patience *, struct api **ret, char message[MESSAGE_MAX])
{
    message[0] = '\0';
    *ret = NULL;
    return 0;
}

void __wrap_api_request(struct api *, const char *, const char *, const char *, const char *, int64_t, struct api_answer *ret)
{
    *ret = (struct api_answer){ .status = 200, .body = strdup(served), .size = strlen(served) };
}

void __wrap_cli_log(const char *, const char *format, ...)
{
    va_list arguments;
    size_t length = strlen(said);
    va_start(arguments, format);
    vsnprintf(said + length, sizeof said - length, format, arguments); /* NOLINT(clang-analyzer-valist.Uninitialized) */
    va_end(arguments);
}

/* Revision one leads, and the trial of revision two has failed. */
static const char *hints(const char *pods)
{
    struct arguments a = { .options = leasehold_options_new() };
    const struct list_row row = {
        .group = "g",
        .namespace_ = "default",
        .lock = "lease",
        .name = "g",
        .record = { .state = LEASEHOLD_RECORD_HELD, .holder = "app-one-aaaaa" },
        .observed = true,
        .observed_valid = true,
        .facts.revisions = { .revision = "one", .tried = { .items = { { .name = "two", .trials = 1 } }, .count = 1 } },
        .facts.holder = ROLLOUT_PROVEN,
    };
    served = pods;
    said[0] = '\0';
    status_hints_print(&a, &row, true);
    leasehold_options_unref(a.options);
    return said;
}

static void a_failed_trial_is_not_shown_once_its_pods_terminate(void **)
{
    assert_non_null(strstr(hints(PODS(POD("app-two-aaaaa", "", 0))), "Pods of revision two are unready"));
    assert_string_equal(hints(PODS(POD("app-two-aaaaa", TERMINATING, 0))), "");
}

static void the_log_of_a_terminating_pod_is_not_named(void **)
{
    const char *pods = PODS(POD("app-two-aaaaa", "", 1) "," POD("app-two-bbbbb", TERMINATING, 1));
    assert_non_null(strstr(hints(pods), "`kubectl logs app-two-aaaaa -c c --previous"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_trial_is_not_shown_once_its_pods_terminate),
        cmocka_unit_test(the_log_of_a_terminating_pod_is_not_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
