leasehold_module(service_state liveness_error.c state.c events.c explain.c mutex.c terms.c warned.c watch.c
  DEPENDS module_settings module_wire module_election module_base PkgConfig::LEASEHOLD_JANSSON Threads::Threads)
