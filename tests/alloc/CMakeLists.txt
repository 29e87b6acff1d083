# Allocation failure at every allocation. The injector takes malloc's place, as sanitizers do: it is not built beside them, and
# leaks are found by counting blocks.
if(LEASEHOLD_SANITIZE OR LEASEHOLD_COVERAGE)
  return()
endif()
find_package(Python3 REQUIRED COMPONENTS Interpreter)

set(spared -Wl,--wrap=store_open,--wrap=store_handle,--wrap=store_watch_open,--wrap=store_watch_next,--wrap=store_status,--wrap=target_parse)
add_executable(sweep_service sweep_service.c sweep.c inject.c)
# No builtin knowledge of malloc where malloc itself is written.
set_source_files_properties(inject.c PROPERTIES COMPILE_OPTIONS "-fno-builtin")
target_link_libraries(sweep_service PRIVATE module_testing ${spared})

# Each of the first allocations, which open everything, then every so many; STRIDE 1 is the whole sweep (a minute or two each).
foreach(lock lease configmap)
  add_test(NAME alloc/service/${lock} COMMAND sweep_service ${lock} 23)
  add_test(NAME alloc/service/${lock}_from_then_on COMMAND sweep_service ${lock} 59 all)
  set_tests_properties(alloc/service/${lock} alloc/service/${lock}_from_then_on PROPERTIES TIMEOUT 300 LABELS "alloc;search")
endforeach()

add_executable(sweep_client sweep_client.c sweep.c inject.c)
target_link_libraries(sweep_client PRIVATE module_library -Wl,--wrap=yaml_parser_load,--wrap=curl_multi_socket_action)
add_test(NAME alloc/client COMMAND sweep_client)
add_test(NAME alloc/client_from_then_on COMMAND sweep_client all)
set_tests_properties(alloc/client alloc/client_from_then_on PROPERTIES TIMEOUT 300 LABELS "alloc;search")

if(NOT LEASEHOLD_MUTANTS)
  return()
endif()

# The sweep sees what it is for.
function(alloc_mutation name source says)
  set(file ${CMAKE_CURRENT_SOURCE_DIR}/mutations/${name}.mutation)
  set(out ${CMAKE_CURRENT_BINARY_DIR}/mutants/${name})
  set(mutate ${PROJECT_SOURCE_DIR}/tests/sim/mutate.py)
  add_custom_command(OUTPUT ${out}/${source} COMMAND ${Python3_EXECUTABLE} ${mutate} ${file} ${PROJECT_SOURCE_DIR}/src ${out}
    DEPENDS ${file} ${PROJECT_SOURCE_DIR}/src/${source} ${mutate} VERBATIM)
  add_executable(alloc_mutant_${name} sweep_service.c sweep.c inject.c ${out}/${source})
  target_link_libraries(alloc_mutant_${name} PRIVATE module_testing ${spared})
  set_source_files_properties(${out}/${source} PROPERTIES COMPILE_OPTIONS -w)
  add_test(NAME alloc/mutation/${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/caught.sh $<TARGET_FILE:alloc_mutant_${name}> ${says})
  set_tests_properties(alloc/mutation/${name} PROPERTIES TIMEOUT 120 LABELS "alloc;search")
endfunction()
alloc_mutation(unchecked_allocation settings/options.c "signal 11")
alloc_mutation(leak_on_failure settings/options.c "memory is lost")
