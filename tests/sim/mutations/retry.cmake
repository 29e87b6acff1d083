# Pauses before the next request.
trace_mutation(starting_server_excused_again service answers script.c)
trace_mutation(lost_race_never_forgotten election writers)
