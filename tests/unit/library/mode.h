/* CTest runs the tests of the cluster twice: as it is by default, and with TEST_VIEW_THREADS=1. */
#ifndef TESTS_LIBRARY_MODE_H
#define TESTS_LIBRARY_MODE_H

#include <leasehold/cluster.h>
#include <stdlib.h>

static inline bool mode_has_view_threads(void)
{
    return getenv("TEST_VIEW_THREADS") != NULL;
}

/* Like leasehold_cluster_new(), in the mode of this run. */
static inline int mode_cluster_new(leasehold_cluster **ret, leasehold_options *o)
{
    int error = leasehold_cluster_new(ret, o);
    return error == 0 && mode_has_view_threads() ? leasehold_cluster_use_view_threads(*ret) : error;
}

#endif
