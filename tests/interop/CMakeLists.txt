# Peers that need nothing but Python and our binary. What needs Go, Java or a real API server is in `make interop`.
add_executable(kubeconfig_view kubeconfig_view.c)
target_link_libraries(kubeconfig_view PRIVATE module_kube)
set_target_properties(kubeconfig_view PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

function(interop_test name file timeout labels)
  add_test(NAME interop/${name} COMMAND ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/${file}.py --no-peers)
  set_tests_properties(interop/${name} PROPERTIES TIMEOUT ${timeout} LABELS "${labels}")
endfunction()

interop_test(kubeconfig kubeconfig 120 interop)
interop_test(kubeconfig_flags kubeconfig_flags 120 interop)
interop_test(kubeconfig_hosts kubeconfig_hosts 120 interop)
interop_test(kubeconfig_written kubeconfig_written 120 interop)
interop_test(same_answers same_answers 300 interop)
interop_test(same_answers_judge same_answers_test 300 interop)
interop_test(mixed_fleets_judge mixed_fleets_test 120 interop)
interop_test(camel_lock camel_lock 600 "interop;timed")
interop_test(camel_lock_peer camel_lock_peer_test 600 "interop;timed")
