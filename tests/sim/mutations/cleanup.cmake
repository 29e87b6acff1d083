# The time of --cleanup.
trace_mutation(cleanup_after_the_lease cli run_config)
