#include "status_server/grants.h"

#include "base/time.h"

/* All listeners may work for one more step. Call it with the mutex held. */
static void give_listeners(struct grants *p, int64_t now_ns)
{
    if (p->listeners > 0)
        p->last_ns = time_max(p->last_ns, time_min(now_ns + p->step_ns, p->kill_at_ns));
}

void grants_inherit(struct grants *p, int64_t until_ns)
{
    pthread_mutex_lock(&p->mutex);
    p->last_ns = time_max(p->last_ns, until_ns);
    pthread_mutex_unlock(&p->mutex);
}

void grants_begin(struct grants *p, int64_t kill_at_ns)
{
    pthread_mutex_lock(&p->mutex);
    p->open = true;
    p->kill_at_ns = kill_at_ns;
    pthread_mutex_unlock(&p->mutex);
}

void grants_extend(struct grants *p, int64_t kill_at_ns)
{
    pthread_mutex_lock(&p->mutex);
    if (p->open)
        p->kill_at_ns = kill_at_ns;
    pthread_mutex_unlock(&p->mutex);
}

int64_t grants_give(struct grants *p, int64_t now_ns, int64_t step_ns)
{
    pthread_mutex_lock(&p->mutex);
    if (step_ns == GRANTS_STEP)
        step_ns = p->step_ns;
    bool can = p->open && step_ns <= p->kill_at_ns - now_ns;
    if (can)
        p->last_ns = time_max(p->last_ns, now_ns + step_ns);
    pthread_mutex_unlock(&p->mutex);
    return can ? now_ns + step_ns : 0;
}

void grants_listen(struct grants *p)
{
    pthread_mutex_lock(&p->mutex);
    p->listeners++;
    pthread_mutex_unlock(&p->mutex);
}

void grants_leave(struct grants *p, int64_t now_ns)
{
    pthread_mutex_lock(&p->mutex);
    if (p->open)
        give_listeners(p, now_ns);
    p->listeners--;
    pthread_mutex_unlock(&p->mutex);
}

int64_t grants_end(struct grants *p, int64_t now_ns)
{
    pthread_mutex_lock(&p->mutex);
    p->open = false;
    give_listeners(p, now_ns);
    int64_t last_ns = p->last_ns;
    pthread_mutex_unlock(&p->mutex);
    return last_ns;
}
