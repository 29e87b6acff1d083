# The decisions of `leasehold run`, in virtual time. These are caught by random lives.
foreach(name releases_unconfirmed releases_at_stop releases_under_descendants works_without_base_group extends_nothing
    late_start_not_repeated cleaned_start_not_repeated not_prepared_again)
  trace_mutation(elector_${name} run seeds)
endforeach()

# These are caught by a story.
foreach(name lost_start_never_ends late_turn_ends_term kills_nothing ignores_loss_of_base_group never_gives_up_keeper
    pauses_unstarted_work pause_not_reported base_group_not_paused hung_copy_never_returns failed_probe_goes_on proves_without_check
    interrupted_job_has_failed job_ignores_dead_holder job_is_preempted ignores_term takes_next_worker_for_survivor
    resumes_with_old_deadline ignores_deadline_of_base_group)
  trace_mutation(elector_${name} run stories)
endforeach()
