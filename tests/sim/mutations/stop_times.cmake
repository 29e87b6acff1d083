# The times of a stop.
puppet_mutation(elector_end_cuts_save deadlines time_of_an_outage[long_lease])
puppet_mutation(crash_has_stop_timeout leftovers a_long_stop_timeout)
