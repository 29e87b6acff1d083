#include "service_state/liveness_error.h"

#include <pthread.h>
#include <stdio.h>

static struct {
    pthread_mutex_t lock;
    const void *owner; /* NULL: there is no problem */
    char text[MESSAGE_MAX];
} liveness_error = { .lock = PTHREAD_MUTEX_INITIALIZER };

void liveness_error_set(const void *owner, const char *text)
{
    pthread_mutex_lock(&liveness_error.lock);
    if (text) {
        liveness_error.owner = owner;
        snprintf(liveness_error.text, sizeof liveness_error.text, "%s", text);
    } else if (liveness_error.owner == owner) {
        liveness_error.owner = NULL;
    }
    pthread_mutex_unlock(&liveness_error.lock);
}

bool liveness_error_get(char ret[MESSAGE_MAX])
{
    pthread_mutex_lock(&liveness_error.lock);
    bool needs_restart = liveness_error.owner != NULL;
    if (needs_restart)
        snprintf(ret, MESSAGE_MAX, "%s", liveness_error.text);
    pthread_mutex_unlock(&liveness_error.lock);
    return needs_restart;
}
