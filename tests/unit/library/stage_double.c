/* The API server of libleasehold-testing. Each service has its own. */
#include "stage.h"

#include <leasehold/testing.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

struct stage *stage_open(void)
{
    return NULL;
}

void stage_close(struct stage *t)
{
    assert_null(t);
}

leasehold_options *stage_options(struct stage *)
{
    return leasehold_options_new();
}

void stage_lead(leasehold_service *, leasehold_group *g)
{
    assert_int_equal(leasehold_testing_make_leader(g), 0);
}

bool stage_is_released(struct stage *, leasehold_service *s, const char *group)
{
    leasehold_options *o = leasehold_options_new();
    leasehold_service *observer = NULL;
    leasehold_group *g = NULL;
    struct leasehold_record record = { .size = sizeof record };
    assert_int_equal(leasehold_testing_share(o, s), 0);
    assert_int_equal(leasehold_service_open(&observer, o), 0);
    assert_int_equal(leasehold_group_open(&g, observer, group, LEASEHOLD_OBSERVER, NULL), 0);
    assert_int_equal(leasehold_service_dispatch(observer), 0);
    assert_int_equal(leasehold_group_record(g, &record), 1);
    leasehold_group_unref(g);
    leasehold_service_unref(observer);
    leasehold_options_unref(o);
    return record.state == LEASEHOLD_RECORD_EMPTIED;
}
