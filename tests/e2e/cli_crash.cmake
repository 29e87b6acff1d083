# A broken invariant, planted by a library that makes a clock fail.
add_library(failing_clock MODULE failing_clock.c)
target_compile_definitions(failing_clock PRIVATE _GNU_SOURCE)
set_target_properties(failing_clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
e2e_test(e2e/cli/crash cli_crash.py)
