# The stage has the name of a module, so that tests and mutations of this folder link with it. The test double comes before module_cli, and
# so takes the place of the library.
add_library(module_run STATIC cluster.c copy.c counts.c deployment.c fake_keeper.c kubelet.c network.c pod_object.c promises.c stage.c)
target_link_libraries(module_run PUBLIC module_testing module_cli PkgConfig::CMOCKA)
target_compile_options(module_run PRIVATE -O1) # it runs at each step

leasehold_unit_test(run data)
leasehold_unit_test(run retries)
leasehold_unit_test(run deadlines)
target_compile_definitions(test_run_deadlines PRIVATE MANUAL="${PROJECT_SOURCE_DIR}/docs/reference/deadlines.md")
leasehold_unit_test(run grown_lease)
leasehold_unit_test(run files)
leasehold_unit_test(run lives LONG)
leasehold_unit_test(run pre_stop)
leasehold_unit_test(run relief)
leasehold_unit_test(run seeds LONG)
leasehold_unit_test(run serving)
leasehold_unit_test(run stopping)
add_library(stopping_wraps INTERFACE) # for its mutants, too
target_link_options(stopping_wraps INTERFACE -Wl,--wrap=clock_now,--wrap=session_open,--wrap=session_next,--wrap=puts,--wrap=cli_log
  -Wl,--wrap=api_open,--wrap=api_close,--wrap=api_request,--wrap=api_complain)
target_link_libraries(test_run_stopping PRIVATE stopping_wraps)
leasehold_unit_test(run stories)
leasehold_unit_test(run stranded)
leasehold_unit_test(run transfer)
leasehold_unit_test(run trials)
leasehold_unit_test(run warm)
get_property(tests DIRECTORY PROPERTY TESTS)
long_tests(${tests})
if(LEASEHOLD_ALL_TESTS AND NOT LEASEHOLD_SANITIZE)
  add_test(NAME unit/run/seeds_long COMMAND test_run_seeds 3000 1000)
  set_tests_properties(unit/run/seeds_long PROPERTIES LABELS unit)
  background_tests(computes unit/run/seeds_long)
endif()
