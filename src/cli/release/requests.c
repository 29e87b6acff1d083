/* The requests of a release, and what their answers mean. */
#include <stdlib.h>

#include "cli/output/log.h"
#include "cli/release/internal.h"
#include "election/release.h"
#include "wire/managers.h"
#include "wire/object.h"
#include "wire/request.h"

constexpr int64_t LONGEST_LIMIT_NS = 5000 * NS_PER_MS;
constexpr int64_t LEAST_LIMIT_NS = 100 * NS_PER_MS;

void release_request(struct release *r, const char *method, const char *path, const char *body, struct api_answer *ret)
{
    int64_t left_ns = r->until_ns - now_ns();
    int64_t limit_ns = left_ns < r->limit_ns ? left_ns : r->limit_ns;
    api_request(r->api, method, path, body ? "application/json" : NULL, body, limit_ns > LEAST_LIMIT_NS ? limit_ns : LEAST_LIMIT_NS, ret);
    if (ret->status == 0)
        r->limit_ns = LONGEST_LIMIT_NS;
}

int release_judge_failure(struct release *r, const char *verb, const struct api_answer *answer)
{
    int s = answer->status;
    bool may_pass = s == 0 || s == 401 || s == 408 || s == 429 || s >= 500;
    if (!r->optional && (!may_pass || !r->has_complained))
        api_complain(r->command, r->api, r->dialect, verb, answer);
    r->has_complained = true;
    return may_pass ? AGAIN : EXIT_FAILED;
}

int release_replace(struct release *r, const char *path, json_t *object, int error)
{
    struct api_answer answer;
    size_t size;
    object_drop_managed_fields(object);
    char *body = error == 0 ? object_dump(object, &size) : NULL;
    if (!body) {
        cli_log(r->command, "out of memory");
        return EXIT_FAILED;
    }
    /* Candidates take a release by an unknown author for a restored one. */
    char as_leasehold[REQUEST_PATH_MAX];
    snprintf(as_leasehold, sizeof as_leasehold, "%s", path);
    managers_append_author(as_leasehold, sizeof as_leasehold); /* it has room for names of any length */
    release_request(r, "PUT", as_leasehold, body, &answer);
    free(body);
    int code = answer.status == 200                           ? EXIT_OK
               : answer.status == 409 || answer.status == 404 ? AGAIN
                                                              : release_judge_failure(r, "update", &answer);
    api_answer_clear(&answer);
    return code;
}

int release_write(struct release *r, const char *group, const char *path, json_t *object, const struct record *held)
{
    struct record record;
    release_make(held, now_wall_us(), r->dialect->stamp_unit_us, &record);
    int code = release_replace(r, path, object, r->dialect->put(object, group, &record, held->holder));
    if (code == EXIT_OK)
        cli_log(r->command, "%s, which led %s, has died: its lease is released", held->holder, group);
    return code;
}
