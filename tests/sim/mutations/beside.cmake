# Beside an elector that waits only for its own lease.
foreach(name keeps_grown_lease keeps_heirs forgets_long_lease release_counts hook_is_cut)
  trace_mutation(beside_${name} run other_elector)
endforeach()
trace_mutation(beside_operator_counts election foreign)
trace_mutation(beside_keeps_slow_lease election slow)
