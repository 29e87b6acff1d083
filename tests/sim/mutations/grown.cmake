# A lease that has grown with the time to stop.
mutation(grown_standby_waits_usual_lease 300 partition,work,grown core)
foreach(name loading_leader_keeps_lock held_back_leader_keeps_lock waits_grow)
  trace_mutation(grown_${name} run grown_lease)
endforeach()
