/* A worker that leaves a trace: appends "CLOCK_BOOTTIME_ns pid identity" to FILE about every 3 ms, each line with one write(2),
 * so that files of several workers tell whether two of them ever worked at once. It can behave as badly as real daemons do.
 *
 *   stamper FILE [--ignore-term] [--children N] [--busy] [--daemonize] [--setuid UID] [--exit-after MS] [--exit-code N]
 *           [--number N]
 *
 * --children N: N further processes stamp too. --busy: all use the processor without a pause. --daemonize: they have left session and group
 * by setsid and a double fork.
 * --setuid UID: drops to UID, all of them. --exit-after MS: the first process ends, with the code of --exit-code (default 0);
 * its children go on. --number N: stands for the pid, where one worker is many processes after another. Started by `run --warm`, it waits
 * for its turn first. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "stamp.h"

struct settings {
    const char *file;
    bool ignore_term;
    bool busy;
    bool daemonize;
    long children;
    long uid;
    long exit_after_ms;
    long exit_code;
};

static long long shared_number; /* 0: each process has its own, the pid */

[[noreturn]] static void fail(const char *what)
{
    fprintf(stderr, "stamper: %s: %s\n", what, strerror(errno));
    exit(111);
}

[[noreturn]] static void stamp(int fd, int64_t end_ns, int code, bool busy)
{
    const char *identity = getenv("LEASEHOLD_IDENTITY");

    for (;;) {
        int64_t now = stamp_clock();
        if (now >= end_ns)
            exit(code);
        if (!stamp_write(fd, now, shared_number ? shared_number : getpid(), identity))
            fail("write");
        if (!busy)
            stamp_pause();
        while (busy && stamp_clock() < now + STAMP_PERIOD_NS)
            ;
    }
}

/* The child begins when nobody has the writing end of the pipe `gate` any more. */
static void start_child(const struct settings *settings, int fd, const int gate[2])
{
    char byte;
    pid_t child = fork();

    if (child < 0)
        fail("fork");
    if (child > 0) {
        if (settings->daemonize)
            waitpid(child, NULL, 0);
        return;
    }
    if (settings->daemonize) {
        setsid();
        pid_t second = fork();
        if (second != 0)
            _exit(second < 0);
    }
    close(gate[1]);
    if (read(gate[0], &byte, 1) == 0)
        stamp(fd, INT64_MAX, 0, settings->busy);
    fail("gate");
}

static long number(const char *text)
{
    char *end;
    long value = strtol(text, &end, 10);
    if (*text == '\0' || *end != '\0' || value < 0) {
        fprintf(stderr, "stamper: %s is not a number\n", text);
        exit(111);
    }
    return value;
}

static struct settings parse(int argc, char **argv)
{
    struct settings settings = { .uid = -1, .exit_after_ms = -1 };

    for (int i = 1; i < argc; i++) {
        bool more = i + 1 < argc;
        if (strcmp(argv[i], "--ignore-term") == 0)
            settings.ignore_term = true;
        else if (strcmp(argv[i], "--busy") == 0)
            settings.busy = true;
        else if (strcmp(argv[i], "--daemonize") == 0)
            settings.daemonize = true;
        else if (strcmp(argv[i], "--children") == 0 && more)
            settings.children = number(argv[++i]);
        else if (strcmp(argv[i], "--setuid") == 0 && more)
            settings.uid = number(argv[++i]);
        else if (strcmp(argv[i], "--exit-after") == 0 && more)
            settings.exit_after_ms = number(argv[++i]);
        else if (strcmp(argv[i], "--exit-code") == 0 && more)
            settings.exit_code = number(argv[++i]);
        else if (strcmp(argv[i], "--number") == 0 && more)
            shared_number = number(argv[++i]);
        else if (!settings.file && argv[i][0] != '-')
            settings.file = argv[i];
        else {
            fprintf(stderr, "stamper: what is %s? see the head of tests/e2e/stamper.c\n", argv[i]);
            exit(111);
        }
    }
    if (!settings.file) {
        fprintf(stderr, "stamper: which file?\n");
        exit(111);
    }
    return settings;
}

/* With `run --warm`: reads the line by which the keeper allows to work. */
static void await_turn(void)
{
    const char *text = getenv("LEASEHOLD_TURN_FD"), *prepared = getenv("LEASEHOLD_PREPARED_FD");
    char byte = '\0';

    if (text && prepared && write((int)strtol(prepared, NULL, 10), "\n", 1) != 1)
        fail("LEASEHOLD_PREPARED_FD");
    while (text && byte != '\n')
        if (read((int)strtol(text, NULL, 10), &byte, 1) != 1)
            fail("LEASEHOLD_TURN_FD");
}

static void die_of(int number)
{
    raise(number);
}

/* With a handler, a converted stamper gets TERM although it counts as starting. It still dies of it, unless it is PID 1. */
static void handle_term(void)
{
    struct sigaction before, handler = { .sa_handler = die_of, .sa_flags = (int)SA_RESETHAND | SA_RESTART };

    if (sigaction(SIGTERM, NULL, &before) == 0 && before.sa_handler == SIG_DFL)
        sigaction(SIGTERM, &handler, NULL);
}

int main(int argc, char **argv)
{
    struct settings settings = parse(argc, argv);
    int64_t end_ns = settings.exit_after_ms < 0 ? INT64_MAX : stamp_clock() + settings.exit_after_ms * 1000000;
    int fd = open(settings.file, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666);

    if (fd < 0)
        fail(settings.file);
    signal(SIGIO, SIG_IGN); /* as every Go program does */
    if (settings.ignore_term)
        signal(SIGTERM, SIG_IGN);
    if (settings.uid >= 0 && setuid((uid_t)settings.uid) != 0)
        fail("setuid");
    await_turn();
    int gate[2];
    if (pipe(gate) != 0)
        fail("pipe");
    for (long i = 0; i < settings.children; i++)
        start_child(&settings, fd, gate);
    close(gate[0]);
    close(gate[1]);
    handle_term();
    stamp(fd, end_ns, (int)settings.exit_code, settings.busy);
}
