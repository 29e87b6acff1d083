# The torture's own judges, each broken on purpose; and a short run of faults that need no rights. The whole is `make torture`.
set(programs TORTURE_STAMPER=$<TARGET_FILE:stamper>)
if(LEASEHOLD_ALL_TESTS) # compiling takes long
  list(APPEND programs TORTURE_GO=${PROJECT_BINARY_DIR}/go-cache)
endif()
add_test(NAME torture/judges COMMAND ${CMAKE_COMMAND} -E env ${programs} PYTHONDONTWRITEBYTECODE=1 ${pytest}
  ${CMAKE_CURRENT_SOURCE_DIR}/judges_test.py)
set_tests_properties(torture/judges PROPERTIES TIMEOUT 300 LABELS packages)
add_test(NAME e2e/torture COMMAND ${python} ${PROJECT_SOURCE_DIR}/tests/torture/run.py --leasehold ${PROJECT_BINARY_DIR}/leasehold
  --worker ${PROJECT_BINARY_DIR}/stamper --time 20 --seed 6 --kinds shell-pause,sidecar --only stop,kill,stop-kill,freeze-all,term,api-outage,api-hang,api-rules)
add_test(NAME e2e/torture_outlive COMMAND ${python} ${PROJECT_SOURCE_DIR}/tests/torture/run.py --leasehold ${PROJECT_BINARY_DIR}/leasehold
  --worker ${PROJECT_BINARY_DIR}/stamper --time 30 --seed 3888 --kinds shell-pause,sidecar --outlive 10 --only outlive,outlive,kill,container,api-rules)
add_test(NAME e2e/torture_no_key_file COMMAND ${python} ${PROJECT_SOURCE_DIR}/tests/torture/run.py --leasehold ${PROJECT_BINARY_DIR}/leasehold
  --worker ${PROJECT_BINARY_DIR}/stamper --time 30 --seed 3888 --kinds shell-pause,sidecar --outlive 10 --key-file no
  --only outlive,outlive,kill,container,api-rules)
set_tests_properties(e2e/torture e2e/torture_outlive e2e/torture_no_key_file PROPERTIES TIMEOUT 600 LABELS "e2e;timed")
