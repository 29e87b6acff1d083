# The command line against the embedded API server and against servers that are none.
set(parts run members manual reference inject_live preflight_live claims)
if(LEASEHOLD_ALL_TESTS)
  list(APPEND parts commands once_every crontab outlive outlive_default long_wait terminal streams badinput strange camel http balance notice resign stopping release relief pause check data vitals kubelet cleanup slots priority revisions stalled promises warm proxy status_file files completion yaml doctor permissions exec duplicates restored options former_lock old_files inject inject_behaviour inject_growth inject_image inject_messages inject_pod_name inject_recreate inject_risks inject_step inject_strategy inject_updates inject_rights inject_warnings probe_traces pre_stop starting stop_signal preflight application version sidecar interpreter inherited slips examples)
endif()
foreach(part IN LISTS parts)
  e2e_test(e2e/cli/${part} cli_${part}.py)
endforeach()

if(NOT LEASEHOLD_ALL_TESTS)
  return()
endif()
e2e_test(e2e/copies copies.py)
set_tests_properties(e2e/cli/strange/timed PROPERTIES COST 300 TIMEOUT 1500) # by far the longest with a sanitizer: it starts first

# Many services in one process, see test_many_writers in cli_camel.py.
add_executable(many_writers many_writers.c)
target_link_libraries(many_writers PRIVATE leasehold_flags leasehold_link leasehold::leasehold)
set_target_properties(many_writers PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# A Pod of cli_balance.py.
add_executable(balanced_pod balanced_pod.c)
target_link_libraries(balanced_pod PRIVATE leasehold_flags leasehold_link leasehold::leasehold)
set_target_properties(balanced_pod PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
