foreach(name clock local_lock peer subprocess)
  leasehold_unit_test(io ${name} DEPENDS Threads::Threads)
endforeach()
leasehold_unit_test(io loop TIMED DEPENDS Threads::Threads)
