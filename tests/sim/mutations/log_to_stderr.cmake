# A slow reader of stderr does not use up the time to stop.
trace_mutation(log_waits_for_each_line service log_to_stderr)
target_link_options(mutant_log_waits_for_each_line PRIVATE -Wl,--wrap=clock_gettime,--wrap=poll)
