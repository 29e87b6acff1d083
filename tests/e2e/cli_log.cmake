# What `run` says on stderr, and readers that do not read.
e2e_test(e2e/cli/log cli_log.py)

# What both stand on, without a server.
add_executable(test_cli_lines ${PROJECT_SOURCE_DIR}/tests/unit/cli/test_lines.c)
target_link_libraries(test_cli_lines PRIVATE module_cli PkgConfig::CMOCKA)
add_test(NAME unit/cli/lines COMMAND test_cli_lines)
set_tests_properties(unit/cli/lines PROPERTIES TIMEOUT 120 LABELS unit)
