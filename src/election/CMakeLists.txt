leasehold_module(election declared.c edit.c election.c expiry.c observe.c schedule.c outlive.c withdrawal.c writes.c timing.c promise.c queries.c record.c release.c settings.c slow.c term.c)
