# The simulated world is a library with a separate main program, so that mutants of the election and of the driver can be linked with it.
leasehold_module(sim
  check_budget.c check_exclusive.c check_facts.c check_fail.c check_fenced.c check_heirs.c check_leading.c check_ledger.c check_listener.c
  check_evidence.c check_gap.c check_liveness.c check_replace.c judge.c
  bytes_objects.c bytes_operator.c bytes_process.c bytes_server.c bytes_transport.c core_heirs.c core_process.c core_server.c core_watch.c
  camel.c clocks.c fault.c fenced.c foreign.c foreign_rule.c lock.c lock_store.c menu.c network.c process.c queue.c replay.c run.c scenario.c
  core_withdrawals.c crash.c pods.c shrink.c switches.c trace.c work.c world.c
  DEPENDS module_service module_election module_wire module_store module_witness)

add_executable(leasehold-sim main.c)
target_link_libraries(leasehold-sim PRIVATE module_sim)
