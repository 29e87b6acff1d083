#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/bug.h"
#include "base/clock.h"
#include "base/fd.h"
#include "base/list.h"
#include "base/time_text.h"
#include "service_state/liveness_error.h"
#include "status_server/internal.h"
#include "service/features/rollout.h"
#include "service/group.h"
#include "service/features/heirs_report.h"
#include "service/metrics.h"
#include "wire/object.h"

#define JSON_TYPE "application/json"
#define EVENTS_TYPE "text/event-stream"
#define TEXT_TYPE "text/plain; charset=utf-8"
/* Prometheus requests this content type, and its older versions understand it, too. */
#define METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"
#define KUBELET_AGENT "kube-probe/" /* its version follows */

/* ---- answers ---- */

static void reply_text(struct httpd_connection *c, int code, const char *text)
{
    httpd_reply(c, code, TEXT_TYPE, NULL, text, strlen(text));
}

/* Takes over `object`. */
static void reply_json(struct httpd_connection *c, int code, json_t *object)
{
    char *text = object ? json_dumps(object, JSON_COMPACT) : NULL;
    json_decref(object);
    if (text)
        httpd_reply(c, code, JSON_TYPE, NULL, text, strlen(text));
    else
        reply_text(c, 500, "out of memory\n");
    free(text);
}

/* ---- /leader, / ---- */

/* What a client asks. */
struct question {
    leasehold_group *group;
    int64_t step_ns; /* how long the client wants to work after a positive answer, or GRANTS_STEP */
};

struct answer {
    bool leads;
    struct leasehold_term term;
    int64_t valid_ns, until_ns; /* how long the client may work, and until when; 0: it may not, or nothing is granted */
};

/* Decides whether the answer says that this process leads. */
static struct answer decide(const struct status_server *p, const struct question *q)
{
    struct answer a = { .term = { .size = sizeof a.term } };
    int64_t asked_ns = clock_ns(CLOCK_BOOTTIME); /* before the look at the term: the grant counts from here */
    a.leads = leasehold_group_term(q->group, &a.term) == 1;
    if (!p->grants)
        a.leads = a.leads && q->step_ns <= 0;
    else if (a.leads && (a.until_ns = grants_give(p->grants, asked_ns, q->step_ns)))
        a.valid_ns = a.until_ns - asked_ns;
    else
        a.leads = false;
    return a;
}

/* Writes the leader's identity. A program that compares it with its own name must not find that name without a grant. */
static void name_leader(const struct status_server *p, const struct question *q, bool leads, char ret[256])
{
    ret[0] = '\0';
    leasehold_group_leader(q->group, ret, 256);
    if (p->grants && !leads && strcmp(ret, leasehold_group_identity(q->group)) == 0)
        ret[0] = '\0';
}

static json_t *describe(const struct status_server *p, const struct question *q, bool *ret_leads)
{
    const leasehold_group *g = q->group;
    char leader[256], address[64] = "";
    struct leasehold_record record = { .size = sizeof record };
    struct answer a = decide(p, q);
    name_leader(p, q, a.leads, leader);
    if (leader[0])
        leasehold_group_leader_address(g, address, sizeof address);
    leasehold_group_record(g, &record);
    const char *token = a.leads ? a.term.token : leader[0] && strcmp(record.holder, leader) == 0 ? record.token : "";
    *ret_leads = a.leads;
    return json_pack("{s:s, s:s, s:b, s:o, s:o, s:o, s:o, s:I, s:I}", "group", leasehold_group_name(g), "identity",
                     leasehold_group_identity(g), "leading", a.leads, "holder", object_text_or_null(leader), "address",
                     object_text_or_null(address), "fencing_token", object_text_or_null(token), "lock_uid",
                     object_text_or_null(a.leads ? a.term.lock_uid : record.lock_uid), "valid_for_ms", (json_int_t)(a.valid_ns / 1000000),
                     "valid_until_boottime_ns", (json_int_t)a.until_ns);
}

/* Returns the group that this process leads, or else the first. With `run --one-of` it leads one group at a time. */
static leasehold_group *foremost(const struct status_server *p)
{
    for (size_t i = 0; i < p->group_count; i++)
        if (leasehold_group_is_leading(p->groups[i]))
            return p->groups[i];
    return p->groups[0];
}

static leasehold_group *find_group(const struct status_server *p, const char *name, size_t length)
{
    for (size_t i = 0; i < p->group_count; i++)
        if (strlen(leasehold_group_name(p->groups[i])) == length && memcmp(name, leasehold_group_name(p->groups[i]), length) == 0)
            return p->groups[i];
    return NULL;
}

/* Reads "group=NAME&for=DURATION". Each part may be missing. Returns an error message, or NULL. Neither value contains anything that is
 * escaped in a query. */
static const char *read_question(const struct status_server *p, const char *query, struct question *ret)
{
    static const char group[] = "group=", duration[] = "for=";
    *ret = (struct question){ .group = foremost(p), .step_ns = GRANTS_STEP };
    while (query && *query) {
        size_t length = strcspn(query, "&");
        char text[32];
        const char *why;
        if (strncmp(query, duration, sizeof duration - 1) == 0) {
            snprintf(text, sizeof text, "%.*s", (int)(length - (sizeof duration - 1)), query + sizeof duration - 1);
            if (time_text_duration_parse(text, &ret->step_ns, &why) < 0)
                return "write ?for=DURATION with a unit, as in ?for=500ms\n";
        } else if (strncmp(query, group, sizeof group - 1) != 0 ||
                   !(ret->group = find_group(p, query + sizeof group - 1, length - (sizeof group - 1)))) {
            return "there is no such group here; write ?group=NAME\n";
        }
        query += length + (query[length] == '&');
    }
    return NULL;
}

/* Returns true and a message if even a leader that renews in time cannot always grant this much. */
static bool is_too_long(const struct status_server *p, int64_t step_ns, char message[MESSAGE_MAX])
{
    const int64_t tenth_ns = 100000000, longest_ns = p->grants ? p->grants->longest_ns : 0;
    char asked[SETTING_DURATION_MAX], longest[SETTING_DURATION_MAX];
    if (step_ns <= longest_ns)
        return false;

    setting_duration_text(step_ns, asked);
    setting_duration_text(longest_ns / tenth_ns * tenth_ns, longest);
    if (p->grants)
        snprintf(message, MESSAGE_MAX, "/leader?for=%s is too long: request less than %s, or raise --renew-deadline", asked, longest);
    else
        snprintf(message, MESSAGE_MAX, "/leader?for=%s is too long: `run` promises no time; use `leasehold sidecar`", asked);
    return true;
}

/* Lets the election's loop log the message. Only the first one is logged, so that clients cannot fill the log. */
static void complain(struct status_server *p, const char *message)
{
    pthread_mutex_lock(&p->lock);
    if (!p->complaint[0]) {
        snprintf(p->complaint, sizeof p->complaint, "%s", message);
        fd_wake(p->ask_fd);
    }
    pthread_mutex_unlock(&p->lock);
}

static void answer_leader(struct status_server *p, struct httpd_connection *c, const char *query)
{
    struct question q;
    bool leads = false;
    const char *error = read_question(p, query, &q);
    if (error) {
        reply_text(c, 404, error);
        return;
    }
    json_t *object = describe(p, &q, &leads);
    char message[MESSAGE_MAX];
    if (!leads && is_too_long(p, q.step_ns, message)) {
        json_object_set_new(object, "error", json_string(message));
        complain(p, message);
    }
    reply_json(c, leads ? 200 : 503, object);
}

static void answer_root(struct status_server *p, struct httpd_connection *c, const char *)
{
    char leader[256];
    struct question q = { .group = foremost(p), .step_ns = GRANTS_STEP };
    name_leader(p, &q, decide(p, &q).leads, leader);
    reply_json(c, 200, json_pack("{s:s?}", "name", leader));
}

/* Returns a timer that repeats until the caller frees it, or NULL if there is no memory. Each client that waits has its own timer, so that
 * no other client can postpone it. */
static struct event *start_timer(struct status_server *p, int seconds, event_callback_fn callback, void *user)
{
    struct event *timer = event_new(p->base, -1, EV_PERSIST, callback, user);
    if (timer && event_add(timer, &(struct timeval){ .tv_sec = seconds }) != 0) {
        event_free(timer);
        return NULL;
    }
    return timer;
}

/* ---- /livez, /readyz ---- */

static void forget_waiter(void *user)
{
    struct status_server_waiter *w = user;
    LIST_DROP(w->status_server->waiters, w);
    event_free(w->timeout);
    free(w);
}

/* True if the election's loop has run since the request arrived. */
static bool has_loop_turned(const struct status_server_waiter *w)
{
    struct status_server *p = w->status_server;
    pthread_mutex_lock(&p->lock);
    bool has_turned = w->question <= p->turned;
    pthread_mutex_unlock(&p->lock);
    return has_turned;
}

/* Frees `w`. */
static void answer_waiter(struct status_server_waiter *w, bool alive)
{
    struct httpd_connection *c = w->connection;
    httpd_expect(c, NULL, NULL, NULL);
    forget_waiter(w);
    char liveness_error[MESSAGE_MAX], line[MESSAGE_MAX + 1];
    if (alive && liveness_error_get(liveness_error)) {
        snprintf(line, sizeof line, "%s\n", liveness_error);
        reply_text(c, 503, line);
    } else if (alive) {
        reply_text(c, 200, "ok\n");
    } else {
        reply_text(c, 503, "the election has not responded for 5 seconds\n");
    }
}

static void on_waiter_timeout(evutil_socket_t, short, void *waiter)
{
    answer_waiter(waiter, has_loop_turned(waiter));
}

static void answer_livez(struct status_server *p, struct httpd_connection *c, const char *)
{
    struct status_server_waiter *w = calloc(1, sizeof *w);
    struct event *timeout = w ? start_timer(p, STATUS_SERVER_PATIENCE_S, on_waiter_timeout, w) : NULL;
    if (!timeout) {
        free(w);
        reply_text(c, 503, "out of memory\n");
        return;
    }
    pthread_mutex_lock(&p->lock);
    *w = (struct status_server_waiter){ .status_server = p, .connection = c, .question = ++p->asked, .timeout = timeout };
    pthread_mutex_unlock(&p->lock);
    LIST_ADD(p->waiters, w);
    httpd_expect(c, forget_waiter, NULL, w);
    fd_wake(p->ask_fd);
}

static void serve_waiters(struct status_server *p)
{
    for (struct status_server_waiter *w = p->waiters, *next; w; w = next) {
        next = w->next;
        if (has_loop_turned(w))
            answer_waiter(w, true);
    }
}

/* Returns true and a line with the reason if the group cannot take part in its election. */
static bool lacks_election(leasehold_group *g, char ret[MESSAGE_MAX + 1])
{
    struct leasehold_record record = { .size = sizeof record };
    bool has_read = leasehold_group_record(g, &record) == 1;

    BUG_UNLESS(mutex_lock(g->mutex) == 0);
    bool lacks = !has_read || g->has_used_former_lock;
    if (lacks)
        snprintf(ret, MESSAGE_MAX + 1, "%s\n", g->refusal ? g->refusal : "the lock has not been read yet");
    mutex_unlock(g->mutex);
    return lacks;
}

static void answer_readyz(struct status_server *p, struct httpd_connection *c, const char *query)
{
    char why[MESSAGE_MAX], line[MESSAGE_MAX + 1];
    bool by_worker = query && strcmp(query, "worker") == 0;
    for (size_t i = 0; i < p->group_count; i++) {
        if (lacks_election(p->groups[i], line)) {
            reply_text(c, 503, line);
            return;
        }
        if (heirs_lack_lock(p->groups[i])) {
            snprintf(line, sizeof line, "Lease %s does not exist, and with outlive-key-file no candidate creates it\n",
                     leasehold_group_lock_name(p->groups[i]));
            reply_text(c, 503, line);
            return;
        }
    }

    bool is_ready = p->group_count == 0 || rollout_is_ready(p->groups[0], by_worker, why);
    snprintf(line, sizeof line, "%s\n", is_ready ? "ok" : why);
    reply_text(c, is_ready ? 200 : 503, line);
}

/* ---- /metrics ---- */

static void answer_metrics(struct status_server *p, struct httpd_connection *c, const char *)
{
    struct metrics_row *rows = calloc(p->group_count, sizeof *rows);
    char *text = NULL;
    size_t size = 0;
    FILE *to = rows ? open_memstream(&text, &size) : NULL;
    for (size_t i = 0; to && i < p->group_count; i++) {
        char leader[256] = "";
        rows[i].group = leasehold_group_name(p->groups[i]);
        rows[i].leading = leasehold_group_is_leading(p->groups[i]);
        rows[i].knows_leader = leasehold_group_leader(p->groups[i], leader, sizeof leader) > 0;
        rows[i].started_s = p->started_s;
        rows[i].has_worker = p->has_worker;
        rows[i].is_worker_ready = p->is_worker_ready;
        rows[i].figures.size = sizeof rows[i].figures;
        leasehold_group_statistics(p->groups[i], &rows[i].figures);
        if (mutex_lock(p->groups[i]->mutex) == 0) {
            group_fill_metrics(p->groups[i], &rows[i]);
            mutex_unlock(p->groups[i]->mutex);
        }
    }
    if (to)
        metrics_write(to, rows, p->group_count, LEASEHOLD_VERSION_STRING);
    if (to && fclose(to) == 0)
        httpd_reply(c, 200, METRICS_TYPE, NULL, text, size);
    else
        reply_text(c, 503, "out of memory\n");
    free(text);
    free(rows);
}

/* ---- /events ---- */

static void forget_reader(void *user)
{
    struct status_server_reader *r = user;
    LIST_DROP(r->status_server->readers, r);
    r->status_server->reader_count--;
    if (r->relies)
        grants_leave(r->status_server->grants, clock_ns(CLOCK_BOOTTIME));
    event_free(r->heartbeat);
    free(r);
}

/* Proxies and clients end a stream that is silent for long. */
static void on_heartbeat(evutil_socket_t, short, void *connection)
{
    static const char comment[] = ":\n\n";
    httpd_chunk(connection, comment, sizeof comment - 1);
}

/* Sends the present leader of each group. `step_ns` is that of struct question. */
static void send_present(struct status_server *p, struct httpd_connection *c, int64_t step_ns)
{
    for (size_t i = 0; i < p->group_count; i++) {
        bool leads;
        json_t *object = describe(p, &(struct question){ .group = p->groups[i], .step_ns = step_ns }, &leads);
        char *text = object ? json_dumps(object, JSON_COMPACT) : NULL;
        char *line = NULL;
        int size = text ? asprintf(&line, "event: present\ndata: %s\n\n", text) : -1;
        if (size > 0)
            httpd_chunk(c, line, (size_t)size);
        free(size > 0 ? line : NULL);
        free(text);
        json_decref(object);
    }
}

static void answer_events(struct status_server *p, struct httpd_connection *c, const char *query)
{
    int64_t step_ns = query && strcmp(query, "for=0") == 0 ? 0 : GRANTS_STEP;
    if (p->reader_count == p->readers_max) {
        char line[MESSAGE_MAX];
        snprintf(line, sizeof line, "/events has %zu readers already, which is the limit\n", p->readers_max);
        reply_text(c, 503, line);
        return;
    }
    struct status_server_reader *r = calloc(1, sizeof *r);
    struct event *heartbeat = r ? start_timer(p, STATUS_SERVER_KEEPALIVE_S, on_heartbeat, c) : NULL;
    if (!heartbeat) {
        free(r);
        reply_text(c, 503, "out of memory\n");
        return;
    }
    pthread_mutex_lock(&p->lock);
    *r = (struct status_server_reader){
        .status_server = p, .connection = c, .heartbeat = heartbeat, .next_line = p->line_count, .relies = p->grants && step_ns != 0
    };
    pthread_mutex_unlock(&p->lock);
    LIST_ADD(p->readers, r);
    p->reader_count++;
    if (r->relies)
        grants_listen(p->grants);
    httpd_expect(c, forget_reader, NULL, r);
    httpd_stream(c, EVENTS_TYPE);
    send_present(p, c, step_ns);
}

/* Sends the events that a reader has not received. Returns false if it is too far behind. Call it with the lock held. */
static bool send_lines(struct status_server *p, struct status_server_reader *r)
{
    enum { BACKLOG_BYTES_MAX = 256 * 1024 };
    if (p->line_count - r->next_line > STATUS_SERVER_LINES_MAX || httpd_backlog(r->connection) > BACKLOG_BYTES_MAX)
        return false;
    for (; r->next_line < p->line_count; r->next_line++) {
        const struct status_server_line *line = &p->lines[r->next_line % STATUS_SERVER_LINES_MAX];
        httpd_chunk(r->connection, line->text, line->size);
    }
    return true;
}

static void serve_readers(struct status_server *p)
{
    for (struct status_server_reader *r = p->readers, *next; r; r = next) {
        next = r->next;
        pthread_mutex_lock(&p->lock);
        bool keeps_up = send_lines(p, r);
        pthread_mutex_unlock(&p->lock);
        if (!keeps_up) {
            /* Disconnect it. When it connects again, it first gets the present leaders. */
            struct httpd_connection *c = r->connection;
            forget_reader(r);
            httpd_abort(c, true);
        }
    }
}

void status_server_serve(struct status_server *p)
{
    serve_waiters(p);
    serve_readers(p);
}

/* ---- paths ---- */

static const struct {
    const char *path;
    void (*answer)(struct status_server *p, struct httpd_connection *c, const char *query);
} endpoints[] = {
    { "/", answer_root },       { "/events", answer_events },   { "/healthz", answer_livez }, { "/leader", answer_leader },
    { "/livez", answer_livez }, { "/metrics", answer_metrics }, { "/readyz", answer_readyz },
};

/* A monitor that asks the same paths must not hide that the kubelet has stopped. But a probe can have another User-Agent. */
static void note_probe(struct status_server *p, const struct httpd_request *request)
{
    const char *agent = httpd_header_value(request, "User-Agent");
    bool is_kubelet = agent && strncmp(agent, KUBELET_AGENT, strlen(KUBELET_AGENT)) == 0;
    p->knows_kubelet |= is_kubelet;
    if (is_kubelet || !p->knows_kubelet)
        p->probed_ns = clock_ns(CLOCK_BOOTTIME);
}

void probe_answer(void *user, struct httpd_connection *c, const struct httpd_request *request)
{
    const char *query = strchr(request->target, '?');
    size_t length = query ? (size_t)(query - request->target) : strlen(request->target);
    bool head = strcmp(request->method, "HEAD") == 0;
    if (strcmp(request->method, "GET") != 0 && !head) {
        httpd_reply(c, 405, TEXT_TYPE, "Allow: GET, HEAD\r\n", "only GET and HEAD\n", strlen("only GET and HEAD\n"));
        return;
    }
    for (size_t i = 0; i < sizeof endpoints / sizeof *endpoints; i++) {
        if (strlen(endpoints[i].path) == length && memcmp(endpoints[i].path, request->target, length) == 0) {
            if (endpoints[i].answer == answer_livez || endpoints[i].answer == answer_readyz)
                note_probe(user, request);
            if (head && endpoints[i].answer == answer_events)
                httpd_reply(c, 200, EVENTS_TYPE, NULL, "", 0);
            else
                endpoints[i].answer(user, c, query ? query + 1 : NULL);
            return;
        }
    }
    reply_text(c, 404, "this server has /livez, /readyz, /leader, /events, /metrics and /\n");
}
