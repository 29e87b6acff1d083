/* Where the double differs from the real library. The head of testing.h must name each difference. */
#include <leasehold/testing.h>

#include "../fixtures.h"

RETURNS(leasehold_service_open(&out.service, options_with("kubeconfig", "missing")), 0);
RETURNS(leasehold_service_open(&out.service, options_with("context", "missing")), 0);
RETURNS(leasehold_service_open(&out.service, options_with("local-lock", "missing/lock")), 0);
RETURNS(leasehold_cluster_new(&out.cluster, options_with("kubeconfig", "missing")), 0);

ROW(leasehold_service_start_thread, "keeps the descriptor")
{
    int before = leasehold_service_fd(service());
    CHECK_EQUAL(leasehold_service_start_thread(service()), 0);
    CHECK_EQUAL(leasehold_service_fd(service()), before);
}

ROW(leasehold_service_idle, "neither waits nor moves the clock")
{
    uint64_t before_ns = leasehold_service_now_ns(service());
    CHECK_EQUAL(leasehold_service_idle(service(), LEASEHOLD_FOREVER), 1);
    CHECK_EQUAL(leasehold_service_now_ns(service()), before_ns);
}

ROW(leasehold_service_idle, "does not wait for a release that hangs")
{
    leader();
    CHECK_EQUAL(leasehold_testing_hang(service(), true), 0);
    CHECK_EQUAL(leasehold_service_idle(stopping_service(), LEASEHOLD_FOREVER), 1);
}

ROW(leasehold_fence_guard, "kills nothing")
{
    CHECK_EQUAL(leasehold_fence_guard(leader()), 0);
    CHECK_EQUAL(leasehold_testing_freeze(service(), 2 * LEASE_NS), 0);
    CHECK(!leasehold_group_is_leading(leader()));
}
