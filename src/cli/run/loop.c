/* The elector's process: waits for inputs, passes them to the decisions (elector.h), and carries out their orders. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include "cli/daemon/check.h"
#include "io/now.h"
#include "cli/output/log.h"
#include "cli/run/outputs.h"
#include "cli/run/standstill.h"
#include "cli/run/vitals_runner.h"

struct run_loop {
    struct elector elector;
    struct outputs outputs;
    int keeper_fd;
    struct check *check;                 /* NULL: no --check */
    struct vitals_runner *vitals_runner; /* NULL: the worker has no probes */
    struct standstill standstill;
};

enum { POLL_SERVICE = 0, POLL_KEEPER, POLL_HTTP, POLL_CHECK, POLL_PROBES, POLLS };

/* The process that the user started then kills the keeper, and starts both again. Other candidates wait until the lease expires. */
[[noreturn]] static void give_up_keeper(void)
{
    cli_log("run", "the process that starts the worker has not answered for a whole term, perhaps because it is stopped: restarting "
                   "it and the election");
    kill(getpid(), SIGKILL);
    _exit(SUPERVISOR_EXIT_FAILURE);
}

static void carry_out(struct run_loop *l, struct elector_orders orders)
{
    const struct elector *x = &l->elector;

    /* If the socket is full, a DEADLINE may be lost, but the next one replaces it. If the keeper has ended, poll() reports that. */
    if (orders.message.kind != SUPERVISOR_MESSAGE_NONE)
        supervisor_send(l->keeper_fd, &orders.message);
    if (orders.is_renewed)
        standstill_renewed(&l->standstill, x->lease_set.kill_at_ns, x->config->election.renew_interval_ns);

    if (orders.check == ELECTOR_CHECK_BEGIN)
        check_worker_started(l->check, x->start.start.group, x->start.start.slot);
    else if (orders.check == ELECTOR_CHECK_END)
        check_worker_ended(l->check);

    if (l->outputs.run->kept)
        run_remember(x->elections[0], &l->outputs.run->kept->memory);
    outputs_on_remarks(&l->outputs, orders.remarks);
    if (orders.gives_up_keeper)
        give_up_keeper();
}

/* Returns false if the service has closed. */
static bool read_events(struct run_loop *l)
{
    const leasehold_event *e;
    while (leasehold_service_next_event(l->elector.service, &e) == 1) {
        struct elector_orders orders = elector_on_event(&l->elector, e, now_ns());
        carry_out(l, orders);
        outputs_on_event(&l->outputs, e);
        if (orders.is_finished)
            return false;
    }
    return true;
}

/* Returns false if the keeper has ended. */
static bool read_keeper(struct run_loop *l)
{
    struct supervisor_message m;
    int result;
    while ((result = supervisor_receive(l->keeper_fd, &m)) == 1)
        carry_out(l, elector_on_message(&l->elector, &m, now_ns()));
    return result == 0;
}

static void read_hardware_clock(struct run_loop *l)
{
    if (l->elector.lease_set.state != LEASE_SET_WORKING)
        l->standstill.next_look_ns = INT64_MAX;
    if (standstill_has_expired(&l->standstill))
        carry_out(l, elector_on_standstill(&l->elector, now_ns()));
}

static void read_check(struct run_loop *l)
{
    enum health_verdict verdict = check_dispatch(l->check, elector_others_lead(&l->elector));
    elector_on_check(&l->elector, verdict, check_passes(l->check));
}

/* Waits for an input or a deadline, and reads what has arrived. Returns false after a failure. */
static bool await_input(struct run_loop *l)
{
    struct pollfd fds[POLLS] = { [POLL_SERVICE] = { .fd = leasehold_service_fd(l->elector.service), .events = POLLIN },
                                 [POLL_KEEPER] = { .fd = l->keeper_fd, .events = POLLIN },
                                 [POLL_HTTP] = { .fd = outputs_fd(&l->outputs), .events = POLLIN },
                                 [POLL_CHECK] = { .fd = check_fd(l->check), .events = POLLIN },
                                 [POLL_PROBES] = { .fd = vitals_runner_fd(l->vitals_runner), .events = POLLIN } };
    int64_t wake_ns = time_min(elector_deadline(&l->elector), time_min(outputs_deadline(&l->outputs), l->standstill.next_look_ns));
    if (poll(fds, POLLS, now_ms_until(wake_ns)) < 0 && errno != EINTR) {
        cli_log("run", "cannot wait for events: %m");
        return false;
    }

    if (fds[POLL_HTTP].revents)
        outputs_serve(&l->outputs);
    if (fds[POLL_KEEPER].revents && !read_keeper(l))
        return false;
    if (fds[POLL_CHECK].revents)
        read_check(l);
    return true;
}

/* Returns the exit code. tests/unit/run/copy.c calls the elector in the same order. */
static int follow(struct run_loop *l)
{
    struct elector *x = &l->elector;
    carry_out(l, elector_begin(x));

    while (read_events(l)) {
        read_hardware_clock(l);
        vitals_runner_dispatch(l->vitals_runner);
        carry_out(l, elector_on_probes(x));
        outputs_on_probes(&l->outputs);

        if (!await_input(l))
            return SUPERVISOR_EXIT_FAILURE;
        elector_on_kubelet(x, outputs_probed_ns(&l->outputs));
        carry_out(l, elector_on_time(x, now_ns()));

        int error = leasehold_service_dispatch(x->service);
        if (error < 0) {
            cli_log("run", "%s", leasehold_strerror(error));
            return SUPERVISOR_EXIT_FAILURE;
        }
        carry_out(l, elector_on_dispatch(x));
        outputs_on_dispatch(&l->outputs);
    }
    return elector_exit_code(x);
}

/* Returns false after printing an error. */
static bool open_all(struct run_loop *l, const struct run *run)
{
    const struct run_config *c = &run->config;
    char message[MESSAGE_MAX], local_lock[16] = "";
    if (run->local_fd >= 0)
        snprintf(local_lock, sizeof local_lock, "fd:%d", run->local_fd);
    leasehold_options_set(c->options, "local-lock", local_lock);
    c->options->traits.started_by_init = run->pid == 1;

    if (!elector_open(&l->elector, c, &run->job, now_ns(), message) || !elector_open_elections(&l->elector, message)) {
        cli_log("run", "%s", message);
        return false;
    }

    if (run->kept)
        run_recall(l->elector.elections[0], &run->kept->memory);

    const char *check_as = c->check_as ? c->check_as : c->run_as;
    if (c->check && !(l->check = check_open("run", c->check, check_as, &c->health)))
        return false;
    return vitals_runner_open(&l->elector.vitals, &l->elector.start.start, c->run_as, &l->vitals_runner) && outputs_open(&l->outputs);
}

void run_elect(void *user, int keeper_fd)
{
    struct run *run = user;
    struct run_loop l = { .outputs = { .run = run, .elector = &l.elector }, .keeper_fd = keeper_fd, .standstill = standstill_open() };
    int code = open_all(&l, run) ? follow(&l) : SUPERVISOR_EXIT_FAILURE;

    supervisor_send(keeper_fd, &(struct supervisor_message){ .kind = SUPERVISOR_DONE, .wait_status = code });
    standstill_close(&l.standstill);
    check_close(l.check);
    vitals_runner_close(l.vitals_runner);
    outputs_close(&l.outputs);
    elector_close(&l.elector);
}
