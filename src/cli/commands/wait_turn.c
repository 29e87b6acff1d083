/* `leasehold wait-turn`: a program that `run --warm` has started on standby waits with it until it may work.
 *
 * A shell script may ignore our exit status, and then work on standby beside the leader. So if there can be no turn, we do not return to
 * such a program, but end it. */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/environment.h"
#include "base/fd.h"
#include "base/program.h"
#include "cli/commands/commands.h"
#include "cli/output/log.h"
#include "cli/output/text.h"
#include "supervisor/supervisor.h"

enum { LINE_SIZE = 512 };

/* Reads a line byte by byte, so that nothing behind it is lost. Returns false at the end of the file. */
static bool read_line(int fd, char line[LINE_SIZE])
{
    for (size_t used = 0; used < LINE_SIZE; used++) {
        ssize_t size;
        while ((size = read(fd, &line[used], 1)) < 0 && errno == EINTR)
            ;
        if (size != 1)
            return false;
        if (line[used] == '\n') {
            line[used] = '\0';
            return true;
        }
    }
    return false;
}

/* Returns the descriptor that the variable names, or -1 if it is not an open file of this type. */
static int descriptor_in(const char *variable, mode_t type)
{
    struct stat file;
    char *end = NULL;
    const char *text = getenv(variable);
    long fd = text ? strtol(text, &end, 10) : -1;
    bool is_number = end && end != text && !*end && fd >= 0 && fd <= INT_MAX;
    return is_number && fstat((int)fd, &file) == 0 && (file.st_mode & S_IFMT) == type ? (int)fd : -1;
}

/* Announces that the program is prepared, waits for the line of the keeper, "TOKEN UNTIL GROUP", and writes the token. Returns false if the
 * descriptor is another file, or if the keeper has ended. */
static bool await_turn(char token[LINE_SIZE])
{
    int fd = descriptor_in("LEASEHOLD_TURN_FD", S_IFIFO), prepared = descriptor_in("LEASEHOLD_PREPARED_FD", S_IFIFO);
    sighandler_t on_broken_pipe = signal(SIGPIPE, SIG_IGN); /* without a keeper, we must live to end the program */
    if (fd >= 0 && prepared >= 0 && write(prepared, "\n", 1) == 1)
        close(prepared);
    signal(SIGPIPE, on_broken_pipe);
    if (fd < 0 || !read_line(fd, token))
        return false;
    size_t digits = strspn(token, "0123456789");
    bool good = digits > 0 && token[digits] == ' ';
    token[digits] = '\0';
    close(fd);
    return good;
}

/* Returns an environment with the variables of the term: those that CMD gets from a `run` without --warm. Returns NULL if they are missing,
 * or if they belong to another term. */
static char **read_variables(const char *token)
{
    enum { COUNT_MAX = 16 };
    static char text[TURN_VARIABLES_MAX], turn_fd[] = "LEASEHOLD_TURN_FD", variables_fd[] = "LEASEHOLD_TURN_VARIABLES_FD";
    static char prepared_fd[] = "LEASEHOLD_PREPARED_FD";
    static const char token_name[] = "LEASEHOLD_FENCING_TOKEN=";
    char *changes[COUNT_MAX + 1] = { turn_fd, variables_fd, prepared_fd };
    bool good = false;
    int fd = descriptor_in(variables_fd, S_IFREG);
    ssize_t size = fd < 0 ? -1 : pread(fd, text, sizeof text - 1, 0);
    size_t count = 3;
    for (char *at = text; size > 0 && at < text + size && count < COUNT_MAX; at += strlen(at) + 1) {
        changes[count++] = at;
        good = good || (strncmp(at, token_name, strlen(token_name)) == 0 && strcmp(at + strlen(token_name), token) == 0);
    }
    fd_close(fd);
    errno = ENODATA;
    return good ? environment_with(changes) : NULL;
}

/* Ends the program that has called us. Without another process in our group, it ends with our exit status, or was started apart from us. */
static int end_program(int code)
{
    if (getpgrp() == getpid())
        return code;
    cli_log("wait-turn", "ending this program, since it must not work without its turn");
    kill(0, SIGKILL);
    return code;
}

static int wait_and_execute(char **command)
{
    char token[LINE_SIZE], path[PATH_MAX], message[LINE_SIZE];
    /* A wrong name is found on standby, and not when the work is needed. */
    int code = command ? supervisor_check_command(command[0], path, sizeof path, message, sizeof message) : 0;
    if (code != 0) {
        cli_log("wait-turn", "%s", message);
        return end_program(code);
    }
    if (command)
        cli_log_program_fault("wait-turn", command[0]);
    if (!await_turn(token)) {
        cli_log("wait-turn",
                "the descriptor in LEASEHOLD_TURN_FD is not open, or no longer that of `%s run --warm`: let this program "
                "inherit its descriptors",
                program_name);
        return end_program(EXIT_USAGE);
    }
    if (!command) {
        puts(token);
        return EXIT_OK;
    }
    char **variables = read_variables(token);
    if (variables)
        execvpe(command[0], command, variables);
    cli_log("wait-turn", "cannot execute %s with the variables of its term: %s", command[0],
            program_error_text(command[0], errno, (char[MESSAGE_MAX]){}));
    free(variables);
    return end_program(SUPERVISOR_EXIT_NOT_EXECUTABLE);
}

int cli_wait_turn(struct arguments *a)
{
    const char *first = a->words_count > 1 ? a->words[1] : NULL;
    if (first && strcmp(first, "--help") == 0) {
        printf("Usage: %s wait-turn [-- CMD [ARGUMENTS]]\n\n"
               "Tell `run --warm` that this program is prepared, and wait until its candidate leads.\n"
               "Then execute CMD with the variables that `run` sets, or without CMD print the\n"
               "fencing token. If there can be no turn, end this program.\n",
               program_name);
        flags_print_results("wait-turn");
        return EXIT_OK;
    }
    if (first && (strcmp(first, "--") != 0 || a->words_count == 2))
        cli_log("wait-turn", "expected nothing, or -- CMD [ARGUMENTS]; found '%s'", first);
    else if (getenv("LEASEHOLD_TURN_FD"))
        return wait_and_execute(first ? a->words + 2 : NULL);
    else
        cli_log("wait-turn", "LEASEHOLD_TURN_FD is not set: call this in a program that `%s run --warm` has started", program_name);
    return getenv("LEASEHOLD_TURN_FD") ? end_program(EXIT_USAGE) : EXIT_USAGE;
}
