# Only Pods that lead have the label of --label-pod.
foreach(name stays_on_lost_leader removal_not_retried taken_from_other_slot taken_without_knowing taken_after_term
    not_restored pause_outlasts_outage waits_for_hanging_request cost_of_one_slot)
  trace_mutation(label_${name} service labels)
  target_link_libraries(mutant_label_${name} PRIVATE module_run)
endforeach()
