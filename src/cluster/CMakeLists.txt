leasehold_module(cluster call.c cluster.c listener.c state.c view.c view_thread.c DEPENDS module_service)
