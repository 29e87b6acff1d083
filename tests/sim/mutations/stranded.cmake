# Only a former leader without a worker becomes unready.
foreach(name by_default with_warm while_working by_other_slot)
  trace_mutation(stranded_${name} run stranded)
endforeach()
