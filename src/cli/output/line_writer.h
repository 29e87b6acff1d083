/* Writes lines without blocking the caller. A slow reader must not keep a leader from renewing, or a process from ending. */
#ifndef LEASEHOLD_CLI_OUTPUT_LINE_WRITER_H
#define LEASEHOLD_CLI_OUTPUT_LINE_WRITER_H

#include <stdint.h>
#include <sys/types.h>

/* ---- a line without waiting ---- */

/* Writes a line if there is room for it. Returns the number of bytes written, or -1 with errno. EAGAIN: there is no room, or the line is
 * longer than PIPE_BUF. Only a terminal or a socket can accept a part of the line. For a regular file it waits for the disk, like
 * write(2). */
ssize_t write_now(int fd, const char *line, size_t size);

/* ---- a queue of lines ---- */

enum { LINE_WRITER_MAX = 256 * 1024 }; /* total size of the waiting lines in bytes */

struct line_writer;

/* Starts the thread with signals blocked. `fd` is borrowed, and must stay open as long as the process runs. Returns 0 and *ret, or -1
 * with errno. */
int line_writer_open(int fd, struct line_writer **ret);

/* Appends `line` to the queue, and frees it when it has been written. If the queue was empty, waits up to patience_ns for the thread, so
 * that the caller learns of an error at once. Returns 0, or -1 with errno. EAGAIN: the queue is full, and this line is dropped. Any other
 * error concerns this or an earlier line, and no further line is written. */
int line_writer_put(struct line_writer *w, char *line, size_t size, int64_t patience_ns);

/* Returns for how many nanoseconds the first line has waited to be written. 0: no line is waiting. */
int64_t line_writer_stuck_ns(struct line_writer *w);

/* Waits until all lines are written, but no longer than `patience_ns`. A thread that hangs ends with the process. Returns 0, or -1 with
 * errno. ETIMEDOUT: some lines were not written. Accepts NULL. */
int line_writer_close(struct line_writer *w, int64_t patience_ns);

#endif
