# Only a ready standby relieves a leader whose kubelet has stopped, and the lease does not return.
foreach(name reads_when_healthy by_silence_alone by_earlier_mark for_any_reason by_unready_standby by_silent_standby without_patience
    without_recovery by_failed_revision by_held_back_standby of_any_term of_all_slots undone_by_priority without_end by_read_before_outage)
  trace_mutation(relief_${name} run relief)
endforeach()
