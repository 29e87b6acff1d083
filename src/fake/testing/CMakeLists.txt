# The event loop uses only public functions, so the test double has the same source file for it.
leasehold_module(testing host.c server.c testing.c turns.c world.c ${PROJECT_SOURCE_DIR}/src/library/run.c DEPENDS module_service module_store)
