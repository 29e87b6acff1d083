# A ConfigMap with as many groups as it has room for: a megabyte with each write, which a sanitizer makes too slow to count them.
if(LEASEHOLD_SANITIZE)
  return()
endif()
e2e_test(e2e/full_configmap full_configmap.py OPTIONS -n0)
add_executable(many_groups many_groups.c)
target_link_libraries(many_groups PRIVATE leasehold_flags leasehold_link leasehold::leasehold)
set_target_properties(many_groups PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
