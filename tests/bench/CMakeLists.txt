# What judges the benchmarks, and how a connection is made to go silent. The benchmarks themselves are `make bench`.
add_test(NAME bench/judges COMMAND env PYTHONPATH=${PROJECT_SOURCE_DIR}/bench ${python} ${CMAKE_CURRENT_SOURCE_DIR}/judges_test.py)
set_tests_properties(bench/judges PROPERTIES TIMEOUT 60)
