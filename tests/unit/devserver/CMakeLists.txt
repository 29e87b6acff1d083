leasehold_unit_test(devserver pure)
leasehold_unit_test(devserver server DEPENDS Threads::Threads)
leasehold_unit_test(devserver view)
