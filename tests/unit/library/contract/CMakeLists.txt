# The table of row.h. Its sources are all files of this folder, with those of real/ or double/. tests/compat/programs.py relies on that.
set(run ${python} ${CMAKE_CURRENT_SOURCE_DIR}/run.py)
set(server --server $<TARGET_FILE:leasehold-cli>)

file(GLOB sources CONFIGURE_DEPENDS *.c *.cpp)
file(GLOB real_sources CONFIGURE_DEPENDS real/*.c)
file(GLOB double_sources CONFIGURE_DEPENDS double/*.c)
add_library(contract_table OBJECT ${sources})
target_link_libraries(contract_table PUBLIC leasehold_flags Threads::Threads)

add_executable(contract_real ${real_sources})
target_link_libraries(contract_real PRIVATE contract_table leasehold::leasehold)
add_test(NAME unit/library/contract/real COMMAND ${run} $<TARGET_FILE:contract_real> ${server})

add_executable(contract_double ${double_sources})
target_link_libraries(contract_double PRIVATE contract_table leasehold::testing)
add_test(NAME unit/library/contract/double COMMAND ${run} $<TARGET_FILE:contract_double>)

add_executable(contract_faulty guards/rows_faulty.c row.c fixtures.c double/server.c)
target_link_libraries(contract_faulty PRIVATE leasehold_flags leasehold::testing)
add_test(NAME unit/library/contract/guards COMMAND ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/guards/test_guards.py)

set_tests_properties(unit/library/contract/real unit/library/contract/double unit/library/contract/guards PROPERTIES TIMEOUT 900 LABELS unit)

if(NOT LEASEHOLD_MUTANTS)
  return()
endif()

# The table notices a crash that only the real library has.
set(mutation ${CMAKE_CURRENT_SOURCE_DIR}/guards/null_options.mutation)
set(mutate ${PROJECT_SOURCE_DIR}/tests/sim/mutate.py)
set(out ${CMAKE_CURRENT_BINARY_DIR}/mutants/null_options)
add_custom_command(OUTPUT ${out}/library/connection.c COMMAND ${Python3_EXECUTABLE} ${mutate} ${mutation} ${PROJECT_SOURCE_DIR}/src ${out}
  DEPENDS ${mutation} ${PROJECT_SOURCE_DIR}/src/library/connection.c ${mutate} VERBATIM)
add_executable(contract_mutant ${real_sources} ${out}/library/connection.c)
target_link_libraries(contract_mutant PRIVATE contract_table module_cluster module_library)
add_test(NAME unit/library/contract/mutation/null_options COMMAND ${run} $<TARGET_FILE:contract_mutant> ${server} --only leasehold_service_open)
set_tests_properties(unit/library/contract/mutation/null_options PROPERTIES TIMEOUT 600 LABELS unit
  PASS_REGULAR_EXPRESSION "FAILED leasehold_service_open.&out.service, NULL. returns 0 [^\n]*Segmentation fault")
