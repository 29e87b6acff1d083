# What only an elector of another project reads.
mutation(half_lease_for_others 2000 foreign,partition,crash core)
mutation(old_stamp_for_others 2000 foreign,partition,crash core)
