/* A development API server, over real sockets. */
#include "stage.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "world.h"

enum { PATIENCE_MS = 30000 };

struct stage {
    struct world *world;
};

struct stage *stage_open(void)
{
    static struct stage stage;
    stage.world = world_open();
    return &stage;
}

void stage_close(struct stage *t)
{
    world_close(t->world);
}

leasehold_options *stage_options(struct stage *t)
{
    return world_options(t->world, "a");
}

void stage_lead(leasehold_service *s, leasehold_group *g)
{
    uint64_t end_ns = world_boot_ns() + PATIENCE_MS * UINT64_C(1000000);
    while (!leasehold_group_is_leading(g)) {
        assert_true(world_boot_ns() < end_ns);
        world_turn(s, world_boot_ns() + 5000000);
    }
}

bool stage_is_released(struct stage *t, leasehold_service *, const char *group)
{
    char path[256], body[8192];
    snprintf(path, sizeof path, "/apis/coordination.k8s.io/v1/namespaces/default/leases/%s", group);
    assert_int_equal(world_get(t->world, path, body, sizeof body), 200);
    return strstr(body, "\"holderIdentity\":\"\"") != NULL;
}
