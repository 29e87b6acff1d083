# A worker that Leasehold may not signal.
trace_mutation(survivor_not_renewed_after_outage run stories)
trace_mutation(signal_as_root supervisor reach)
target_link_options(mutant_signal_as_root PRIVATE $<TARGET_PROPERTY:test_supervisor_reach,LINK_OPTIONS>)
cli_mutation(host_worker_gains_privileges reach only_the_worker_of_pid_1)
