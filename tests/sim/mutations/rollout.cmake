# A new revision proves itself.
foreach(name is_healthy_at_once repeats_trials failed_goes_first forgets_stop_time)
  trace_mutation(rollout_${name} service rollouts pods.c)
  target_link_libraries(mutant_rollout_${name} PRIVATE module_run)
endforeach()
