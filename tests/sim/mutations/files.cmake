# The files of a former leader.
trace_mutation(files_leads_on_old run files)
trace_mutation(files_restart_behind_any run files)
trace_mutation(files_forgets_handover run files)
trace_mutation(files_forgets_revision run files)
trace_mutation(files_misses_trial run files)
trace_mutation(files_no_order run files)
