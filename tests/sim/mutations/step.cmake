# The choice of the step for `inject --live`.
trace_mutation(step_trusts_template cli step)
trace_mutation(step_changes_lock cli step)
trace_mutation(step_ignores_left_pods cli step)
trace_mutation(step_recreates_rolling cli step)
trace_mutation(step_adds_unconverted cli step)
trace_mutation(step_replaces_no_pod cli step)
trace_mutation(step_guesses cli step)
cli_mutation(step_without_uids inject_live has_the_uids)
