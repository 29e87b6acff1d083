#include "http/addresses.h"

#include <stdio.h>
#include <string.h>

/* Returns list->count if the list lacks the address. */
static unsigned index_of(const struct addresses *list, const char *address)
{
    unsigned i = 0;
    while (i < list->count && strcmp(list->all[i], address) != 0)
        i++;
    return i;
}

static bool is_ipv6(const char *address)
{
    return strchr(address, ':');
}

void addresses_add(struct addresses *list, const char *address)
{
    if (list->count < ADDRESSES_MAX && index_of(list, address) == list->count)
        snprintf(list->all[list->count++], sizeof list->all[0], "%s", address);
}

void addresses_replace(struct addresses *list, const struct addresses *found)
{
    struct addresses old = *list;
    *list = *found;
    addresses_keep(list, index_of(found, old.all[0]) < found->count ? old.all[0] : found->all[0]);
    addresses_choose(list, old.all[old.chosen]);
}

const char *addresses_after(const struct addresses *list, unsigned steps)
{
    return list->all[(list->chosen + steps) % list->count];
}

void addresses_choose(struct addresses *list, const char *address)
{
    unsigned i = index_of(list, address);
    if (i < list->count)
        list->chosen = i;
}

void addresses_keep(struct addresses *list, const char *address)
{
    struct addresses sorted = {};
    if (index_of(list, address) == list->count)
        return;

    addresses_choose(list, address);
    for (unsigned i = 0; i < list->count; i++)
        if (is_ipv6(addresses_after(list, i)) == is_ipv6(address))
            addresses_add(&sorted, addresses_after(list, i));
    for (unsigned i = 0; i < list->count; i++)
        addresses_add(&sorted, addresses_after(list, i));
    *list = sorted;
}

void addresses_leave(struct addresses *list, const char *address)
{
    if (list->count > 0 && index_of(list, address) == list->chosen)
        list->chosen = (list->chosen + 1) % list->count;
}
