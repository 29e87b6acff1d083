# A new revision proves itself.
foreach(name is_healthy_at_once repeats_trials failed_goes_first)
  trace_mutation(rollout_${name} service rollouts pods.c)
  target_link_libraries(mutant_rollout_${name} PRIVATE module_run)
endforeach()

# These are caught by the lives of a cluster.
foreach(name counts_old_proof retries_failed_trial superseded_goes_first ignores_other_containers
    steps_back_at_one_slot overtakes_old_leader hides_brief_failure failed_leads_after_outage)
  trace_mutation(rollout_${name} run lives)
endforeach()
trace_mutation(rollout_failed_ties_with_proven run files)

# The wait of a Pod that yields, while requests fail.
foreach(name yields_for_ever misses_short_outage misses_slow_outage ignores_few_failures writes_before_it_yields
    own_release_ends_wait misses_start_of_hang)
  trace_mutation(rollout_${name} run warm)
endforeach()

# The other containers of the Pod.
trace_mutation(rollout_others_fit_at_once service rollout_rule)
trace_mutation(rollout_outlasts_failed_container service rollout_rule)

# The end of a trial that cannot succeed.
trace_mutation(rollout_continues_without_hope service rollout_rule)
trace_mutation(rollout_gives_up_early service rollout_rule)

# The wait for the first readiness.
foreach(name cuts_migration repair_waits old_pod_cuts_migration)
  trace_mutation(rollout_${name} run trials)
endforeach()

# What `status` says about a trial.
trace_mutation(hint_names_terminating_pod cli status_hints)
target_link_options(mutant_hint_names_terminating_pod PRIVATE $<TARGET_PROPERTY:test_cli_status_hints,LINK_OPTIONS>)
