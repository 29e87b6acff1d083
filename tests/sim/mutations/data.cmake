# Each worker keeps its whole time to stop, and stored data about that time does no harm.
foreach(name learns_a_quick_stop option_rejected)
  trace_mutation(data_${name} run data)
endforeach()
trace_mutation(data_read_only_though_false inject volumes)
