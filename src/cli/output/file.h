/* Writes and replaces files, and waits until that is done.
 *
 * Not here: writing without blocking the caller (file_writer.h, line_writer.h). */
#ifndef LEASEHOLD_CLI_OUTPUT_FILE_H
#define LEASEHOLD_CLI_OUTPUT_FILE_H

#include <stddef.h>

#include "base/message.h"

/* Writes the whole text, and waits until that is done. Returns 0, or -1 with errno. */
int file_write_all(int fd, const char *text, size_t size);

/* Writes the content of a file. Returns 0, or -1 with errno. */
typedef int file_fill_fn(int fd, const void *content);
/* Creates a file from a template for mkstemp(3). Only this user can read it. Returns 0. On failure deletes the file and returns -1 with
 * errno. */
int file_make(char *template, file_fill_fn *fill, const void *content);
/* Creates such a file next to `path`, and then renames it to `path`. So no reader ever sees an incomplete file. Returns 0, or -1 with
 * errno. */
int file_replace(const char *path, file_fill_fn *fill, const void *content);
/* True if file_replace() must not be used for `path`: it is a directory, device, socket or pipe, or a link like /dev/stdout. */
bool file_is_special(const char *path);

/* Replaces a file that is written again and again with a text that all users can read. The draft always has the same name, so killed
 * processes leave at most one. Returns 0, or -1 with errno. */
int file_put(const char *path, const char *text);
/* Checks whether file_put() can write this file, without changing an existing file. Returns 0, or -1 with a message. */
int file_check(const char *path, char message[MESSAGE_MAX]);

#endif
