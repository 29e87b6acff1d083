# A check that does harm, or passes although the conversion would fail.
cli_mutation(preflight_runs_the_worker preflight nothing_that_could_disturb)
cli_mutation(preflight_passes_without_cmd preflight run_would_refuse)
cli_mutation(preflight_passes_without_server preflight out_of_reach)
