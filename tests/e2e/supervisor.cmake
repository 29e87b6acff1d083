# The supervisor with a scripted elector, and the worker of all end-to-end tests.
add_executable(supervisor_fake supervisor_fake.c)
target_link_libraries(supervisor_fake PRIVATE module_supervisor)
target_link_options(supervisor_fake PRIVATE ${supervisor_fake_wraps})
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
