# A worker with a persistent volume keeps its whole time to stop, and any other worker keeps its late stop signal.
foreach(name learns_a_quick_stop by_default)
  trace_mutation(data_${name} run data)
endforeach()
trace_mutation(data_loses_own_yes inject volumes)
trace_mutation(data_read_only_though_false inject volumes)
