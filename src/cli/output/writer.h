/* What file_writer.c and line_writer.c share: a thread that may hang in a write, and is then left behind. */
#ifndef LEASEHOLD_CLI_OUTPUT_WRITER_H
#define LEASEHOLD_CLI_OUTPUT_WRITER_H

#include <pthread.h>
#include <stdint.h>

/* The first member of each kind of writer. The mutex protects all of it. Threads never hold the mutex during a system call that may
 * hang. */
struct writer {
    pthread_mutex_t mutex;
    pthread_cond_t wanted;  /* wakes the thread: there is more to write, or `closing` was set */
    pthread_cond_t written; /* wakes a caller that waits; its time limits are in CLOCK_MONOTONIC */
    bool closing;           /* the thread must end as soon as all is written */
    bool has_ended;         /* the thread no longer uses the writer */
    bool left_behind;       /* the thread did not end in time, so it must free the writer itself */
    void (*free_content)(struct writer *w);
};

/* Returns the time limit for a wait on `written` that may take `ns`. */
struct timespec writer_time_in(int64_t ns);

/* Starts the thread with signals blocked. Returns 0. On failure frees the writer and returns -1 with errno. */
int writer_start(struct writer *w, void *(*run)(void *), void (*free_content)(struct writer *w));

/* Ends the thread. Call it with the mutex held. */
void *writer_end(struct writer *w);

/* Waits until the thread has ended. Returns true if the caller must free the writer. Returns false if that took too long: then the thread
 * frees the writer. */
bool writer_await(struct writer *w, int64_t patience_ns);

void writer_free(struct writer *w);

#endif
