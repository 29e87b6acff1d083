leasehold_module(settings durations.c identity.c inequalities.c labels.c lease_search.c locks.c meaning.c options.c priority.c settings.c values.c DEPENDS module_wire module_election module_base)
