# The supervisor with a scripted elector, and the worker of all end-to-end tests.
add_executable(supervisor_fake supervisor_fake.c)
target_link_libraries(supervisor_fake PRIVATE module_supervisor)
target_link_options(supervisor_fake PRIVATE -Wl,--wrap=cgroup_fork,--wrap=tree_signal_quick,--wrap=kill_timer_arm)
set_target_properties(supervisor_fake PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}) # beside the stamper
foreach(part runs freezes terminal)
  set(workers -n4)
  if(part STREQUAL terminal)
    set(workers -n0)
  endif()
  add_test(NAME e2e/supervisor/${part}
    COMMAND ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/supervisor_${part}.py ${workers})
  set_tests_properties(e2e/supervisor/${part} PROPERTIES TIMEOUT 600 LABELS "e2e;timed" RUN_SERIAL ON)
endforeach()

# The supervisor whose elector and clock are the test.
add_executable(supervisor_puppet supervisor_puppet.c)
target_link_libraries(supervisor_puppet PRIVATE module_supervisor)
target_link_options(supervisor_puppet PRIVATE ${supervisor_puppet_wraps})
set_target_properties(supervisor_puppet PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
foreach(part deadlines events kills leftovers phases starting)
  e2e_test(e2e/supervisor/${part} supervisor_${part}.py ENVIRONMENT LSAN_OPTIONS=detect_leaks=0) # LeakSanitizer needs ptrace and /proc
endforeach()
