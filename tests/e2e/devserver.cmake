foreach(part devserver devserver_clients)
  add_test(NAME e2e/${part} COMMAND ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/${part}.py)
  set_tests_properties(e2e/${part} PROPERTIES TIMEOUT 300 LABELS e2e)
endforeach()
