/* The development server that run.py has started. All rows share it. */
#include "../server.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "../row.h"

void server_prepare(void)
{
    /* Without this file, rows with default options would use the developer's own cluster. */
    char path[PATH_MAX];
    CHECK(realpath("kubeconfig", path));
    CHECK_EQUAL(setenv("KUBECONFIG", path, 1), 0);
}

void server_provide_pod(leasehold_service *s)
{
    (void)s; /* run.py has made it */
}

void server_pass_time(leasehold_service *s)
{
    (void)s;
    usleep(2000);
}
