/* Which switches of leasehold-sim go together. The command line and the swarm (scripts/sim.py) both follow these rules. */
#ifndef LEASEHOLD_SIM_SWITCHES_H
#define LEASEHOLD_SIM_SWITCHES_H

#include <stdio.h>

#include "sim/menu.h"

/* Returns a sentence that says which switches of the menu do not go together, or NULL. */
const char *switches_conflict(const struct menu *m);
/* Prints each allowed combination once, as a line of arguments. */
void switches_list(FILE *to);

#endif
