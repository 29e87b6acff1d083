/* The part "options" of leasehold.h. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fixtures.h"

enum { FILE_SIZE_MAX = 256 * 1024 };

/* ---- making and freeing ---- */

ROW(leasehold_options_new, "has the defaults")
{
    out.options = leasehold_options_new();
    CHECK(out.options);
    CHECK_TEXT(leasehold_options_get(out.options, "lock"), "lease");
}

ROW(leasehold_options_copy, "NULL gives the defaults")
{
    out.options = leasehold_options_copy(NULL);
    CHECK(out.options);
    CHECK_TEXT(leasehold_options_get(out.options, "lock"), "lease");
}

ROW(leasehold_options_copy, "does not follow the original")
{
    out.options = leasehold_options_copy(options());
    options_with("identity", "other");
    CHECK_TEXT(leasehold_options_get(out.options, "identity"), POD_NAME);
}

RETURNS(leasehold_options_unref(NULL), NULL);
RETURNS(leasehold_options_unref(leasehold_options_new()), NULL);

/* ---- single settings ---- */

RETURNS(leasehold_options_set(options(), "lease-duration", "1m30s"), 0);
FAILS(leasehold_options_set(NULL, "identity", "x"), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_options_set(options(), NULL, "x"), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_options_set(options(), "", ""), LEASEHOLD_ERR_OPTION);
FAILS(leasehold_options_set(options(), "unknown", "x"), LEASEHOLD_ERR_OPTION);
FAILS(leasehold_options_set(options(), "unknown", NULL), LEASEHOLD_ERR_OPTION);
FAILS(leasehold_options_set(options(), "lease-duration", "15"), LEASEHOLD_ERR_OPTION);
FAILS(leasehold_options_set(options(), "identity", repeated('a', 60000)), LEASEHOLD_ERR_OPTION);

ROW(leasehold_options_set, "a NULL value restores the default")
{
    CHECK_EQUAL(leasehold_options_set(options_with("lock", "configmap"), "lock", NULL), 0);
    CHECK_TEXT(leasehold_options_get(options(), "lock"), "lease");
}

ROW(leasehold_options_set, "accepts each word for yes and no")
{
    const char *words[] = { "yes", "no", "true", "false", "on", "off", "1", "0" };
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        CHECK_EQUAL(leasehold_options_set(options(), "statistics", words[i]), 0);
}

ROW(leasehold_options_set, "copies the value")
{
    char value[] = "x";
    CHECK_EQUAL(leasehold_options_set(options(), "identity", value), 0);
    value[0] = 'y';
    CHECK_TEXT(leasehold_options_get(options(), "identity"), "x");
}

RETURNS_TEXT(leasehold_options_get(options(), "identity"), POD_NAME);
RETURNS_TEXT(leasehold_options_get(defaults(), "identity"), "");
RETURNS(leasehold_options_get(options(), "unknown"), NULL);
RETURNS(leasehold_options_get(options(), NULL), NULL);
RETURNS(leasehold_options_get(NULL, "unknown"), NULL);

/* ---- files and variables ---- */

RETURNS(leasehold_options_load(options(), file_with("")), 0);
RETURNS(leasehold_options_load(options(), file_with(repeated('\n', FILE_SIZE_MAX))), 0);
FAILS(leasehold_options_load(options(), file_with(repeated('\n', FILE_SIZE_MAX + 1))), LEASEHOLD_ERR_LIMIT);
FAILS(leasehold_options_load(NULL, file_with("")), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_options_load(options(), NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_options_load(options(), "."), LEASEHOLD_ERR_SYSTEM);

ROW(leasehold_options_load, "a missing file sets errno")
{
    CHECK_EQUAL(leasehold_options_load(options(), "missing"), LEASEHOLD_ERR_SYSTEM);
    CHECK_EQUAL(errno, ENOENT);
}

ROW(leasehold_options_load, "changes only the settings that the file names")
{
    CHECK_EQUAL(leasehold_options_load(options(), file_with("# a comment\n\nlock = configmap\n")), 0);
    CHECK_TEXT(leasehold_options_get(options(), "lock"), "configmap");
    CHECK_TEXT(leasehold_options_get(options(), "identity"), POD_NAME);
}

ROW(leasehold_options_load, "a wrong line changes no setting")
{
    const char *path = file_with("identity = other\nlease-duration = wrong\n");
    CHECK_EQUAL(leasehold_options_load(options(), path), LEASEHOLD_ERR_OPTION);
    CHECK(strstr(leasehold_options_error(options()), path));
    CHECK_TEXT(leasehold_options_get(options(), "identity"), POD_NAME);
}

ROW(leasehold_options_load, "reads the properties of a Camel program")
{
    const char *path = file_with("camel.cluster.kubernetes.enabled=true\n"
                                 "camel.cluster.kubernetes.kubernetes-namespace=shop\n"
                                 "server.port=1\n");
    CHECK_EQUAL(leasehold_options_load(defaults(), path), 0);
    CHECK_TEXT(leasehold_options_get(defaults(), "namespace"), "shop");
}

FAILS(leasehold_options_load_environment(NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_options_load_environment, "a variable replaces a value")
{
    setenv("LEASEHOLD_IDENTITY", "other", 1);
    CHECK_EQUAL(leasehold_options_load_environment(options()), 0);
    CHECK_TEXT(leasehold_options_get(options(), "identity"), "other");
}

ROW(leasehold_options_load_environment, "ignores variables that are empty, unknown, or only for the program")
{
    setenv("LEASEHOLD_IDENTITY", "", 1);
    setenv("LEASEHOLD_PORT", "wrong", 1);
    setenv("LEASEHOLD_BALANCE", "wrong", 1);
    CHECK_EQUAL(leasehold_options_load_environment(options()), 0);
    CHECK_TEXT(leasehold_options_get(options(), "identity"), POD_NAME);
}

ROW(leasehold_options_load_environment, "names a wrong variable")
{
    setenv("LEASEHOLD_JITTER", "wrong", 1);
    CHECK_EQUAL(leasehold_options_load_environment(options()), LEASEHOLD_ERR_OPTION);
    CHECK(strstr(leasehold_options_error(options()), "LEASEHOLD_JITTER"));
}

/* ---- errors and the log ---- */

RETURNS(leasehold_options_check(defaults()), 0);
FAILS(leasehold_options_check(NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_options_check(contradicting_options()), LEASEHOLD_ERR_SETTINGS);

RETURNS_TEXT(leasehold_options_error(defaults()), "");
SATISFIES(leasehold_options_error(NULL), is_not_null); /* the examples print it after a failure to open, where NULL is allowed */

ROW(leasehold_options_error, "describes the last call that counts")
{
    CHECK_EQUAL(leasehold_options_set(options(), "unknown", "x"), LEASEHOLD_ERR_OPTION);
    leasehold_options_set_log(options(), NULL, NULL);
    leasehold_options_get(options(), "identity");
    CHECK(has_text(leasehold_options_error(options())));
    CHECK_EQUAL(leasehold_options_check(options()), 0);
    CHECK_TEXT(leasehold_options_error(options()), "");
}

static int log_lines;

static void count_line(void *user, int level, const char *line)
{
    CHECK(user == &log_lines);
    CHECK(level >= LEASEHOLD_LOG_ERROR);
    CHECK(!strchr(line, '\n'));
    log_lines++;
}

ROW(leasehold_options_set_log, "the function gets the lines")
{
    leasehold_options_set_log(options(), count_line, &log_lines);
    leader();
    CHECK(log_lines > 0);
}

ROW(leasehold_options_set_log, "a NULL function ends the logging")
{
    leasehold_options_set_log(options(), count_line, &log_lines);
    leasehold_options_set_log(options(), NULL, NULL);
    leader();
    CHECK_EQUAL(log_lines, 0);
}

ROW(leasehold_options_set_log, "ignores NULL options")
{
    leasehold_options_set_log(NULL, count_line, NULL);
}

static const char *printed_by_log(int level, const char *line)
{
    static char text[64];
    int ends[2], real_stderr = dup(STDERR_FILENO);
    CHECK_EQUAL(pipe(ends), 0);
    dup2(ends[1], STDERR_FILENO);
    leasehold_log_to_stderr(NULL, level, line);
    dup2(real_stderr, STDERR_FILENO);
    close(real_stderr);
    close(ends[1]);

    memset(text, 0, sizeof text);
    CHECK(read(ends[0], text, sizeof text - 1) >= 0);
    close(ends[0]);
    return text;
}

ROW(leasehold_log_to_stderr, "prints the levels up to INFO")
{
    for (int level = LEASEHOLD_LOG_ERROR; level <= LEASEHOLD_LOG_INFO; level++)
        CHECK_TEXT(printed_by_log(level, "100 %s"), "leasehold: 100 %s\n");
    CHECK_TEXT(printed_by_log(LEASEHOLD_LOG_DEBUG, "line"), "");
}

ROW(leasehold_log_to_stderr, "ignores a NULL line")
{
    CHECK_TEXT(printed_by_log(LEASEHOLD_LOG_ERROR, NULL), "");
}
