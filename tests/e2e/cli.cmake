# The command line against the embedded API server and against servers that are none.
set(parts run members manual reference)
if(LEASEHOLD_ALL_TESTS)
  list(APPEND parts commands once_every outlive long_wait terminal streams badinput strange camel http balance notice resign release pause check vitals cleanup slots priority revisions promises warm proxy status_file files completion doctor exec duplicates restored options inject application)
endif()
foreach(part IN LISTS parts)
  set(workers ${side_by_side})
  if(part STREQUAL manual) # what is set up for the class takes longer than the tests
    set(workers -n0)
  endif()
  add_test(NAME e2e/cli/${part}
    COMMAND ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/cli_${part}.py ${workers})
  set_tests_properties(e2e/cli/${part} PROPERTIES TIMEOUT 600 LABELS e2e)
endforeach()

if(NOT LEASEHOLD_ALL_TESTS)
  return()
endif()
add_test(NAME e2e/copies COMMAND ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/copies.py)
set_tests_properties(e2e/copies PROPERTIES TIMEOUT 600 LABELS e2e)
set_tests_properties(e2e/cli/strange PROPERTIES COST 300 TIMEOUT 1500) # by far the longest with a sanitizer: it starts first

# Many services in one process, see test_many_writers in cli_camel.py.
add_executable(many_writers many_writers.c)
target_link_libraries(many_writers PRIVATE leasehold_flags leasehold_link leasehold::leasehold)
set_target_properties(many_writers PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# A Pod of cli_balance.py.
add_executable(balanced_pod balanced_pod.c)
target_link_libraries(balanced_pod PRIVATE leasehold_flags leasehold_link leasehold::leasehold)
set_target_properties(balanced_pod PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
