foreach(name schema apply write validate watch selector patch strategic list)
  leasehold_unit_test(store ${name})
endforeach()
leasehold_unit_test(store size LONG)
if(TEST unit/store/size)
  # It makes 200,000 objects, which takes a while beside sanitizers.
  long_tests(unit/store/size)
  label_tests(search unit/store/size)
endif()
