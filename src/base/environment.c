#include "base/environment.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool is_changed(const char *variable, char *const *changes)
{
    size_t size = strcspn(variable, "=");
    for (; *changes; changes++)
        if (strncmp(*changes, variable, size) == 0 && strcspn(*changes, "=") == size)
            return true;
    return false;
}

char **environment_with(char *const *changes)
{
    size_t count = 0, used = 0;
    for (char *const *change = changes; *change; change++)
        count++;
    for (char **old = environ; old && *old; old++)
        count++;
    char **list = calloc(count + 1, sizeof *list);
    if (!list)
        return NULL;
    for (char **old = environ; old && *old; old++)
        if (!is_changed(*old, changes))
            list[used++] = *old;
    for (char *const *change = changes; *change; change++)
        if (strchr(*change, '='))
            list[used++] = *change;
    return list;
}
