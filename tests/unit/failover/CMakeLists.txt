# The fixture has the name of a module, so that tests and mutations of this folder link with it.
add_library(module_failover STATIC judge.c life.c network.c plot.c pod.c)
target_link_libraries(module_failover PUBLIC module_testing)
target_compile_options(module_failover PRIVATE -O1) # it runs at each step

leasehold_unit_test(failover lives)
long_tests(unit/failover/lives)
if(LEASEHOLD_ALL_TESTS AND NOT LEASEHOLD_SANITIZE)
  add_test(NAME unit/failover/lives_long COMMAND test_failover_lives 500 100000)
  set_tests_properties(unit/failover/lives_long PROPERTIES LABELS unit)
  background_tests(computes unit/failover/lives_long)
endif()
