/* The file that says whether the process before has ended, with its work. */
#include "io/local_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <leasehold/errors.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "../../skip.h"

static char folder[64], path[96], copy[96];
static char sentence[MESSAGE_MAX];
static uint64_t before[LOCAL_LOCK_PREDECESSORS];
static enum local_lock_work place; /* what claims() says of the work */
static pid_t work;                 /* outlives the candidate that started it; 0: none */

static int open_folder(void **)
{
    snprintf(folder, sizeof folder, "/tmp/leasehold-local-lock-XXXXXX");
    if (!mkdtemp(folder))
        return -1;
    snprintf(path, sizeof path, "%.60s/g.lock", folder);
    snprintf(copy, sizeof copy, "%.60s/copy", folder);
    return 0;
}

static int remove_folder(void **)
{
    if (work > 0)
        kill(work, SIGKILL);
    work = 0;
    unlink(path);
    unlink(copy);
    return rmdir(folder);
}

static int take(const char *what)
{
    int fd;
    sentence[0] = '\0';
    int result = local_lock_take(what, &fd, sentence);
    if (result != 1)
        assert_int_equal(fd, -1);
    assert_int_equal(result == 1, sentence[0] == '\0');
    return result == 1 ? fd : result;
}

/* In a process of its own, which ends: what it learned is in `before`. */
static int claims(int fd, uint64_t nonce)
{
    int ends[2], status;
    assert_int_equal(pipe(ends), 0);
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        int result = local_lock_claim(fd, nonce, place, before);
        _exit(write(ends[1], before, sizeof before) == sizeof before ? -result : 255);
    }
    assert_int_equal(read(ends[0], before, sizeof before), sizeof before);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    close(ends[0]);
    close(ends[1]);
    return -WEXITSTATUS(status);
}

/* A whole life: takes it, names itself, ends. */
static void lives(uint64_t nonce)
{
    int fd = take(path);
    assert_true(fd > 2);
    assert_int_equal(claims(fd, nonce), 0);
    close(fd);
}

static void first_process_has_no_predecessor(void **)
{
    lives(0x10000);
    assert_int_equal(before[0], 0);
}

static void next_one_learns_who_was_before_the_newest_first(void **)
{
    for (uint64_t i = 1; i <= 6; i++)
        lives(i << 16);
    for (uint64_t i = 0; i < LOCAL_LOCK_PREDECESSORS; i++)
        assert_int_equal(before[i], (5 - i) << 16);
    struct stat file;
    assert_int_equal(stat(path, &file), 0);
    assert_int_equal(file.st_mode & 07777, 0600);
}

/* A worker of another user inherits the descriptor, and could name a predecessor of its choice. */
static void the_inherited_descriptor_cannot_write(void **)
{
    lives(7);
    int fd = take(path);
    assert_true(fd > 2);
    assert_int_equal(fcntl(fd, F_GETFL) & O_ACCMODE, O_RDONLY);
    assert_int_equal(fcntl(fd, F_GETFD) & FD_CLOEXEC, 0);
    assert_int_equal(claims(fd, 8), 0);
    assert_int_equal(before[0], 7);
    close(fd);
}

static void held_by_a_process_it_is_not_taken(void **)
{
    int fd = take(path);
    assert_true(fd >= 0);
    assert_int_equal(take(path), 0);
    assert_non_null(strstr(sentence, "is held"));
    close(fd);
    fd = take(path);
    assert_true(fd >= 0);
    close(fd);
}

/* What the candidate has started is its work: it lives on after the candidate, without another descriptor of ours. */
static void held_by_work_that_outlives_its_candidate_it_is_not_taken(void **)
{
    int told[2];
    char byte;
    assert_int_equal(pipe(told), 0);
    fflush(NULL);
    pid_t candidate = fork();
    if (candidate == 0) {
        int fd = take(path);
        work = fork();
        if (work == 0) {
            execlp("sleep", "sleep", "1000", (char *)NULL);
            _exit(1);
        }
        (void)!write(told[1], &work, sizeof work);
        _exit(fd >= 0 ? 0 : 1);
    }
    int status;
    assert_int_equal(waitpid(candidate, &status, 0), candidate);
    assert_int_equal(status, 0);
    assert_int_equal(read(told[0], &work, sizeof work), sizeof work);
    close(told[1]);
    assert_int_equal(take(path), 0);
    kill(work, SIGKILL);
    /* Its end of the pipe closes as its last descriptor does. */
    assert_int_equal(read(told[0], &byte, 1), 0);
    close(told[0]);
    int fd = -1;
    for (int i = 0; i < 1000 && (fd = take(path)) <= 0; i++)
        usleep(10000);
    assert_true(fd > 0);
    close(fd);
}

static void descriptor_that_is_locked_already_is_taken_as_it_is(void **)
{
    char text[32];
    int fd = take(path);
    snprintf(text, sizeof text, "fd:%d", fd);
    assert_int_equal(take(text), fd);
    int other = open(path, O_RDWR);
    snprintf(text, sizeof text, "fd:%d", other);
    assert_int_equal(take(text), 0);
    close(other);
    assert_int_equal(take(text), LEASEHOLD_ERR_SYSTEM);
    close(fd);
}

static void text_of_another_file_names_nobody(void **)
{
    char command[512];
    lives(0x50000);
    snprintf(command, sizeof command, "cp %s %s && mv %s %s", path, copy, copy, path);
    assert_int_equal(system(command), 0);
    lives(0x60000);
    assert_int_equal(before[0], 0);
    lives(0x70000);
    assert_int_equal(before[0], 0x60000);
}

/* flock(2) sees one open file, whoever uses it. */
static void who_shares_the_open_file_with_one_who_lives_learns_nothing(void **)
{
    lives(0x10000);
    int fd = take(path);
    assert_int_equal(local_lock_claim(fd, 0x20000, LOCAL_LOCK_WORK_BELOW, before), 0);
    assert_int_equal(before[0], 0x10000);
    assert_int_equal(local_lock_claim(fd, 0x30000, LOCAL_LOCK_WORK_BELOW, before), LEASEHOLD_ERR_STATE);
    assert_int_equal(before[0], 0);
    assert_int_equal(claims(fd, 0x40000), LEASEHOLD_ERR_STATE);
    assert_int_equal(before[0], 0);
    close(fd);
}

/* As a copy on another disk, or after the machine was started anew. */
static void a_copy_with_the_same_inode_names_nobody(void **)
{
    static const char *const lines[] = { "boot ", "file " };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        char text[512] = "";
        lives(0x10000);
        int fd = open(path, O_RDWR);
        ssize_t size = pread(fd, text, sizeof text - 1, 0);
        char *first = strstr(text, lines[i]);
        assert_non_null(first);
        first += strlen(lines[i]);
        *first = *first == '1' ? '2' : '1';
        assert_int_equal(pwrite(fd, text, (size_t)size, 0), size);
        close(fd);
        lives(0x20000);
        assert_int_equal(before[0], 0);
        unlink(path);
    }
}

/* An earlier version writes it. */
static void line_with_the_uuid_of_the_machine_is_ignored(void **)
{
    lives(0x10000);
    FILE *file = fopen(path, "a");
    assert_non_null(file);
    fputs("machine 03000200-0400-0500-0006-000700080009\n", file);
    fclose(file);
    lives(0x20000);
    assert_int_equal(before[0], 0x10000);
}

static void garbage_names_nobody_and_is_replaced(void **)
{
    static const char *const texts[] = { "", "leasehold local lock 2\nnonce 0000000000050000\n", "leasehold local lock 1\n", "\n\n\n" };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        FILE *file = fopen(path, "w");
        assert_non_null(file);
        for (int n = 0; n < 100; n++)
            fputs(texts[i], file);
        fclose(file);
        lives(0x80000);
        assert_int_equal(before[0], 0);
        lives(0x90000);
        assert_int_equal(before[0], 0x80000);
        unlink(path);
    }
    /* Cut at each byte: whole lines count, the rest does not. */
    lives(0x10000);
    lives(0x20000);
    struct stat file;
    assert_int_equal(stat(path, &file), 0);
    for (off_t size = file.st_size - 1; size >= 0; size--) {
        assert_int_equal(truncate(path, size), 0);
        int fd = open(path, O_RDWR);
        char text[512];
        ssize_t got = pread(fd, text, sizeof text, 0);
        claims(fd, 0x30000);
        assert_true(before[0] == 0 || before[0] == 0x20000);
        assert_int_equal(before[1], 0);
        assert_int_equal(ftruncate(fd, 0), 0);
        assert_int_equal(pwrite(fd, text, (size_t)got, 0), got);
        close(fd);
    }
}

static void what_is_no_lock_is_refused(void **)
{
    char text[128];
    assert_int_equal(take(folder), LEASEHOLD_ERR_SYSTEM);
    snprintf(text, sizeof text, "%s/none/g.lock", folder);
    assert_int_equal(take(text), LEASEHOLD_ERR_SYSTEM);
    assert_non_null(strstr(sentence, "folder"));
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_int_equal(take(path), LEASEHOLD_ERR_SYSTEM);
    unlink(path);
    assert_int_equal(symlink("/tmp/elsewhere", path), 0);
    assert_int_equal(take(path), LEASEHOLD_ERR_SYSTEM);
    static const char *const wrong[] = { "fd:", "fd:x", "fd:-1", "fd:99999999999999999999", "fd:1000000", "fd:3x", "" };
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_int_equal(take(wrong[i]), LEASEHOLD_ERR_SYSTEM);
}

/* It could change the nonces at any time. */
static void file_of_another_user_in_a_shared_folder_is_refused(void **)
{
    enum { STRANGER = 65534 };
    if (geteuid() != 0)
        skip_forced("needs root");
    lives(1);
    assert_int_equal(chown(path, STRANGER, STRANGER), 0);
    lives(2); /* our own folder */
    assert_int_equal(chmod(folder, 01777), 0);
    assert_int_equal(take(path), LEASEHOLD_ERR_SYSTEM);
    assert_non_null(strstr(sentence, "belongs to another user"));
}

static void full_disk_leaves_the_predecessors_and_says_so(void **)
{
    struct rlimit old, full;
    lives(0x10000);
    int fd = take(path);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &old), 0);
    full = (struct rlimit){ .rlim_cur = 0, .rlim_max = old.rlim_max };
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &full), 0);
    assert_int_equal(claims(fd, 0x20000), LEASEHOLD_ERR_SYSTEM);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &old), 0);
    assert_int_equal(before[0], 0x10000);
    close(fd);
}

/* ---- `leasehold release` looks at it from outside ---- */

static struct local_lock_claims found;

static int look(bool waits)
{
    return local_lock_look(path, waits, &found, sentence);
}

/* A process that calls act() on the file, and ends. Returns when it is about to: its byte came through the pipe. */
static pid_t starts(void (*act)(int told))
{
    int told[2];
    char byte;
    assert_int_equal(pipe(told), 0);
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        act(told[1]);
        _exit(0);
    }
    assert_int_equal(read(told[0], &byte, 1), 1);
    close(told[0]);
    close(told[1]);
    return pid;
}

static void ends(pid_t pid)
{
    int status;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

static void held_lock_is_not_free_and_a_free_one_names_who_ended(void **)
{
    lives(0x10000);
    int fd = take(path);
    assert_int_equal(claims(fd, 0x20000), 0);
    assert_int_equal(look(false), 0);
    assert_int_equal(found.nonces[0], 0);
    close(fd);
    assert_int_equal(look(false), 1);
    assert_int_equal(found.nonces[0], 0x20000);
    assert_int_equal(found.nonces[1], 0x10000);
    assert_int_equal(found.nonces[2], 0);
    fd = take(path); /* it was let go */
    assert_true(fd > 0);
    close(fd);
}

/* The descriptor may be the program's own, and the program may close it by mistake. */
static void process_that_has_closed_its_lock_is_not_dead(void **)
{
    int fd = take(path);
    assert_int_equal(local_lock_claim(fd, 0x20000, LOCAL_LOCK_WORK_BELOW, before), 0);
    close(fd);
    assert_int_equal(look(false), 0);
}

static int may_end[2]; /* a pipe */

static void hold_for_a_moment(int told)
{
    char byte;
    close(may_end[1]);
    int fd = take(path);
    (void)!local_lock_claim(fd, 0x30000, LOCAL_LOCK_WORK_BELOW, before);
    (void)!write(told, "", 1);
    (void)!read(may_end[0], &byte, 1);
    usleep(100000);
}

static void who_waits_for_it_learns_of_its_end(void **)
{
    assert_int_equal(pipe(may_end), 0);
    pid_t pid = starts(hold_for_a_moment);
    assert_int_equal(look(false), 0);
    close(may_end[0]);
    close(may_end[1]);
    assert_int_equal(look(true), 1);
    assert_int_equal(found.nonces[0], 0x30000);
    ends(pid);
}

static volatile sig_atomic_t reader_fd;

static void stop_reading(int)
{
    close(reader_fd);
}

/* The reader is in this process: another one might not get the processor in the short time that a candidate waits. */
static void candidate_is_not_turned_away_by_a_reader(void **)
{
    lives(0x10000);
    reader_fd = open(path, O_RDONLY);
    assert_int_equal(flock(reader_fd, LOCK_SH), 0);
    signal(SIGALRM, stop_reading);
    assert_int_equal(setitimer(ITIMER_REAL, &(struct itimerval){ .it_value.tv_usec = 20000 }, NULL), 0);
    int fd = take(path);
    assert_true(fd > 0);
    close(fd);
}

static void who_ends_with_pid_1_is_known_of_each(void **)
{
    for (uint64_t i = 1; i <= 6; i++) {
        place = i == 1 || i == 4 || i == 5 ? LOCAL_LOCK_WORK_ENDS_WITH_INIT : LOCAL_LOCK_WORK_BELOW;
        lives(i << 16);
    }
    place = LOCAL_LOCK_WORK_BELOW;
    assert_int_equal(look(false), 1);
    for (uint64_t i = 0; i < LOCAL_LOCK_PREDECESSORS; i++) {
        assert_int_equal(found.nonces[i], (6 - i) << 16);
        assert_int_equal(found.ends_with_init[i], i == 1 || i == 2);
    }
    /* Lines of a longer text were left behind because the file could not be cut. */
    FILE *file = fopen(path, "a");
    assert_non_null(file);
    fputs("init 0000000000010000\ninit 0", file);
    fclose(file);
    assert_int_equal(look(false), 1);
    assert_false(found.ends_with_init[0]);
}

/* Programs in other containers go on working when their sidecar has ended. They rely on the next sidecar. */
static void whose_work_is_elsewhere_is_known_to_its_like_only(void **)
{
    place = LOCAL_LOCK_WORK_ELSEWHERE;
    lives(0x10000);
    assert_int_equal(look(false), 1);
    assert_int_equal(found.nonces[0], 0);
    lives(0x20000);
    assert_int_equal(before[0], 0x10000);
    place = LOCAL_LOCK_WORK_BELOW;
    lives(0x30000);
    assert_int_equal(before[0], 0);
}

static void claim_soon(int told)
{
    (void)!write(told, "", 1);
    usleep(50000);
    int fd = take(path);
    (void)!local_lock_claim(fd, before[0] + 0x10000, LOCAL_LOCK_WORK_BELOW, before);
}

static void claims_are_seen_as_they_come(void **)
{
    before[0] = 0;
    for (uint64_t known = 0; known < 0x40000; known += 0x10000) { /* the first one creates the file */
        before[0] = known;
        pid_t pid = starts(claim_soon);
        local_lock_await_claim(path, known);
        ends(pid);
        assert_int_equal(look(true), 1);
        assert_int_equal(found.nonces[0], known + 0x10000);
    }
    local_lock_await_claim(path, 0x10000); /* at once: it is another one already */
}

static void look_says_what_is_missing(void **)
{
    assert_int_equal(look(false), LEASEHOLD_ERR_SYSTEM);
    assert_int_equal(errno, ENOENT);
    assert_non_null(strstr(sentence, "no candidate"));
    assert_int_equal(local_lock_look("/no/such/folder/g.lock", false, &found, sentence), LEASEHOLD_ERR_SYSTEM);
    assert_int_equal(errno, ENOTDIR);
    assert_non_null(strstr(sentence, "folder"));
    assert_int_equal(local_lock_look("/dev/null", false, &found, sentence), LEASEHOLD_ERR_SYSTEM);
    assert_int_equal(local_lock_look("/proc", false, &found, sentence), LEASEHOLD_ERR_SYSTEM);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(first_process_has_no_predecessor, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(next_one_learns_who_was_before_the_newest_first, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(the_inherited_descriptor_cannot_write, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(held_by_a_process_it_is_not_taken, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(held_by_work_that_outlives_its_candidate_it_is_not_taken, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(descriptor_that_is_locked_already_is_taken_as_it_is, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(text_of_another_file_names_nobody, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(who_shares_the_open_file_with_one_who_lives_learns_nothing, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_copy_with_the_same_inode_names_nobody, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(line_with_the_uuid_of_the_machine_is_ignored, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(garbage_names_nobody_and_is_replaced, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(what_is_no_lock_is_refused, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(file_of_another_user_in_a_shared_folder_is_refused, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(full_disk_leaves_the_predecessors_and_says_so, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(held_lock_is_not_free_and_a_free_one_names_who_ended, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(process_that_has_closed_its_lock_is_not_dead, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(who_waits_for_it_learns_of_its_end, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(candidate_is_not_turned_away_by_a_reader, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(who_ends_with_pid_1_is_known_of_each, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(whose_work_is_elsewhere_is_known_to_its_like_only, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(claims_are_seen_as_they_come, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(look_says_what_is_missing, open_folder, remove_folder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
