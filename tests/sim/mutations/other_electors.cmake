# What an elector of another project reads or writes.
mutation(half_lease_for_others 2000 foreign,partition,crash core)
mutation(old_stamp_for_others 2000 foreign,partition,crash core)
mutation(renewal_hidden_from_client_go 2000 foreign,clock core)
trace_mutation(restart_hidden_from_client_go election stamps)
trace_mutation(old_release_gives_a_duration election frees)
