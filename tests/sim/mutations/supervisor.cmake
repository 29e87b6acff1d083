# When the keeper starts and stops the work, and what kills it if the keeper cannot.
foreach(name keeper_executes_until_kill_at keeper_executes_after_latest_start keeper_ignores_first_stop_at reaper_starts_unprepared)
  trace_mutation(${name} supervisor terms)
  target_link_options(mutant_${name} PRIVATE $<TARGET_PROPERTY:test_supervisor_terms,LINK_OPTIONS>)
endforeach()
trace_mutation(cgroup_of_others_killed supervisor cgroup)
target_link_options(mutant_cgroup_of_others_killed PRIVATE $<TARGET_PROPERTY:test_supervisor_cgroup,LINK_OPTIONS>)
trace_mutation(tree_trusts_order_of_proc supervisor tree)
trace_mutation(freeze_skips_unlisted_threads supervisor freeze)
