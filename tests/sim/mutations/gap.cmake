# Without one kind of evidence, a gap in the work lasts for the long lease.
mutation(gap_no_note 3000 work,crash service --rollouts --span 40)
mutation(gap_no_message 8000 server service --rollouts --span 40)
mutation(gap_no_local_lock 3000 crash service --rollouts --span 40)
# Few runs need this one, so the search begins at such a seed.
mutation(gap_term_not_withdrawn 30000 crash,partition,server core --rollouts --candidates 2 --seed 3228)
mutation(gap_edit_unwitnessed 3000 edit,delete,crash core --rollouts)
trace_mutation(gap_failed_release_unnoted service long_waits pods.c)
target_link_libraries(mutant_gap_failed_release_unnoted PRIVATE module_run)
