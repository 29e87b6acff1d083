# The lock of an earlier release, and Camel's Lease.
foreach(name former_lock_ignored former_lock_is_no_refusal former_lock_first_403 camel_work_goes_on camel_writes_go_on camel_needs_label)
  trace_mutation(${name} service other_locks script.c)
  target_link_libraries(mutant_${name} PRIVATE module_camel)
endforeach()
trace_mutation(camel_in_another_case wire configmap)
