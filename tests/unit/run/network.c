/* What lies between a copy and the server or its peers. */
#include <stdio.h>
#include <string.h>

#include "library/connection.h"
#include "service/features/heirs.h"
#include "stage.h"

#define ADDRESS "10.0.0.1:4041" /* of all copies: the nonce in a message says which one is meant */
enum { BAD_REQUEST = 400, UNAUTHORIZED = 401, FORBIDDEN = 403, TOO_MANY_REQUESTS = 429 };

/* The tool's files refer to this function of the real host, which cannot be linked beside the test double. */
bool connection_asks_plugin(leasehold_service *)
{
    return false;
}

static struct copy *copy_of(const struct member *m)
{
    return m->service->options->log_user;
}

static bool reaches_server(const struct copy *c)
{
    return !c->is_cut_from_server && !c->is_elector_stalled;
}

static bool reaches_peers(const struct copy *c)
{
    return c->elector.service && !c->is_cut_from_peers && !c->is_elector_stalled;
}

/* The name of a lock ends a path, or the selector of a watch. */
static bool is_forbidden(const struct copy *c, const struct transport_call *call)
{
    const char *before[] = { "leases/", "%3D", "=" };
    const char *lock = c->forbidden_writes && strcmp(call->method, "PUT") == 0 ? c->forbidden_writes : c->forbidden_lock;
    for (size_t i = 0; lock && i < sizeof before / sizeof *before; i++)
        for (const char *at = call->path; (at = strstr(at, before[i]));) {
            at += strlen(before[i]);
            if (strcspn(at, "?&") == strlen(lock) && strncmp(at, lock, strlen(lock)) == 0)
                return true;
        }
    return false;
}

static bool is_for_pod(const struct transport_call *call)
{
    return strstr(call->path, "/pods/") != NULL;
}

static bool is_dry_run(const struct transport_call *call)
{
    return strstr(call->path, "?dryRun=All") != NULL;
}

/* Returns the status with which the server rejects the call, or 0. */
static int rejection_of(const struct copy *c, const struct transport_call *call)
{
    if (c->has_lost_token)
        return UNAUTHORIZED;
    if (call->stream && c->stage->refuses_watches)
        return TOO_MANY_REQUESTS;
    if (c->pod_status && is_for_pod(call))
        return c->pod_status;
    if (c->dry_run_answer && is_dry_run(call))
        return BAD_REQUEST;
    return is_forbidden(c, call) ? FORBIDDEN : 0;
}

static bool is_slow_write(const struct stage *s, const struct transport_call *call)
{
    return s->write_ms && strcmp(call->method, "PUT") == 0;
}

static int start_call(void *member, const struct transport_request *request, const struct transport_handler *handler, void *user,
                      struct transport_call **ret_call)
{
    struct copy *c = copy_of(member);
    int error = world_transport.start(member, request, handler, user, ret_call);
    if (error != 0)
        return error;

    bool is_slow = is_slow_write(c->stage, *ret_call);
    if (is_slow)
        c->write_due_ms = c->stage->now_ms + c->stage->write_ms;
    (*ret_call)->taken = is_slow || !reaches_server(c) || rejection_of(c, *ret_call) || c->stage->failing_percent;
    if (is_for_pod(*ret_call)) {
        c->pod_requests++;
        c->pod_writes += !is_dry_run(*ret_call);
        (*ret_call)->taken |= c->pod_hangs;
    }
    return 0;
}

static leasehold_time read_clocks(void *member)
{
    leasehold_time now = world_transport.now(member);
    now.wall_ns += copy_of(member)->wall_offset_ns;
    return now;
}

/* Returns the key with which the real host signs or checks a message, or NULL if it drops the message. */
static const char *key_for(const struct copy *c, const char *text, size_t size)
{
    return c->line.config.election.without_key_file ? heirs_key(c->elector.service, text, size) : "";
}

static void send_datagram(void *copy, const char *, const char *text, size_t size)
{
    const struct copy *c = copy;
    struct stage *s = c->stage;
    const char *key = reaches_peers(c) ? key_for(c, text, size) : NULL;
    if (!key)
        return;

    STAGE_EXPECT(s, s->datagram_count < STAGE_DATAGRAMS_MAX);
    struct datagram *d = &s->datagrams[s->datagram_count++];
    memcpy(d->text, text, size);
    d->size = size;
    snprintf(d->key, sizeof d->key, "%s", key);
}

void network_connect(struct copy *c)
{
    static struct transport_operations operations;
    operations = world_transport;
    operations.start = start_call;
    operations.now = read_clocks;

    struct service_host *host = &c->elector.service->host;
    host->transport.operations = &operations;
    host->peers = (struct service_peers){ .send = send_datagram, .address = ADDRESS, .place = c->machine, .data = c };
}

/* A watch that is cut falls silent, and breaks when the cut ends. Returns true if the call has got an answer. */
static bool disturb(struct world *w, struct transport_call *call)
{
    const struct copy *c = copy_of(call->member);
    struct stage *s = c->stage;
    if (call->watch && (!reaches_server(c) || s->refuses_watches)) {
        store_watch_close(call->watch);
        call->watch = NULL;
        call->taken = true;
    }
    if (call->watch || !reaches_server(c))
        return false;

    if (is_slow_write(s, call) && !w->hangs) {
        call->taken = s->now_ms < c->write_due_ms;
        return false;
    }

    struct transport_answer answer = { .body = "", .received = world_now(w), .message = "" };
    if (call->expires_ns == LEASEHOLD_NEVER && call->taken) {
        answer.outcome = TRANSPORT_BROKEN;
        answer.status = 200;
    } else if (rejection_of(c, call)) {
        answer.outcome = TRANSPORT_ANSWERED;
        answer.status = rejection_of(c, call);
        answer.body = c->dry_run_answer && is_dry_run(call) ? c->dry_run_answer : "";
        answer.body_size = strlen(answer.body);
    } else if (s->failing_percent && call->taken && !w->hangs) {
        call->taken = stage_random(s, 100) < s->failing_percent;
        if (!call->taken)
            return false;
        answer.outcome = TRANSPORT_ANSWERED;
        answer.status = s->failing_status;
    } else {
        return false;
    }
    world_answer(call, &answer);
    return true;
}

static bool accepts(const struct copy *c, const struct datagram *d)
{
    const char *key = reaches_peers(c) && !c->is_deaf_to_peers ? key_for(c, d->text, d->size) : NULL;
    return key && strcmp(key, d->key) == 0;
}

static void deliver_datagrams(struct stage *s)
{
    for (int i = 0; i < s->datagram_count; i++)
        for (struct copy *c = s->copies; c < s->copies + STAGE_COPIES_MAX; c++)
            if (accepts(c, &s->datagrams[i]))
                heirs_receive(c->elector.service, ADDRESS, s->datagrams[i].text, s->datagrams[i].size);
    s->datagram_count = 0;
}

void network_step(struct stage *s)
{
    if (!s->holds_datagrams)
        deliver_datagrams(s);

    struct world *w = host_enter(s->server);
    for (struct transport_call *call = w->calls; call;) /* a test may also open services that belong to no copy */
        call = copy_of(call->member) && disturb(w, call) ? w->calls : call->next;
    host_leave(w);
}
