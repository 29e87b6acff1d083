/* In virtual time: a leader behind a balancer, whose connection is replaced when the transport's rule says so. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "http/internal.h"
#include "script.h"

struct fault {
    int status, retry_after_s;
    unsigned connections; /* so many in a row lead to the server that fails */
};

static void reject(struct script *w, struct call *c, const struct fault *f)
{
    c->waits = false;
    c->handler->on_answer(
        c->user, &(struct transport_answer){
                     .status = f->status, .body = "", .message = "", .retry_after_ns = f->retry_after_s * NS_PER_S, .received = w->now });
    script_turn(w);
}

static void lead_through(const struct fault *f)
{
    struct http_pool pool = {};
    struct http_socket connection = { .pool = &pool };
    unsigned moves = 0, version = 10;
    int64_t quiet_until_ns = 0;
    struct script *w = script_open(NULL, NULL);
    leasehold_group *g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    script_lead(w);
    const struct call *stored = &w->calls[w->count - 1];

    for (int ms = 0; ms < 30000; ms += 10) {
        script_advance(w, 10);
        while (w->taken < w->count) {
            struct call *c = &w->calls[w->taken++];
            if (c->request.stream || !c->waits)
                continue;
            assert_true(w->now.boot_ns >= quiet_until_ns);
            int status = moves < f->connections ? f->status : 200;
            if (status != 200) {
                quiet_until_ns = f->retry_after_s == 1 ? w->now.boot_ns + NS_PER_S : 0; /* a longer pause is cut, to keep the term */
                reject(w, c, f);
            } else {
                stored = c->body ? c : stored;
                script_answer(w, c, 200, script_stored(stored, c->body ? ++version : version));
            }
            if (http_moves_away(&connection, status, false, w->now.boot_ns)) {
                connection = (struct http_socket){ .pool = &pool };
                moves++;
            }
        }
        if (!leasehold_group_is_leading(g))
            fail_msg("%d with Retry-After %d: the term ends after %d ms", f->status, f->retry_after_s, ms);
    }
    assert_int_equal(moves, f->connections);
    leasehold_group_unref(g);
    script_turn(w);
    script_close(w);
}

static void a_leader_keeps_its_term_while_one_server_works(void **)
{
    static const struct fault faults[] = {
        { 500, 0, 1 }, { 500, 0, HTTP_MOVES_MAX }, { 503, 1, 2 }, { 429, 0, 1 }, { 429, 1, 1 }, { 429, 32, 3 }, { 401, 0, 1 }
    };
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++)
        lead_through(&faults[i]);
}

static void moves_are_rare_while_all_servers_fail(void **)
{
    struct http_pool pool = {};
    struct http_socket connection = { .pool = &pool };
    for (int hour = 1; hour <= 2; hour++) { /* a quiet time saves up no more moves */
        int moves = 0;
        for (int ms = 0; ms <= 60000; ms++)
            moves += http_moves_away(&connection, 500, false, hour * (3600 * NS_PER_S) + ms * NS_PER_MS);
        assert_int_equal(moves, HTTP_MOVES_MAX + 60 * NS_PER_S / HTTP_MOVE_PERIOD_NS);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_keeps_its_term_while_one_server_works),
        cmocka_unit_test(moves_are_rare_while_all_servers_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
