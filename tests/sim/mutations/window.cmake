# The connections of a process under a CPU limit.
foreach(name own_delays_never_count own_delays_always_count)
  trace_mutation(${name} http own_delay harness.c)
endforeach()
