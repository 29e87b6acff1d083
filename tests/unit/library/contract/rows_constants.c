/* The functions of leasehold.h that need no object. */
#include <limits.h>
#include <string.h>

#include "fixtures.h"

ROW(leasehold_version, "is that of the header, or a later one")
{
    CHECK(leasehold_version() >= LEASEHOLD_VERSION_NUMBER);
}

SATISFIES(leasehold_strerror(0), has_text);
SATISFIES(leasehold_strerror(INT_MIN), has_text);
SATISFIES(leasehold_strerror(INT_MAX), has_text);

ROW(leasehold_strerror, "knows each error")
{
    for (int error = LEASEHOLD_ERR_MEMORY; error >= LEASEHOLD_ERR_UNSUPPORTED; error--)
        CHECK(strcmp(leasehold_strerror(error), leasehold_strerror(INT_MIN)) != 0);
    CHECK(has_text(leasehold_strerror(LEASEHOLD_ERR_UNSUPPORTED - 1)));
}

RETURNS_TEXT(leasehold_reason_name(LEASEHOLD_REASON_RENEW_DEADLINE), "renew_deadline");
RETURNS_TEXT(leasehold_reason_name(LEASEHOLD_REASON_LOST), "lost");
SATISFIES(leasehold_reason_name(LEASEHOLD_REASON_WORK_ENDED + 1), is_not_null);
SATISFIES(leasehold_reason_name(INT_MIN), is_not_null);
SATISFIES(leasehold_reason_name(INT_MAX), is_not_null);

RETURNS_TEXT(leasehold_pod_phase_name(LEASEHOLD_POD_PENDING), "Pending");
RETURNS_TEXT(leasehold_pod_phase_name(LEASEHOLD_POD_RUNNING), "Running");
RETURNS_TEXT(leasehold_pod_phase_name(LEASEHOLD_POD_UNKNOWN), "Unknown");
SATISFIES(leasehold_pod_phase_name(LEASEHOLD_POD_FAILED + 1), has_text);
SATISFIES(leasehold_pod_phase_name(INT_MIN), has_text);
SATISFIES(leasehold_pod_phase_name(INT_MAX), has_text);

RETURNS(leasehold_latency_bound_ns(LEASEHOLD_LATENCY_BUCKETS), UINT64_MAX);

ROW(leasehold_latency_bound_ns, "grows with the bucket")
{
    for (size_t bucket = 0; bucket < LEASEHOLD_LATENCY_BUCKETS; bucket++)
        CHECK(leasehold_latency_bound_ns(bucket) < leasehold_latency_bound_ns(bucket + 1));
}
