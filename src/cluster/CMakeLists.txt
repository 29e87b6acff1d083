leasehold_module(cluster cluster.c listener.c state.c view.c DEPENDS module_service)
