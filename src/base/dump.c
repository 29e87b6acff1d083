#include "base/dump.h"

#include <sys/resource.h>

static struct rlimit allowed;
static bool forbidden;

void dump_forbid(void)
{
    /* With a limit of 0, the kernel still gives the core to a program in core_pattern, see core(5). With 1 it gives none, and a core file
     * of 1 byte is never written. PR_SET_DUMPABLE would also hide /proc/PID/fd, which programs in a container use to write to its log. */
    struct rlimit none;
    if (forbidden || getrlimit(RLIMIT_CORE, &allowed) != 0)
        return;
    none = (struct rlimit){ .rlim_cur = allowed.rlim_max < 1 ? allowed.rlim_max : 1, .rlim_max = allowed.rlim_max };
    forbidden = setrlimit(RLIMIT_CORE, &none) == 0;
}

void dump_allow(void)
{
    if (forbidden)
        setrlimit(RLIMIT_CORE, &allowed);
    forbidden = false;
}
