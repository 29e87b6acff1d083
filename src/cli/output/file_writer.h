/* A thread that replaces a file with the newest text. A hanging disk must not keep a leader from renewing, or a process from ending. */
#ifndef LEASEHOLD_CLI_OUTPUT_FILE_WRITER_H
#define LEASEHOLD_CLI_OUTPUT_FILE_WRITER_H

#include <stdint.h>

struct file_writer;

/* Reports the first failure to write the file. Called on the writer's thread, at most once. */
typedef void file_writer_complain_fn(const char *path, int error);

/* Starts the thread with signals blocked. Copies `path`. Returns 0 and *ret, or -1 with errno. */
int file_writer_open(const char *path, file_writer_complain_fn *complain, struct file_writer **ret);

/* Replaces the content of the file with `text`, and frees `text`. Never waits. If texts come faster than the disk can write them, only the
 * newest one is written. */
void file_writer_put(struct file_writer *w, char *text);

/* True if the file does not have the newest text: it is not written yet, or could not be written. */
bool file_writer_is_behind(struct file_writer *w);

/* Waits until the last text is written, but no longer than `patience_ns`. A thread that hangs continues to run, and frees the writer later.
 * Accepts NULL. Returns NULL. */
struct file_writer *file_writer_close(struct file_writer *w, int64_t patience_ns);

#endif
