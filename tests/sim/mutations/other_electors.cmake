# What an elector of another project reads or writes.
mutation(half_lease_for_others 2000 foreign,partition,crash core)
mutation(old_stamp_for_others 2000 foreign,partition,crash core)
trace_mutation(old_release_gives_a_duration election frees)
