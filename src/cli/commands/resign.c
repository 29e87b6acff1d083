/* `leasehold resign` and `transfer`: request the leader of a lock to hand it over, and wait for the next leader.
 *
 * `transfer` first offers the lock to the named candidate (wire/handover.h). The leader receives the request only after that candidate has
 * accepted.
 *
 * Without --timeout, the time limit starts again for as long as the leader notes that its work is stopping (wire/stopping.h). */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/time.h"
#include "cli/client/lock_view.h"
#include "cli/commands/commands.h"
#include "cli/client/api.h"
#include "cli/output/log.h"
#include "service/group.h"
#include "service/lock.h"
#include "wire/dialect.h"
#include "wire/handover.h"
#include "wire/note.h"
#include "wire/object.h"
#include "wire/request.h"
#include "wire/stopping.h"

enum { FLAG_TIMEOUT, FLAG_TO, FLAGS };
enum { TERM_IS_OVER = -1 }; /* not an exit code: another term has begun, so start again with that one */
constexpr int64_t TIMEOUT_NS = 60 * NS_PER_S;
constexpr int64_t POLL_NS = 100 * NS_PER_MS;
constexpr int64_t SOON_NS = 5 * NS_PER_MS; /* the pause before the first check for an answer, which takes two round trips */
/* Another candidate acquires a released lock within a few round trips. If none has after this time, there may be none. */
constexpr int64_t FREE_NS = 500 * NS_PER_MS;
constexpr int64_t QUIET_NS = 10 * NS_PER_S; /* a shorter wait for a leader's work needs no explanation */
constexpr int64_t OFFER_MIN_NS = 5 * NS_PER_S;
constexpr int64_t OFFER_USUAL_NS = 15 * NS_PER_S; /* without --timeout; a lease that has grown with the time to stop delays no answer */
constexpr int64_t WITHDRAW_NS = 2 * NS_PER_S;

#define TIMEOUT_HELP "how long to wait for the handover; without this option, also for as long as the leader is stopping [60s]"

const struct setting resign_flags[FLAGS] = {
    [FLAG_TIMEOUT] = { "timeout", 0, "DURATION", .help = TIMEOUT_HELP },
};

const struct setting transfer_flags[FLAGS + 1] = {
    [FLAG_TIMEOUT] = { "timeout", 0, "DURATION", .help = TIMEOUT_HELP },
    [FLAG_TO] = { "to", 0, "IDENTITY", .help = "the next leader: its identity, or the name of its Pod" },
};

/* What the newest renewal says about the leader's work. */
struct renewal {
    int64_t stamp_us;
    int64_t stops_until_ns; /* the work counts as stopping until then, by our clock; 0: the renewal has no such note */
};

struct client {
    const char *command, *group;
    struct api *api;
    const struct dialect *dialect;
    char path[REQUEST_PATH_MAX]; /* path of the lock */
    struct handover request;     /* its token is 0 until the term is known */
    char holder[256];            /* the leader of that term; "": not known yet */
    int64_t acquired_us;         /* when that term began, by the record */
    struct lock_view lock;
    struct renewal renewal;
    int64_t until_ns;
    bool has_timeout; /* --timeout was given, so until_ns never moves */
    bool has_explained_stop;
};

/* ---- the request ---- */

static int connect_to(struct client *c, const struct arguments *a)
{
    char message[MESSAGE_MAX];
    if (api_open(a, &(struct patience){ .until_ns = c->until_ns }, &c->api, message) == 0)
        return EXIT_OK;
    cli_log(c->command, "%s", message);
    return EXIT_FAILED;
}

/* Writes the request or offer `h` into the lock object, or removes the present one if `h` is NULL. Returns false when out of memory. Free
 * *answer with api_answer_clear(). */
static bool patch(const struct client *c, const struct handover *h, int64_t timeout_ns, struct api_answer *ret)
{
    char *text = h ? handover_format(h) : NULL;
    json_t *patch = text || !h ? note_patch(c->dialect, c->group, c->dialect->handover_note, text) : NULL;
    char *body = patch ? json_dumps(patch, JSON_COMPACT) : NULL;
    if (body)
        api_request(c->api, "PATCH", c->path, "application/merge-patch+json", body, timeout_ns, ret);
    json_decref(patch);
    free(text);
    bool sent = body != NULL;
    free(body);
    return sent;
}

static int write_request(const struct client *c, const struct handover *h)
{
    struct api_answer answer = {};
    if (!patch(c, h, c->until_ns - now_ns(), &answer)) {
        cli_log(c->command, "out of memory");
        return EXIT_FAILED;
    }
    int code = answer.status == 200 ? EXIT_OK : api_complain(c->command, c->api, c->dialect, "patch", &answer);
    api_answer_clear(&answer);
    return code;
}

/* ---- a leader that is stopping ---- */

/* A leader that has died or is cut off leaves its note behind. So a note counts for one lease after we have seen its renewal, and not for
 * the long lease of --outlive. */
static bool is_stopping(struct client *c, const leasehold_group *g)
{
    const struct record *r = election_record(&g->election);
    if (r->renew_us != c->renewal.stamp_us) {
        json_t *object = lock_copy_object(g->lock);
        bool has_note = stopping_read(c->dialect, object, c->group, r) != 0;
        json_decref(object);
        c->renewal = (struct renewal){ r->renew_us, has_note ? time_sum(now_ns(), time_from_ms(record_short_lease_ms(r))) : 0 };
    }
    return r->kind == RECORD_HELD && now_ns() < c->renewal.stops_until_ns;
}

/* The next leader gets the whole default time after the stop. */
static void allow_for_stop(struct client *c, int64_t waited_ns)
{
    if (!c->has_timeout)
        c->until_ns = now_ns() + TIMEOUT_NS;
    if (c->has_explained_stop || waited_ns < QUIET_NS)
        return;

    c->has_explained_stop = true;
    cli_log(c->command, "%s is stopping; waiting until its work has ended and it releases %s%s", c->holder, c->group,
            c->has_timeout ? "" : " (--timeout sets a limit)");
}

/* ---- the leader before and after ---- */

/* Reads the leader and its term. The record contains the token only after the first renewal. Before that, the version of the lock stands
 * for it (wire/handover.h). Returns -1 to wait longer, or an exit code. */
static int read_term(struct client *c, const leasehold_group *g)
{
    const struct leasehold_record *r = &c->lock.record;
    if (!lock_view_read(g, &c->lock))
        return -1;

    if (r->state == LEASEHOLD_RECORD_ABSENT) {
        cli_log(c->command, "there is no lock %s/%s in namespace %s", leasehold_group_lock(g), leasehold_group_lock_name(g),
                leasehold_group_namespace(g));
        return EXIT_NO_LOCK;
    }
    if (r->state != LEASEHOLD_RECORD_HELD || !c->lock.leader[0]) {
        cli_log(c->command, "nobody leads %s, so there is nothing to hand over", c->group);
        return EXIT_NO_LEADER;
    }
    memcpy(c->holder, r->holder, sizeof c->holder);
    c->acquired_us = r->acquired_us;
    c->request.inexact = !r->token[0];
    c->request.token = r->token[0] ? strtoull(r->token, NULL, 10) : r->resource_version;
    if (c->lock.doubted)
        return -1;
    if (r->is_leasehold)
        return EXIT_OK;
    cli_log(c->command, "%s leads %s, but is not a Leasehold and cannot be asked: stop it in its own way", c->holder, c->group);
    return EXIT_FAILED;
}

/* Waits for the next event, but at most `pause_ns`, since a renewal causes no event. Returns -1 to continue, 0 if the time is over, or an
 * exit code. */
static int await_event(const struct client *c, struct session *s, int64_t pause_ns, const leasehold_event **ret)
{
    int result = session_next(s, time_min(now_ns() + pause_ns, c->until_ns), ret);
    if (result < 0)
        return EXIT_FAILED;
    if (result == 0 && s->signalled)
        return 128 + s->signalled;
    return result == 1 || now_ns() < c->until_ns ? -1 : 0;
}

static int await_term(struct client *c, struct session *s, const leasehold_group *g)
{
    for (;;) {
        const leasehold_event *e = NULL;
        int code = read_term(c, g);
        if (code >= 0)
            return code;
        int result = await_event(c, s, POLL_NS, &e);
        if (result > 0)
            return result;
        if (e && !c->holder[0] && session_is_refused(s, e))
            return EXIT_FAILED;
        if (result == 0 && c->lock.doubted)
            cli_log(c->command, "nobody seems to lead %s: %s is the holder, but has not renewed since", c->group, c->holder);
        else if (result == 0)
            session_complain_of_time(s);
        if (result == 0)
            return EXIT_FAILED;
    }
}

/* True if there is a leader in a later term. */
static bool has_next_leader(const struct client *c, const leasehold_group *g, char leader[256])
{
    struct leasehold_record r = { .size = sizeof r };
    leader[0] = '\0';
    leasehold_group_leader(g, leader, 256);
    leasehold_group_record(g, &r);
    return leader[0] && (strcmp(leader, c->holder) != 0 || r.acquired_us != c->acquired_us);
}

static int complain_of_time(struct client *c, const leasehold_group *g, const char *leader)
{
    if (is_stopping(c, g))
        cli_log(c->command, "%s is still stopping after --timeout; it releases %s when its work has ended", leader, c->group);
    else
        cli_log(c->command, "%s %s within --timeout", leader[0] ? leader : "nobody", leader[0] ? "still leads" : "took the lock");
    return EXIT_FAILED;
}

/* Waits until there is a leader in a later term. Returns TERM_IS_OVER and that leader, or an exit code. */
static int await_next_leader(struct client *c, struct session *s, const leasehold_group *g, char leader[256])
{
    int64_t begin_ns = now_ns(), free_since_ns = 0;
    bool warned = false;
    for (;;) {
        const leasehold_event *e = NULL;
        if (has_next_leader(c, g, leader))
            return TERM_IS_OVER;
        if (is_stopping(c, g))
            allow_for_stop(c, now_ns() - begin_ns);
        if (!free_since_ns && !leader[0])
            free_since_ns = now_ns();
        if (!warned && !leader[0] && now_ns() - free_since_ns >= FREE_NS) {
            cli_log(c->command, "%s has released %s; waiting for the next leader, which is %s again if there is no other candidate",
                    c->holder, c->group, c->holder);
            warned = true;
        }
        int result = await_event(c, s, POLL_NS, &e);
        if (result > 0)
            return result;
        if (result == 0)
            return complain_of_time(c, g, leader);
    }
}

static int await_handover(struct client *c, struct session *s, const leasehold_group *g)
{
    char leader[256];
    int code = await_next_leader(c, s, g, leader);
    if (code != TERM_IS_OVER)
        return code;

    puts(leader);
    bool as_requested = !c->request.to[0] || handover_means(c->request.to, leader);
    if (!as_requested)
        cli_log(c->command, "%s leads now, and not %s: is that a candidate of %s?", leader, c->request.to, c->group);
    return as_requested ? EXIT_OK : EXIT_FAILED;
}

/* ---- the offer ---- */

/* Reads the request or offer that the lock object contains for this group. Fills *ret with zeros if there is none. Prints errors only if
 * `complains` is set. */
static int read_lock(const struct client *c, int64_t timeout_ns, bool complains, struct handover *ret)
{
    struct api_answer answer;
    json_t *object = NULL;
    *ret = (struct handover){};
    api_request(c->api, "GET", c->path, NULL, NULL, timeout_ns, &answer);
    int code = answer.status == 200 && object_parse(answer.body, answer.size, &object) == 0 ? EXIT_OK : EXIT_FAILED;
    if (code != EXIT_OK && complains)
        api_complain(c->command, c->api, c->dialect, "get", &answer);
    if (object)
        handover_read(c->dialect, object, c->group, ret);
    json_decref(object);
    api_answer_clear(&answer);
    return code;
}

/* How long a candidate can take to answer an offer. Without a watch, it reads the lock once in its retry period. The lock does not show
 * that period, but valid settings keep it below the lease duration. */
static int64_t longest_answer_ns(const struct client *c)
{
    return time_max(c->lock.short_lease_ns, OFFER_MIN_NS);
}

static int complain_of_silence(const struct client *c, int64_t waited_ns)
{
    bool was_cut = waited_ns < longest_answer_ns(c);
    cli_log(c->command, "no candidate of %s has answered to the name %s: %s was not asked to hand over%s", c->group, c->request.to,
            c->holder, was_cut ? "; if the name is right, and that candidate has no watch, raise --timeout" : "");
    if (strncmp(c->request.to, "pod/", 4) == 0) /* from `kubectl get pods -o name`; it is kept, since an identity may begin like this */
        cli_log(c->command, "give the name of the Pod without 'pod/'");
    return EXIT_FAILED;
}

/* Waits for the answer to the offer. Returns EXIT_OK if the named candidate has accepted, TERM_IS_OVER to start again with the next term,
 * or another exit code. */
static int await_answer(const struct client *c, struct session *s, const leasehold_group *g, const char *id)
{
    int64_t begin_ns = now_ns();
    int64_t wait_ns = time_min(longest_answer_ns(c), (c->until_ns - begin_ns) / 2); /* the handover needs the other half */
    wait_ns = c->has_timeout ? wait_ns : time_min(wait_ns, OFFER_USUAL_NS);
    int64_t until_ns = begin_ns + wait_ns;

    for (int64_t pause_ns = SOON_NS;; pause_ns = pause_ns < POLL_NS ? 2 * pause_ns : POLL_NS) {
        const leasehold_event *e = NULL;
        struct handover h;
        char leader[256];
        if (has_next_leader(c, g, leader))
            return TERM_IS_OVER;
        read_lock(c, until_ns - now_ns(), false, &h); /* if the read fails, the offer counts as not answered yet */
        bool answered = strcmp(h.offer.id, id) == 0 && h.offer.answer != HANDOVER_UNANSWERED;
        if (answered && h.offer.answer == HANDOVER_ACCEPTED)
            return EXIT_OK;
        if (answered) {
            cli_log(c->command, "%s does not campaign for %s at present: %s was not asked to hand over", h.offer.by, c->group, c->holder);
            return EXIT_FAILED;
        }
        if (h.offer.token >= c->request.token && strcmp(h.offer.id, id) != 0) {
            cli_log(c->command, "another transfer of %s, to %s, has started since", c->group, h.offer.to);
            return EXIT_FAILED;
        }
        int result = await_event(c, s, pause_ns, &e);
        if (result > 0)
            return result;
        if (result == 0 || now_ns() >= until_ns)
            return complain_of_silence(c, wait_ns);
    }
}

/* Removes the offer if it is still there. If that fails, it does no harm: the offer becomes invalid when this term ends. */
static void withdraw(const struct client *c, const char *id, const struct handover *before)
{
    struct handover h;
    struct api_answer answer;
    if (read_lock(c, WITHDRAW_NS, false, &h) == EXIT_OK && strcmp(h.offer.id, id) == 0 &&
        patch(c, before->token ? before : NULL, WITHDRAW_NS, &answer))
        api_answer_clear(&answer);
}

static int offer(const struct client *c, struct session *s, const leasehold_group *g)
{
    uint64_t random = 0;
    struct handover before, h;
    int code = read_lock(c, c->until_ns - now_ns(), true, &before);
    if (code != EXIT_OK)
        return code;
    if (getrandom(&random, sizeof random, 0) != sizeof random) {
        cli_log(c->command, "cannot draw a random number: %m");
        return EXIT_FAILED;
    }
    /* Keep a request for this term: the leader is already carrying it out, and it names the next leader. */
    if (before.token < c->request.token)
        before = (struct handover){};
    before.offer = (struct handover_offer){};
    h = before;
    h.offer.token = c->request.token;
    h.offer.inexact = c->request.inexact;
    snprintf(h.offer.id, sizeof h.offer.id, "%016" PRIx64, random);
    snprintf(h.offer.to, sizeof h.offer.to, "%s", c->request.to);
    code = write_request(c, &h);
    if (code == EXIT_OK)
        code = await_answer(c, s, g, h.offer.id);
    if (code != EXIT_OK)
        withdraw(c, h.offer.id, &before);
    return code;
}

static int carry_out(struct client *c, struct session *s, const leasehold_group *g)
{
    int code;
    do {
        char leader[256];
        code = await_term(c, s, g);
        if (code != EXIT_OK || !c->request.to[0])
            break;

        bool is_named_leader = handover_means(c->request.to, c->holder);
        if (is_named_leader && !is_stopping(c, g)) {
            puts(c->holder);
            return EXIT_OK;
        }
        /* A stop cannot be undone, so a named leader that is stopping needs another term. */
        code = is_named_leader ? await_next_leader(c, s, g, leader) : offer(c, s, g);
    } while (code == TERM_IS_OVER);
    if (code == EXIT_OK)
        code = write_request(c, &c->request);
    return code == EXIT_OK ? await_handover(c, s, g) : code;
}

static int hand_over(struct client *c, struct session *s, const struct arguments *a)
{
    leasehold_group *g = NULL;
    if (!session_open_group(s, c->group, LEASEHOLD_OBSERVER, &g))
        return EXIT_USAGE;

    /* The buffer has room for names of any length. */
    c->dialect = dialect_find(leasehold_group_lock(g));
    request_lock_path(c->dialect, leasehold_group_namespace(g), leasehold_group_lock_name(g), c->path, sizeof c->path);
    int code = connect_to(c, a);
    if (code == EXIT_OK)
        code = carry_out(c, s, g);
    c->api = api_close(c->api);
    leasehold_group_unref(g);
    return code;
}

/* `to` is the next leader; "": any candidate. */
static int run(struct arguments *a, const char *to)
{
    struct client c = { .command = a->command->name, .group = a->operands[0], .has_timeout = a->values[FLAG_TIMEOUT] != NULL };
    struct session s;
    struct patience p;
    char message[MESSAGE_MAX];
    if (to[0] && setting_parse(&settings_table[SETTING_IDENTITY], to, NULL, message) < 0) {
        cli_log(c.command, "--to: %s", message);
        return EXIT_USAGE;
    }
    if (!patience_read(a, FLAG_TIMEOUT, TIMEOUT_NS, &p))
        return EXIT_USAGE;
    snprintf(c.request.to, sizeof c.request.to, "%s", to);
    if (session_open(&s, a, &p) < 0)
        return EXIT_FAILED;
    c.until_ns = p.until_ns;
    int code = hand_over(&c, &s, a);
    session_close(&s);
    return code;
}

int cli_resign(struct arguments *a)
{
    return run(a, "");
}

int cli_transfer(struct arguments *a)
{
    const char *to = a->values[FLAG_TO];
    if (!to || !to[0])
        return flags_refuse(a, "needs --to with the identity of a candidate");
    return strlen(to) <= LEASEHOLD_IDENTITY_MAX ? run(a, to) : flags_refuse(a, "--to is too long for an identity");
}
