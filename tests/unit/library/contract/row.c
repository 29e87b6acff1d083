/* Runs each row in a child process, and prints one line for it: "ok TITLE" or "FAILED TITLE (PLACE: CAUSE)".
 *
 * Usage: PROGRAM FOLDER WORD    run.py prepares FOLDER. Only the rows with WORD in their title run. */
#include "row.h"

#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "fixtures.h"

enum { PATIENCE_S = 120 }; /* only for a row that hangs */

static struct row *first_row, **end_of_rows = &first_row;
static bool has_inherited;

void row_add(struct row *row)
{
    *end_of_rows = row;
    end_of_rows = &row->next;
}

/* ---- in the process of a row ---- */

void row_fail(const char *file, int line, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    printf("%s:%d: ", file, line);
    vprintf(format, arguments);
    printf("\n");
    va_end(arguments);
    _exit(EXIT_FAILURE);
}

void row_check_equal(const char *file, int line, int64_t found, int64_t expected)
{
    if (found != expected)
        row_fail(file, line, "found %" PRId64 ", expected %" PRId64, found, expected);
}

void row_check_text(const char *file, int line, const char *found, const char *expected)
{
    if (!found)
        row_fail(file, line, "found NULL, expected \"%s\"", expected);
    if (strcmp(found, expected) != 0)
        row_fail(file, line, "found \"%s\", expected \"%s\"", found, expected);
}

__attribute__((noreturn)) static void end_row(void)
{
    if (has_inherited) /* only the parent can free the fixtures */
        _exit(EXIT_SUCCESS);

    fixtures_close();
    exit(EXIT_SUCCESS); /* unlike _exit(), this lets LeakSanitizer search */
}

/* Returns true in the child. The parent waits for it, and gets the cause of its failure, or NULL. */
static bool fork_and_wait(const char **ret_failure)
{
    pid_t child = fork();
    CHECK(child >= 0);
    if (child == 0) {
        alarm(PATIENCE_S);
        return true;
    }

    int status;
    CHECK(waitpid(child, &status, 0) == child);
    if (WIFSIGNALED(status))
        *ret_failure = WTERMSIG(status) == SIGALRM ? "it hangs" : strsignal(WTERMSIG(status));
    else
        *ret_failure = status == 0 ? NULL : "see above";
    return false;
}

void *inherited(void *handle)
{
    const char *failure;
    if (fork_and_wait(&failure)) {
        has_inherited = true;
        return handle;
    }

    if (failure)
        row_fail(__FILE__, __LINE__, "the forked child failed: %s", failure);
    end_row();
}

/* ---- the table ---- */

static bool passes(const struct row *row, int number)
{
    const char *failure;
    if (fork_and_wait(&failure)) {
        fixtures_open(number);
        row->run();
        end_row();
    }

    if (failure)
        printf("FAILED %s (%s:%d: %s)\n", row->title, row->file, row->line, failure);
    else
        printf("ok %s\n", row->title);
    return !failure;
}

int main(int argc, char **argv)
{
    if (argc != 3 || chdir(argv[1]) < 0) {
        fprintf(stderr, "start this program with tests/unit/library/contract/run.py, which prepares its folder and its server\n");
        return EXIT_FAILURE;
    }
    setvbuf(stdout, NULL, _IOLBF, 0); /* a child must not inherit lines that were not written yet */
    server_prepare();

    int count = 0, failed = 0;
    for (const struct row *row = first_row; row; row = row->next)
        if (strstr(row->title, argv[2]))
            failed += !passes(row, ++count);

    printf("%d of %d rows failed\n", failed, count);
    return count > 0 && failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
