/* The addresses of a server, and which of them a new connection uses. No I/O.
 *
 * The address that has last answered well is the first, and the others of its family follow. Each failure moves on by one address, and
 * from the last back to the first. The functions ignore an address that is not in the list. */
#ifndef LEASEHOLD_HTTP_ADDRESSES_H
#define LEASEHOLD_HTTP_ADDRESSES_H

#include <netinet/in.h>

enum { ADDRESSES_MAX = 8 };

struct addresses {
    char all[ADDRESSES_MAX][INET6_ADDRSTRLEN]; /* as in "10.0.0.1" or "2001:db8::1" */
    unsigned count;
    unsigned chosen; /* index of the address for new connections */
};

/* Appends an address, unless the list has it or is full. */
void addresses_add(struct addresses *list, const char *address);

/* Replaces the addresses by those of a new lookup. The first and the chosen address stay so, if the lookup has them. */
void addresses_replace(struct addresses *list, const struct addresses *found);

/* Returns the address `steps` after the chosen one. The list must not be empty. */
const char *addresses_after(const struct addresses *list, unsigned steps);

/* Uses this address for new connections. */
void addresses_choose(struct addresses *list, const char *address);

/* The address has answered well: it becomes the first and the chosen one. */
void addresses_keep(struct addresses *list, const char *address);

/* The address has failed. If it is still the chosen one, the next is chosen. So requests that fail together skip no address. */
void addresses_leave(struct addresses *list, const char *address);

#endif
