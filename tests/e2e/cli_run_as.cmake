# CMD as another user; needs root, and says so where it is not.
add_test(NAME e2e/cli/run_as COMMAND ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/cli_run_as.py ${side_by_side})
set_tests_properties(e2e/cli/run_as PROPERTIES TIMEOUT 300 LABELS e2e)

# CMD changes its user by itself, and `run` lacks the capability KILL.
add_test(NAME e2e/cli/reach COMMAND ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/cli_reach.py ${side_by_side})
set_tests_properties(e2e/cli/reach PROPERTIES TIMEOUT 300 LABELS e2e)
