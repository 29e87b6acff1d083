/* The user that CMD runs as, if it is not the user who started `leasehold run` (--run-as).
 *
 * Here: the user's ids and groups, and the permanent change to this user. Not here: when the change happens (spawn.c). The supervisor
 * changes the user before exec. If CMD did it, the kernel would clear the parent-death signal, and CMD could outlive the keeper. */
#ifndef LEASEHOLD_SUPERVISOR_USER_H
#define LEASEHOLD_SUPERVISOR_USER_H

#include <stddef.h>
#include <sys/types.h>

#include "base/message.h"

enum { USER_GROUPS_MAX = 1024, USER_VARIABLES = 3, USER_VARIABLE_SIZE = 512 };

struct user {
    uid_t uid;
    gid_t gid;
    int group_count;
    gid_t groups[USER_GROUPS_MAX];
    /* HOME=…, USER=…, LOGNAME=… as login(1) sets them; "" if the user has no entry in the user database. */
    char variables[USER_VARIABLES][USER_VARIABLE_SIZE];
};

/* Reads "USER[:GROUP]", each a name or a number. The supplementary groups are those of the user's login. Returns 0 and fills *ret, or -1
 * and writes the reason to `message`. */
int user_find(const char *text, struct user *ret, char message[MESSAGE_MAX]);

/* Tries in a child process whether we can become this user, can kill the user's processes, and can execute `path` as this user. Returns 0
 * if all is possible; SUPERVISOR_EXIT_NOT_EXECUTABLE if only `path` cannot be executed; otherwise -1. On failure writes the reason to
 * `message`. */
int user_check(const struct user *user, const char *path, char message[MESSAGE_MAX]);

/* Lets this user open our stdout and stderr again for writing, if they are anonymous pipes or terminals: images often link log files to
 * /dev/stdout. user_take_back_output() returns a terminal to its owner. */
struct user_output {
    uid_t owners[2]; /* of the terminals that the user owns meanwhile */
    bool lent[2];
};
struct user_output user_lend_output(const struct user *user);
void user_take_back_output(const struct user_output *output);

/* Changes the calling process to this user permanently, and drops all capabilities unless the user is root. Returns 0, or -1 with errno.
 * After a failure the process may be changed in part and must exit. */
int user_become(const struct user *user);

#endif
