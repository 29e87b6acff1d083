# The second lease of slot 0.
foreach(name cover_ignores_second_deadline cover_resumes_with_one_lease)
  trace_mutation(${name} cli lease_set)
endforeach()
# A process leads only one slot.
trace_mutation(restored_record_is_second_slot membership balance)
