#include "service/answer.h"

#include <string.h>

#include "base/time.h"
#include "service_state/explain.h"
#include "service/lock.h"
#include "wire/managers.h"
#include "wire/object.h"

void answer_explain(const struct lock *lock, const char *verb, const struct transport_answer *a, char ret[MESSAGE_MAX])
{
    const struct dialect *d = lock->dialect;
    const struct right right = { .verb = verb, .api_group = d->api_group, .resource = d->resource, .namespace_ = lock->namespace_ };
    explain_answer(a, &right, lock->name, d->kind, ret);
}

/* If the answer is the object of this lock, returns 0 and fills ret->object and ret->version. Else returns -1. */
static int read_object(const struct lock *lock, const struct transport_answer *a, struct verdict *ret)
{
    json_t *object = NULL;
    if (object_parse(a->body, a->body_size, &object) < 0)
        return -1;
    const char *name = object_name(object), *namespace_ = object_namespace(object);
    bool ours = object_is(object, lock->dialect->api_version, lock->dialect->kind) && name && strcmp(name, lock->name) == 0 && namespace_ &&
                strcmp(namespace_, lock->namespace_) == 0 && object_version(object, &ret->version) == 0;
    if (!ours) {
        json_decref(object);
        return -1;
    }
    ret->times = (struct answer_times){ .written_us = managers_written_us(object), .answered_us = a->date_us };
    managers_extract(object, &ret->version);
    ret->object = object;
    return 0;
}

static void set_retry_after(const struct transport_answer *a, struct verdict *ret)
{
    struct status status;
    ret->retry_after_ns = a->retry_after_ns;
    if (ret->retry_after_ns == 0 && status_parse(a->body, a->body_size, &status) == 0 && status.retry_after_s > 0)
        ret->retry_after_ns = status.retry_after_s * NS_PER_S;
}

static bool names_absent(const struct lock *lock, const struct transport_answer *a)
{
    struct status status;
    return a->status == 404 && status_parse(a->body, a->body_size, &status) == 0 &&
           status_names_absent(&status, lock->dialect->resource, lock->name);
}

static enum election_failure failure_of(enum transport_outcome outcome)
{
    return outcome == TRANSPORT_TIMED_OUT ? ELECTION_FAILURE_TIMEOUT : ELECTION_FAILURE_UNREACHABLE;
}

void answer_judge_read(const struct lock *lock, const struct transport_answer *a, struct verdict *ret)
{
    memset(ret, 0, sizeof *ret);
    ret->kind = ELECTION_READ;
    if (a->outcome == TRANSPORT_ANSWERED && (names_absent(lock, a) || (a->status == 200 && read_object(lock, a, ret) == 0)))
        return;
    ret->kind = ELECTION_READ_FAILED;
    if (a->outcome != TRANSPORT_ANSWERED) {
        ret->failure = failure_of(a->outcome);
    } else {
        ret->failure = a->status >= 400 && a->status < 500 ? ELECTION_FAILURE_REFUSED : ELECTION_FAILURE_SERVER;
        set_retry_after(a, ret);
    }
    answer_explain(lock, "get", a, ret->message);
}

void answer_judge_write(const struct lock *lock, const struct transport_answer *a, struct verdict *ret)
{
    memset(ret, 0, sizeof *ret);
    if (a->outcome != TRANSPORT_ANSWERED) {
        /* A write without an answer counts as not applied only if it was certainly never sent (safety rule "unanswered writes"). */
        ret->kind = a->outcome == TRANSPORT_NOT_SENT ? ELECTION_WRITE_REFUSED : ELECTION_WRITE_UNKNOWN;
        ret->failure = failure_of(a->outcome);
    } else if (a->status >= 200 && a->status < 300) {
        ret->kind = ELECTION_WRITTEN;
        if (read_object(lock, a, ret) == 0)
            return;
        ret->kind = ELECTION_WRITE_UNKNOWN;
        ret->failure = ELECTION_FAILURE_SERVER;
    } else if (a->status == 409 || names_absent(lock, a)) {
        /* The object was deleted during the write. Report a conflict, as after a write of another process: the next read shows the present
         * state. */
        ret->kind = ELECTION_WRITE_CONFLICT;
        return;
    } else if (a->status >= 400 && a->status < 500) {
        ret->kind = ELECTION_WRITE_REFUSED;
        ret->failure = ELECTION_FAILURE_REFUSED;
        set_retry_after(a, ret);
    } else {
        ret->kind = ELECTION_WRITE_UNKNOWN;
        ret->failure = ELECTION_FAILURE_SERVER;
        set_retry_after(a, ret);
    }
    answer_explain(lock, lock->write_creates ? "create" : "update", a, ret->message);
}
