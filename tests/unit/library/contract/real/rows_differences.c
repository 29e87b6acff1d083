/* The promises that only the real library keeps. double/rows_differences.c has the other side. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "../fixtures.h"

RETURNS(leasehold_service_open(&out.service, options_with("local-lock", file_with(""))), 0);
FAILS(leasehold_service_open(&out.service, options_with("kubeconfig", "missing")), LEASEHOLD_ERR_CONFIG);
FAILS(leasehold_service_open(&out.service, options_with("context", "missing")), LEASEHOLD_ERR_CONFIG);
FAILS(leasehold_service_open(&out.service, options_with("local-lock", "missing/lock")), LEASEHOLD_ERR_SYSTEM);
FAILS(leasehold_cluster_new(&out.cluster, options_with("kubeconfig", "missing")), LEASEHOLD_ERR_CONFIG);

ROW(leasehold_service_open, "with NULL options, rejects a damaged kubeconfig")
{
    setenv("KUBECONFIG", file_with("{"), 1);
    CHECK_EQUAL(leasehold_service_open(&out.service, NULL), LEASEHOLD_ERR_CONFIG);
}

ROW(leasehold_cluster_new, "with NULL options, rejects a damaged kubeconfig")
{
    setenv("KUBECONFIG", file_with("{"), 1);
    CHECK_EQUAL(leasehold_cluster_new(&out.cluster, NULL), LEASEHOLD_ERR_CONFIG);
}

ROW(leasehold_service_open, "rejects a local lock with other content")
{
    CHECK_EQUAL(leasehold_service_open(&out.service, options_with("local-lock", file_with("my diary\n"))), LEASEHOLD_ERR_SYSTEM);
    CHECK_EQUAL(errno, EEXIST);
}

ROW(leasehold_service_open, "writes to the descriptor of a local lock, and leaves it open")
{
    int fd = open(file_with(""), O_RDWR);
    CHECK_EQUAL(flock(fd, LOCK_EX), 0);
    char value[32];
    snprintf(value, sizeof value, "fd:%d", fd);

    CHECK_EQUAL(leasehold_service_open(&out.service, options_with("local-lock", value)), 0);
    out.service = leasehold_service_unref(out.service);
    CHECK(lseek(fd, 0, SEEK_END) > 0);
}

ROW(leasehold_service_start_thread, "replaces the descriptor")
{
    int before = leasehold_service_fd(service());
    CHECK_EQUAL(leasehold_service_start_thread(service()), 0);
    CHECK(leasehold_service_fd(service()) != before);
}

ROW(leasehold_service_idle, "waits")
{
    const uint64_t wait_ns = SECOND_NS / 100, before_ns = leasehold_service_now_ns(service());
    CHECK_EQUAL(leasehold_service_idle(service(), wait_ns), 1);
    CHECK(leasehold_service_now_ns(service()) >= before_ns + wait_ns);
}
