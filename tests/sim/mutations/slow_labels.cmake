# The label of --label-pod behind a webhook that hangs.
foreach(name limit_stays limit_grows_in_outage limit_grows_unsent lands_on_standby overtakes_itself removed_by_slow_group warns_too_soon)
  trace_mutation(label_${name} service slow_labels)
  target_link_libraries(mutant_label_${name} PRIVATE module_run)
endforeach()
