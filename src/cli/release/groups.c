/* Releases the groups of the command line, one after the other, and retries until their leases have expired anyway. */
#include "cli/output/log.h"
#include "cli/client/slots.h"
#include "cli/release/internal.h"
#include "election/declared.h"
#include "election/release.h"
#include "settings/locks.h"
#include "wire/heir.h"
#include "wire/object.h"
#include "wire/request.h"

constexpr int64_t FIRST_PAUSE_NS = 5 * NS_PER_MS;
constexpr int64_t LONGEST_PAUSE_NS = 1000 * NS_PER_MS;
constexpr int64_t FIRST_LIMIT_NS = 2000 * NS_PER_MS; /* for one request; longer after one that was not answered in time */

/* The processes that have ended do not hold the lock. But one may be an heir, see election/withdrawal.h. */
static int withdraw(struct release *r, const char *group, const char *path, json_t *object, const struct record *record)
{
    struct withdrawals ended = {};
    withdrawals_add_ended(&ended, record, r->ended.claims.nonces, LOCAL_LOCK_PREDECESSORS);
    int added = heir_put_withdrawals(r->dialect, object, group, &ended, 0);
    if (added == 0) {
        bool held = record->kind == RECORD_HELD;
        if (!r->optional)
            cli_log(r->command, "nothing to release: %s holds %s%s", held ? record->holder : "nobody", group,
                    held ? ", by a record of another process" : "");
        return EXIT_OK;
    }

    release_expect_end(r, time_from_ms(record->mark.duration_ms));
    int code = release_replace(r, path, object, added < 0 ? added : 0);
    if (code == EXIT_OK)
        cli_log(r->command, "an heir of %s, which leads %s, has died: it is withdrawn", record->holder, group);
    return code;
}

static int judge_record(struct release *r, const char *group, const char *path, json_t *object)
{
    struct record record;
    r->dialect->read(object, group, &record);
    const char *dead = r->a->values[FLAG_HOLDER_IS_DEAD];
    if (dead && (record.kind == RECORD_HELD || declared_may_have_heirs(&record, dead)))
        return release_judge_declared(r, group, path, object, &record);
    if (!release_is_due(&record, r->ended.claims.nonces, LOCAL_LOCK_PREDECESSORS))
        return withdraw(r, group, path, object, &record);
    release_expect_end(r, NS_PER_MS * time_max(record.duration_ms, record.mark.duration_ms));
    return release_write(r, group, path, object, &record);
}

static int try_group(struct release *r, const char *group)
{
    char path[REQUEST_PATH_MAX];
    struct api_answer answer;
    json_t *object = NULL;
    struct lock_address lock;
    int code;
    locks_find(r->a->options, LOCK_NAMED, api_namespace(r->api), group, &lock);
    request_lock_path(lock.dialect, lock.namespace_, lock.name, path, sizeof path); /* it has room for names of any length */
    release_request(r, "GET", path, NULL, &answer);
    if (answer.status == 404) {
        if (!r->optional)
            cli_log(r->command, "nothing to release: there is no lock for %s in namespace %s", group, api_namespace(r->api));
        code = EXIT_NO_LOCK;
    } else if (answer.status != 200 || object_parse(answer.body, answer.size, &object) < 0) {
        code = release_judge_failure(r, "get", &answer);
    } else {
        code = judge_record(r, group, path, object);
    }
    json_decref(object);
    api_answer_clear(&answer);
    return code;
}

static int release_group(struct release *r, const char *group)
{
    r->limit_ns = FIRST_LIMIT_NS;
    r->declared.kind = RECORD_ABSENT;
    r->has_asked = false;
    for (int64_t pause_ns = FIRST_PAUSE_NS;; pause_ns = time_min(2 * pause_ns, LONGEST_PAUSE_NS)) {
        int code = try_group(r, group);
        if (code != AGAIN)
            return code;
        if (!release_rest(r, pause_ns)) {
            release_complain(r, group, "it was not released before its lease has expired");
            return EXIT_FAILED;
        }
    }
}

/* The owner of slot 0 also leads the group without a number, see slots.h. */
static void release_base_group(struct release *r, const char *group)
{
    char base_group[SETTING_NAME_MAX + 1];
    if (!slots_base_group(group, base_group))
        return;
    r->optional = true;
    release_group(r, base_group);
    r->optional = false;
}

int release_all(struct release *r)
{
    char message[MESSAGE_MAX];
    r->until_ns = r->signalled ? now_ns() + LAST_NS : 0;
    r->has_complained = r->has_news = false;
    release_expect_end(r, release_assumed_lease_ns(r));
    int result = r->a->values[FLAG_HOLDER_IS_DEAD] ? EXIT_OK : release_await_children(r);
    if (result != EXIT_OK)
        return result;
    struct patience p = { .timeout_ns = r->until_ns - now_ns(), .until_ns = r->until_ns };
    if (api_open(r->a, &p, &r->api, message) < 0) {
        cli_log(r->command, "%s", message);
        return EXIT_FAILED;
    }
    for (int i = 0; i < r->a->operands_count; i++) {
        int code = release_group(r, r->a->operands[i]);
        result = result == EXIT_OK ? code : result;
        release_base_group(r, r->a->operands[i]);
    }
    r->api = api_close(r->api);
    return result;
}
