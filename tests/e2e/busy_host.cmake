# The library in a program that was not made for it.
add_executable(busy_host busy_host.c)
target_link_libraries(busy_host PRIVATE leasehold_flags leasehold::leasehold)
set_target_properties(busy_host PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
e2e_test(e2e/busy_host busy_host.py OPTIONS --seed=1 --rounds=6 LABELS threads)
if(LEASEHOLD_SANITIZE)
  e2e_test(e2e/busy_host/more busy_host.py OPTIONS --seed=100 --rounds=24 -k seeds LABELS search)
endif()
e2e_test(e2e/descriptors descriptors.py)
