leasehold_module(roster leader_pod.c public_roster.c roster.c DEPENDS module_service_state module_membership module_wire PkgConfig::LEASEHOLD_JANSSON)
