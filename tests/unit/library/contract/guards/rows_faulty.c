/* A table in which each kind of row fails on purpose, for test_guards.py. */
#include <signal.h>

#include "../fixtures.h"

/* Unlike SIGSEGV, this signal causes no core file and no report of a sanitizer. */
static int crash(void)
{
    return raise(SIGKILL);
}

static int write_and_fail(void)
{
    out.group = NULL;
    return LEASEHOLD_ERR_STATE;
}

RETURNS(crash(), 0);

ROW(crash, "in a forked child")
{
    inherited(NULL);
    crash();
}

FAILS(write_and_fail(), LEASEHOLD_ERR_STATE);
FAILS(leasehold_service_fd(NULL), LEASEHOLD_ERR_STATE);
RETURNS(leasehold_service_fd(inherited(NULL)), 0);
RETURNS_TEXT(leasehold_group_name(NULL), "");
RETURNS_TEXT(leasehold_reason_name(LEASEHOLD_REASON_LOST), "won");
SATISFIES(leasehold_group_name(NULL), has_text);

/* The only row that passes. */
RETURNS(leasehold_options_unref(leasehold_options_new()), NULL);
