/* The part "service" of leasehold.h. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/resource.h>

#include "fixtures.h"

/* ---- opening and freeing ---- */

RETURNS(leasehold_service_open(&out.service, NULL), 0);
RETURNS(leasehold_service_open(&out.service, defaults()), 0);
FAILS(leasehold_service_open(NULL, NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_service_open(NULL, options()), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_service_open(&out.service, contradicting_options()), LEASEHOLD_ERR_SETTINGS);

/* The default lease can expire on a slow machine. leasehold_service_idle() then lets the next term begin. */
ROW(leasehold_service_open, "with NULL options, the service leads, follows the members and closes")
{
    CHECK_EQUAL(leasehold_service_open(&out.service, NULL), 0);
    CHECK_EQUAL(leasehold_group_open(&out.group, out.service, group_name(), LEASEHOLD_CANDIDATE, NULL), 0);
    CHECK_EQUAL(leasehold_roster_open(&out.roster, out.service, NULL), 0);

    AWAIT(out.service, leasehold_service_idle(out.service, 0) == 1 && leasehold_group_is_leading(out.group));
    AWAIT(out.service, leasehold_roster_members(out.roster, &out.members) == 1);
    CHECK(leasehold_service_metrics(out.service, NULL, 0) > 0);

    CHECK_EQUAL(leasehold_service_stop(out.service), 0);
    CHECK_EQUAL(leasehold_service_idle(out.service, LEASEHOLD_FOREVER), 0);
}

ROW(leasehold_service_open, "copies the options")
{
    leasehold_options *o = leasehold_options_copy(options());
    CHECK_EQUAL(leasehold_service_open(&out.service, o), 0);
    leasehold_options_unref(o);
    CHECK_EQUAL(leasehold_group_open(&out.group, out.service, group_name(), LEASEHOLD_CANDIDATE, NULL), 0);
    CHECK_TEXT(leasehold_group_identity(out.group), POD_NAME);
}

ROW(leasehold_service_open, "explains an error in the options")
{
    CHECK_EQUAL(leasehold_service_open(NULL, options()), LEASEHOLD_ERR_ARGUMENT);
    CHECK(has_text(leasehold_options_error(options())));
}

RETURNS(leasehold_service_unref(NULL), NULL);

ROW(leasehold_service_unref, "returns NULL")
{
    leasehold_service *s = NULL;
    CHECK_EQUAL(leasehold_service_open(&s, options()), 0);
    CHECK_EQUAL(leasehold_service_unref(s), NULL);
}

/* ---- running ---- */

FAILS(leasehold_service_fd(NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_service_fd, "is closed on exec")
{
    CHECK_EQUAL(fcntl(leasehold_service_fd(service()), F_GETFD), FD_CLOEXEC);
}

ROW(leasehold_service_fd, "with a thread, is readable while an event is unread")
{
    struct pollfd ready = { .fd = leasehold_service_fd(threaded_service()), .events = POLLIN };
    stopping_service();
    CHECK_EQUAL(poll(&ready, 1, -1), 1);
    CHECK_EQUAL(leasehold_service_next_event(service(), &out.event), 1);
}

RETURNS(leasehold_service_dispatch(service()), 0);
RETURNS(leasehold_service_dispatch(threaded_service()), 0);
FAILS(leasehold_service_dispatch(NULL), LEASEHOLD_ERR_ARGUMENT);

RETURNS(leasehold_service_next_event(service(), &out.event), 0);
FAILS(leasehold_service_next_event(NULL, &out.event), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_service_next_event(service(), NULL), LEASEHOLD_ERR_ARGUMENT);

/* Returns the int at `user`. */
static int answer_with(void *user, const leasehold_event *event)
{
    CHECK(event);
    return *(int *)user;
}

RETURNS(leasehold_service_run(stopping_service(), NULL, NULL), 0);
RETURNS(leasehold_service_run(stopping_service(), answer_with, &(int){ 0 }), 0);
RETURNS(leasehold_service_run(stopping_service(), answer_with, &(int){ 7 }), 7);
RETURNS(leasehold_service_run(closed_service(), answer_with, &(int){ 7 }), 0);
FAILS(leasehold_service_run(stopping_service(), answer_with, &(int){ LEASEHOLD_ERR_LIMIT }), LEASEHOLD_ERR_LIMIT);
FAILS(leasehold_service_run(NULL, NULL, NULL), LEASEHOLD_ERR_ARGUMENT);

RETURNS(leasehold_service_idle(service(), 0), 1);
RETURNS(leasehold_service_idle(service(), 1), 1);
RETURNS(leasehold_service_idle(closed_service(), 0), 0);
FAILS(leasehold_service_idle(NULL, 0), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_service_idle, "returns early when a term begins")
{
    AWAIT(service(), leasehold_group_is_leading(candidate()));
    CHECK_EQUAL(leasehold_service_idle(service(), LEASEHOLD_FOREVER), 1);
}

ROW(leasehold_service_idle, "is the blocking close of a leader")
{
    leader();
    CHECK_EQUAL(leasehold_service_idle(stopping_service(), LEASEHOLD_FOREVER), 0);
}

RETURNS(leasehold_service_start_thread(service()), 0);
FAILS(leasehold_service_start_thread(threaded_service()), LEASEHOLD_ERR_STATE);
FAILS(leasehold_service_start_thread(NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_service_start_thread, "sets errno if no descriptor is left")
{
    leasehold_service *s = service();
    struct rlimit before;
    CHECK_EQUAL(getrlimit(RLIMIT_NOFILE, &before), 0);
    const struct rlimit none = { .rlim_max = before.rlim_max };
    CHECK_EQUAL(setrlimit(RLIMIT_NOFILE, &none), 0);

    CHECK_EQUAL(leasehold_service_start_thread(s), LEASEHOLD_ERR_SYSTEM);
    CHECK_EQUAL(errno, EMFILE);

    CHECK_EQUAL(setrlimit(RLIMIT_NOFILE, &before), 0);
    CHECK_EQUAL(leasehold_service_start_thread(s), 0);
}

RETURNS(leasehold_service_stop(stopping_service()), 0);
RETURNS(leasehold_service_stop(closed_service()), 0);
FAILS(leasehold_service_stop(NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_service_stop, "keeps errno")
{
    leasehold_service *s = service();
    errno = EDOM;
    CHECK_EQUAL(leasehold_service_stop(s), 0);
    CHECK_EQUAL(errno, EDOM);
}

/* ---- reading ---- */

SATISFIES(leasehold_service_now_ns(service()), is_not_zero);
RETURNS(leasehold_service_now_ns(NULL), 0);

SATISFIES(leasehold_service_metrics(service(), NULL, 0), is_not_zero);
RETURNS(leasehold_service_metrics(NULL, NULL, 0), 0);

ROW(leasehold_service_metrics, "a NULL service gives an empty text")
{
    CHECK_EQUAL(leasehold_service_metrics(NULL, out.text, sizeof out.text), 0);
    CHECK_TEXT(out.text, "");
}

ROW(leasehold_service_metrics, "cuts the text to the size")
{
    CHECK(leasehold_service_metrics(service(), out.text, 0) > 0);
    CHECK(out_is_unchanged());
    CHECK(leasehold_service_metrics(service(), out.text, 1) > 1);
    CHECK_TEXT(out.text, "");
    CHECK(leasehold_service_metrics(service(), out.text, 9) > 9);
    CHECK_EQUAL(strlen(out.text), 8);
}

ROW(leasehold_service_metrics, "names the group, and returns the length")
{
    options_with("statistics", "yes");
    leader();
    size_t length = leasehold_service_metrics(service(), out.text, sizeof out.text);
    CHECK_EQUAL(length, strlen(out.text));
    CHECK(strstr(out.text, group_name()));
}

FAILS(leasehold_service_error(NULL, out.text, sizeof out.text), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_service_error(service(), NULL, 9), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_service_error(service(), out.text, 0), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_service_error, "describes the last call that counts, cut to the size")
{
    CHECK_EQUAL(leasehold_group_open(NULL, service(), "?", LEASEHOLD_CANDIDATE, NULL), LEASEHOLD_ERR_ARGUMENT);
    CHECK_EQUAL(leasehold_service_dispatch(service()), 0);
    CHECK_EQUAL(leasehold_service_error(service(), out.text, 4), 0);
    CHECK_EQUAL(strlen(out.text), 3);

    candidate();
    CHECK_EQUAL(leasehold_service_error(service(), out.text, sizeof out.text), 0);
    CHECK_TEXT(out.text, "");
}
