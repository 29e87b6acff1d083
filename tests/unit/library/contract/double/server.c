/* The server in libleasehold-testing. Each service has its own. */
#include "../server.h"

#include <leasehold/testing.h>
#include <unistd.h>

#include "../fixtures.h"

void server_prepare(void)
{
}

void server_provide_pod(leasehold_service *s)
{
    CHECK_EQUAL(leasehold_testing_put_pod(s, POD_NAME, POD_LABEL, true), 0);
}

void server_pass_time(leasehold_service *s)
{
    CHECK_EQUAL(leasehold_testing_advance(s, SECOND_NS / 50), 0);
    usleep(1000);
}
