/* The file of a program: where it is, and why it cannot start. Not here: starting it (src/io/subprocess.h, src/supervisor). */
#ifndef LEASEHOLD_BASE_PROGRAM_H
#define LEASEHOLD_BASE_PROGRAM_H

#include <stddef.h>

#include "base/message.h"

/* Finds an executable file as execvp(3) does. Returns 0 and its path, or an errno value. */
int program_find(const char *command, char *path, size_t path_size);

/* True if the first word of a command line names a shell, in any folder. That of a login shell begins with a dash. Reads no file. */
bool program_is_shell(const char *word);

/* Returns what is wrong inside the file of `command`, and what to do, or NULL. The kernel reports most of these faults as ENOENT, as if the
 * file were missing. Some interpreters accept CRLF, so a fault is no reason to reject the program. */
const char *program_fault(const char *command, char ret[MESSAGE_MAX]);

/* Returns why executing `command` has failed with this errno value. The text is in `buffer`, or a constant. */
const char *program_error_text(const char *command, int error, char buffer[MESSAGE_MAX]);

#endif
