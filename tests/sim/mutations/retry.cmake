# Pauses before the next request.
trace_mutation(starting_server_excused_again service answers script.c)
trace_mutation(lost_race_never_forgotten election writers)

# A leader retries until its deadline.
foreach(name pause_outlasts_term cuts_slow_answer blocked_by_last_request)
  trace_mutation(retry_${name} run retries)
endforeach()
