#include "service/exchange.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "service/answer.h"
#include "service/feed.h"
#include "service/group.h"
#include "service/lock_watch.h"
#include "wire/managers.h"
#include "wire/object.h"
#include "wire/protobuf.h"
#include "wire/request.h"

/* ---- answers ---- */

/* Before the groups get an answer: logs its warning, and notes whether the server takes protobuf. */
static void note(struct lock *lock, const struct transport_answer *answer, const struct verdict *v)
{
    /* The object has something that is not in the tables of wire/schema.h, such as a field of a newer Kubernetes. Ask for JSON from now on:
     * it shows such fields, and a write can keep them. */
    bool is_strange = !v->object && answer->status >= 200 && answer->status < 300 && protobuf_is(answer->body, answer->body_size);
    bool is_refused = answer->status == 415 && lock->service->has_protobuf;
    lock->service->has_protobuf |= protobuf_is(answer->body, answer->body_size);
    if (answer->outcome == TRANSPORT_ANSWERED) {
        lock->forbidden_ns = answer->status == 403 ? service_now(lock->service).boot_ns : 0;
        lock->timeouts = 0;
    } else if (answer->timed_out && answer->stage != TRANSPORT_STAGE_CONNECT && lock->timeouts < LOCK_TIMEOUTS_MAX) {
        lock->timeouts++; /* the server has accepted the connection, so it may only be slow */
    }
    if ((is_strange || is_refused) && !lock->service->json_only)
        lock->service->json_only = true;
    else if (v->message[0])
        lock_warn(lock, answer, v->message);
}

/* An update of a Lease asks the server to name its author, see managers_extract(). Logs it if the answer still names none. */
static void note_author(struct lock *lock, const struct verdict *v)
{
    bool is_updated_lease = v->object && !lock->write_creates && !lock->dialect->shared;
    if (!is_updated_lease || v->version.author || lock->logged_no_author)
        return;
    lock->logged_no_author = true;
    service_log(lock->service, LEASEHOLD_LOG_ERROR, "%s: " MANAGERS_FINDING "; " MANAGERS_ADVICE, lock->groups->name, lock->name);
}

/* True if no group of the lock needs the watch, which shows a standby the leader's record. */
static bool all_hold(const struct lock *lock)
{
    const leasehold_group *g = lock->groups;
    while (g && (election_record_is_ours(&g->election) || election_has_work(&g->election)))
        g = g->next_in_lock;
    return !g;
}

/* After the groups got the answer: requests that waited for it can leave now. */
static void go_on(struct lock *lock, const struct verdict *v)
{
    if (lock->groups) {
        lock_watch_expect(lock, v->version.resource_version);
        lock->has_slow_line = lock->has_slow_line && all_hold(lock);
        lock_watch_rest(lock, lock->has_slow_line);
    }
    json_decref(v->object);
    lock_ask(lock);
}

static void on_read(void *user, const struct transport_answer *answer)
{
    struct lock *lock = user;
    struct verdict verdict;
    lock->read = NULL;
    answer = service_screen(lock->service, answer);
    answer_judge_read(lock, answer, &verdict);
    note(lock, answer, &verdict);
    feed_verdict(lock, PENDING_READ, &verdict);
    go_on(lock, &verdict);
}

static void on_write_progress(void *user, leasehold_time)
{
    struct lock *lock = user;
    lock->write_parts++;
    for (leasehold_group *g = lock->groups; g; g = g->next_in_lock)
        if (g->pending[PENDING_WRITE])
            group_step(g, &(struct election_event){ .kind = ELECTION_WRITE_PROGRESS });
}

/* A 401 or 429 is an outage of all locks, and passes. Any other refusal may concern only this lock, as that of a policy or a quota. */
static void notify_balancer(const struct lock *lock, const struct transport_answer *answer, const struct verdict *v)
{
    bool is_refused = v->kind == ELECTION_WRITE_REFUSED && v->failure == ELECTION_FAILURE_REFUSED;
    for (const leasehold_group *g = lock->groups; g; g = g->next_in_lock)
        if (g->pending[PENDING_WRITE])
            balancer_note_write(lock->service->balancer, g, is_refused && answer->status != 401 && answer->status != 429);
}

static void on_write(void *user, const struct transport_answer *answer)
{
    struct lock *lock = user;
    struct verdict verdict;
    lock->write = NULL;
    answer = service_screen(lock->service, answer);
    answer_judge_write(lock, answer, &verdict);
    lock->has_slow_line = lock->write_parts > 1;
    if (lock->dialect->shared)
        write_batch_learn(lock, answer, &verdict);
    note(lock, answer, &verdict);
    note_author(lock, &verdict);
    if (lock->service->balancer)
        notify_balancer(lock, answer, &verdict);
    feed_verdict(lock, PENDING_WRITE, &verdict);
    go_on(lock, &verdict);
}

/* ---- sending ---- */

static void warn_not_sent(struct lock *lock, const char *what, int error)
{
    char text[MESSAGE_MAX];
    snprintf(text, sizeof text, "cannot %s %s %.80s/%.80s: %s", what, lock->dialect->resource, lock->namespace_, lock->name,
             leasehold_strerror(error));
    lock_warn(lock, NULL, text);
}

/* How long a request of this group may take. The answers to a standby may be slow for a long time, so its requests may take twice as long
 * as the last answer, and twice as long after every second time-out. Not after each: where one of several servers hangs, the next
 * connection may lead to another one. */
static int64_t limit_of(const struct lock *lock, const struct election *e, leasehold_time now)
{
    const struct election_settings *s = election_settings(e);
    if (lock->has_slow_line) /* another try would take as long */
        return election_settings_usual_lease_ns(s);

    int64_t limit_ns = election_request_limit(e, now);
    if (election_state(e) != ELECTION_CANDIDATE)
        return limit_ns;

    int64_t grown_ns = time_max(limit_ns << lock->timeouts / 2, 2 * election_round_trip_ns(e));
    return time_min(grown_ns, (election_settings_slow_lease_ns(s) - s->grown_lease_ns) / 4 * 3);
}

/* Sets the time limits of a request for this object (safety rule "time limits"). All groups of the object count, also those that take no
 * part in the request: they must wait until it ends, and one of them may have the least time left. */
static void set_limits(const struct lock *lock, leasehold_time now, struct transport_request *request)
{
    request->limit_ns = request->useful_ns = INT64_MAX;
    for (const leasehold_group *g = lock->groups; g; g = g->next_in_lock) {
        const struct election *e = &g->election;
        bool renews = !lock->has_slow_line && (election_state(e) == ELECTION_LEADER || election_state(e) == ELECTION_FINISHING);
        request->limit_ns = time_min(request->limit_ns, limit_of(lock, e, now));
        int64_t useful_ns = renews ? election_stop_at(e).boot_ns - now.boot_ns : election_settings_usual_lease_ns(election_settings(e));
        request->useful_ns = time_min(request->useful_ns, useful_ns);
    }
}

/* Sends one read for all groups that want one now. */
static void send_read(struct lock *lock)
{
    static const struct transport_handler handler = { .on_answer = on_read };
    leasehold_time now = service_now(lock->service);
    struct transport_request request = { .method = "GET", .protobuf = lock_accepts_protobuf(lock), .priority = TRANSPORT_PRIORITY_LOCK };
    char path[REQUEST_PATH_MAX];
    bool asked = false;
    lock->demand.read = false;
    set_limits(lock, now, &request);
    for (leasehold_group *g = lock->groups; g; g = g->next_in_lock) {
        if (!g->pending[PENDING_READ_NEXT])
            continue;
        request.urgent = request.urgent || election_state(&g->election) == ELECTION_PAUSED;
        /* The election wants an answer soon, or another read: the connection may hang. */
        if (g->read_limit_ns < election_request_limit(&g->election, now))
            request.limit_ns = time_min(request.limit_ns, g->read_limit_ns);
        leasehold_time deadline = demand_deadline(g, now, request.limit_ns);
        request.deadline = asked ? time_earlier(request.deadline, deadline) : deadline;
        asked = true;
        g->pending[PENDING_READ_NEXT] = false;
        g->pending[PENDING_READ] = true;
    }
    if (!asked)
        return; /* the group that wanted the read has left the lock */
    int error = request_lock_path(lock->dialect, lock->namespace_, lock->name, path, sizeof path);
    request.path = path;
    if (error >= 0)
        error = service_start(lock->service, &request, &handler, lock, &lock->read);
    if (error < 0) {
        warn_not_sent(lock, "read", error);
        feed_pending(lock, PENDING_READ, &(struct election_event){ .kind = ELECTION_READ_FAILED, .failure = ELECTION_FAILURE_UNREACHABLE });
    }
}

/* Returns the body of a write: protobuf if the server takes it, and if nothing of the object gets lost in it, else JSON. NULL when out of
 * memory. */
static char *write_body(const struct lock *lock, const json_t *object, size_t *ret_size, const char **ret_type)
{
    char *body = lock->service->has_protobuf && lock_accepts_protobuf(lock) ? protobuf_encode(object, ret_size) : NULL;
    *ret_type = body ? "application/vnd.kubernetes.protobuf" : "application/json";
    return body ? body : object_dump(object, ret_size);
}

/* Writes the path of an update. A standby becomes an heir only if it knows that a Leasehold wrote the record. So with the option outlive,
 * the author must not depend on the User-Agent, which can differ between candidates. */
static int update_path(const struct lock *lock, char ret[REQUEST_PATH_MAX])
{
    const struct election_settings *settings = election_settings(&lock->groups->election);
    bool names_author = settings->outlive_ns && settings->author != RECORD_BY_LEASEHOLD;
    int size = request_lock_path(lock->dialect, lock->namespace_, lock->name, ret, REQUEST_PATH_MAX);
    return size >= 0 && names_author ? managers_append_author(ret, REQUEST_PATH_MAX) : size;
}

static void send_write(struct lock *lock)
{
    static const struct transport_handler handler = { .on_progress = on_write_progress, .on_answer = on_write };
    struct next_write next = lock->demand.write;
    char path[REQUEST_PATH_MAX], message[MESSAGE_MAX];
    size_t size = 0;
    const char *type = NULL;
    char *body = NULL;
    int error = next.error;
    lock->demand.write = (struct next_write){};
    /* Before a new group is added to a shared object, reserve the space that the present groups will still need. */
    if (error == 0 && next.records[RANK_NEWCOMER] > 0 && lock->dialect->reserve)
        error = lock->dialect->reserve(next.object);
    if (error == 0)
        error = next.create ? request_collection_path(lock->dialect, lock->namespace_, path, sizeof path) : update_path(lock, path);
    if (error >= 0 && !(body = write_body(lock, next.object, &size, &type)))
        error = LEASEHOLD_ERR_MEMORY;
    if (error >= 0 && lock_has_pending(lock, PENDING_WRITE)) {
        struct transport_request request = {
            .method = next.create ? "POST" : "PUT",
            .path = path,
            .content_type = type,
            .body = body,
            .body_size = size,
            .protobuf = lock_accepts_protobuf(lock),
            .priority = TRANSPORT_PRIORITY_LOCK,
            .deadline = next.deadline,
        };
        set_limits(lock, service_now(lock->service), &request);
        if (dialect_is_large(size, lock->dialect->kind, lock->name, message, sizeof message))
            lock_warn(lock, NULL, message);
        lock->write_creates = next.create;
        lock->write_parts = 0;
        memcpy(lock->write_batch.sent, next.records, sizeof next.records);
        error = service_start(lock->service, &request, &handler, lock, &lock->write);
    }
    free(body);
    json_decref(next.object);
    if (error < 0) {
        /* Nothing was sent. Report it as if the server could not be reached. */
        warn_not_sent(lock, "write", error);
        feed_pending(lock, PENDING_WRITE,
                     &(struct election_event){ .kind = ELECTION_WRITE_REFUSED, .failure = ELECTION_FAILURE_UNREACHABLE });
    }
}

/* Opens the watch if it is not open yet. If it is already up, notifies the groups that have just begun. */
static void open_watch(struct lock *lock)
{
    bool stands = lock_watch_begin(lock);
    lock->demand.watch = false;
    for (leasehold_group *g = lock->groups; g; g = g->next_in_lock) {
        if (g->pending[PENDING_WATCH_NEXT] && stands)
            group_step(g, &(struct election_event){ .kind = ELECTION_WATCH_UP });
        g->pending[PENDING_WATCH_NEXT] = false;
    }
}

void exchange_send(struct lock *lock)
{
    struct demand *d = &lock->demand;
    if (d->write_given_up) {
        d->write_given_up = false;
        feed_pending(lock, PENDING_WRITE,
                     &(struct election_event){ .kind = ELECTION_WRITE_UNKNOWN, .failure = ELECTION_FAILURE_TIMEOUT, .given_up = true });
    }
    if (d->read && !lock->read)
        send_read(lock);
    /* A write that was given up a moment ago comes first: exchange_send() is called again for it. */
    if (d->turn && !lock->write && !d->write_given_up) {
        d->turn = false;
        write_batch_give_turn(lock);
    }
    if (d->write.object || d->write.error < 0)
        send_write(lock);
    if (d->watch)
        open_watch(lock);
    /* These groups decided on another version of the object than the one at hand, or there was no memory to keep it. After a conflict they
     * read the lock and decide again. */
    feed_pending(lock, PENDING_WRITE_MISSED, &(struct election_event){ .kind = ELECTION_WRITE_CONFLICT });
}

void exchange_leave(struct lock *lock, leasehold_group *g)
{
    memset(g->pending, 0, sizeof g->pending);
    if (!lock_has_pending(lock, PENDING_READ))
        service_cancel(lock->service, &lock->read);
    if (!lock_has_pending(lock, PENDING_WRITE)) {
        service_cancel(lock->service, &lock->write);
        json_decref(lock->demand.write.object);
        lock->demand.write = (struct next_write){};
    }
    lock_ask(lock); /* requests that waited for the cancelled ones can leave now */

    g->lock = NULL;
    if (lock_leave(lock, g)) {
        lock_watch_leave(lock);
        lock_free(lock);
    }
}
