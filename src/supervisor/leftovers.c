#include "supervisor/leftovers.h"

#include <errno.h>
#include <signal.h>
#include <unistd.h>

#include "base/proc.h"

/* WINCH has no effect without a handler. */
static bool ignores(const struct leftovers *l, const struct tree_process *p)
{
    bool needs_handler = l->signal == SIGWINCH;
    uint64_t mask;
    if (!proc_read_status(l->proc_fd, p->pid, needs_handler ? "\nSigCgt:" : "\nSigIgn:", 16, &mask))
        return true; /* it has just ended */

    bool is_in_mask = mask >> (l->signal - 1) & 1;
    return needs_handler ? !is_in_mask : is_in_mask;
}

static bool was_reached(const struct leftovers *l, const struct tree_process *p)
{
    for (size_t i = 0; i < l->count; i++)
        if (l->reached[i].pid == p->pid && l->reached[i].start == p->start)
            return true;
    return false;
}

static void remember(struct leftovers *l, const struct tree_process *p)
{
    if (l->count < LEFTOVERS_REACHED_MAX && !ignores(l, p))
        l->reached[l->count++] = *p;
}

static void remember_member(void *leftovers, const struct tree_process *p)
{
    struct leftovers *l = leftovers;
    if (p->group == l->group)
        remember(l, p);
}

void leftovers_note_group(struct leftovers *l)
{
    l->count = 0;
    l->group_has_signal = true;
    tree_visit(l->proc_fd, getpid(), remember_member, l);
}

struct group_survey {
    const struct leftovers *leftovers;
    bool heeds;
};

/* A process that has ended since the scan shows no signal as ignored. */
static void survey_member(void *survey, const struct tree_process *p)
{
    struct group_survey *s = survey;
    const struct leftovers *l = s->leftovers;
    if (p->group == l->group && !ignores(l, p) && !tree_has_ended(l->proc_fd, p->pid))
        s->heeds = true;
}

bool leftovers_group_heeds(const struct leftovers *l)
{
    struct group_survey survey = { .leftovers = l };
    return tree_visit(l->proc_fd, getpid(), survey_member, &survey) < 0 || survey.heeds;
}

/* A program can ignore the signal because it has got it already, and is saving. */
static void judge(void *leftovers, const struct tree_process *p)
{
    struct leftovers *l = leftovers;
    if (p->alive && (!ignores(l, p) || was_reached(l, p)))
        l->all_ignore = false;
}

/* A daemon outside of CMD's group has got the signal when CMD ended. A new member of the daemon's group may be its command that saves. */
static bool belongs_to_stopping_daemon(const struct leftovers *l, const struct tree_process *p)
{
    if (p->group == l->group)
        return false;
    for (size_t i = 0; i < l->undisturbed; i++)
        if (l->reached[i].group == p->group)
            return true;
    return false;
}

static bool is_in_our_session(const struct tree_process *p)
{
    return getsid(p->pid) == getsid(0);
}

static void find_background(void *found, const struct tree_process *p)
{
    if (p->alive && is_in_our_session(p))
        *(bool *)found = true;
}

struct filter_search {
    struct leftovers *leftovers;
    bool found;
};

/* A known filter may have closed its input by now. */
static void find_filter(void *search, const struct tree_process *p)
{
    struct filter_search *s = search;
    if (p->alive && (waiting_is_filter(&s->leftovers->waiting, p) || waiting_is_job_filter(s->leftovers->proc_fd, p->pid)))
        s->found = true;
}

bool leftovers_has_filter(struct leftovers *l)
{
    struct filter_search search = { .leftovers = l };
    tree_visit(l->proc_fd, getpid(), find_filter, &search);
    return search.found;
}

static bool group_lives(const struct leftovers *l)
{
    return kill(-l->group, 0) == 0 || errno != ESRCH;
}

struct doubt_search {
    struct filter_search filter;
    bool shows_group, hides_input;
};

static void find_filter_or_doubt(void *search, const struct tree_process *p)
{
    struct doubt_search *s = search;
    const struct leftovers *l = s->filter.leftovers;

    find_filter(&s->filter, p);
    s->shows_group |= p->group == l->group;
    s->hides_input |= p->alive && is_in_our_session(p) && waiting_input_is_hidden(l->proc_fd, p->pid);
}

bool leftovers_may_have_filter(struct leftovers *l)
{
    struct doubt_search search = { .filter.leftovers = l };
    if (tree_visit(l->proc_fd, getpid(), find_filter_or_doubt, &search) < 0 || search.filter.found)
        return true;

    bool hides_group = !search.shows_group && group_lives(l);
    return search.hides_input || hides_group;
}

bool leftovers_has_background(struct leftovers *l)
{
    bool found = group_lives(l); /* /proc may hide its members */
    if (!found)
        tree_visit(l->proc_fd, getpid(), find_background, &found);
    return found || leftovers_has_filter(l);
}

static void signal_if_due(void *leftovers, const struct tree_process *p)
{
    struct leftovers *l = leftovers;
    bool is_filter = waiting_is_filter(&l->waiting, p);
    if (l->job_finishes && (is_filter || is_in_our_session(p)))
        return;

    bool is_spared = (l->spares_group && p->group == l->group) || belongs_to_stopping_daemon(l, p);
    is_spared = (is_spared || l->only_waiting) && !waiting_has_held(&l->waiting, p); /* a new process may be the command that saves */
    if (!p->alive || is_spared || was_reached(l, p))
        return;
    if (waiting_holds(&l->waiting, p))
        return;

    if (is_filter && !ignores(l, p))
        l->has_cut_filter = true;
    remember(l, p);
    tree_signal_process(l->proc_fd, p, l->signal);
}

static bool signal_all_due(struct leftovers *l)
{
    size_t before = l->count;
    waiting_survey(&l->waiting, l->proc_fd, l->signal);
    if (tree_visit(l->proc_fd, getpid(), signal_if_due, l) < 0)
        tree_signal(l->proc_fd, getpid(), NULL, l->signal); /* a second signal is better than none */
    return l->count > before;
}

bool leftovers_signal(struct leftovers *l, bool job_may_finish)
{
    l->waiting.filters_wait = true;
    l->job_finishes = job_may_finish && leftovers_has_background(l);
    l->spares_group = l->job_finishes || (l->group_has_signal && group_lives(l));
    l->all_ignore = l->signal != SIGTERM;
    if (l->all_ignore && tree_visit(l->proc_fd, getpid(), judge, l) < 0)
        l->all_ignore = false;
    return signal_all_due(l);
}

void leftovers_signal_waiting(struct leftovers *l)
{
    l->only_waiting = true;
    signal_all_due(l);
    l->only_waiting = false;
}

bool leftovers_signal_late(struct leftovers *l)
{
    if (l->all_ignore)
        l->signal = SIGTERM;
    else if (!l->job_finishes)
        l->undisturbed = l->count;
    l->spares_group = l->job_finishes = l->all_ignore = false;
    return signal_all_due(l);
}
