# Programs that Leasehold did not start, and that rely on its answers.
trace_mutation(promised_after_the_end status_server grants)
trace_mutation(promised_beyond_the_lease status_server grants)
trace_mutation(sidecar_proves_the_end io local_lock)
trace_mutation(inherited_work_released election restart)
trace_mutation(inherited_lease_shortened election restart)
