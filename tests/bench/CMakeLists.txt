# What judges the benchmarks, and how a connection is made to go silent. The benchmarks themselves are `make bench`.
add_test(NAME bench/judges COMMAND env PYTHONPATH=${PROJECT_SOURCE_DIR}/bench ${python} ${CMAKE_CURRENT_SOURCE_DIR}/judges_test.py)
set_tests_properties(bench/judges PROPERTIES TIMEOUT 60)
# It loads the shared library into Python, and into a program without a sanitizer.
if(NOT LEASEHOLD_SANITIZE AND NOT LEASEHOLD_COVERAGE)
  add_test(NAME bench/ratios COMMAND env PYTHONPATH=${PROJECT_SOURCE_DIR}/bench ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/ratios_test.py)
  set_tests_properties(bench/ratios PROPERTIES TIMEOUT 300 ENVIRONMENT CC=${CMAKE_C_COMPILER})
endif()
