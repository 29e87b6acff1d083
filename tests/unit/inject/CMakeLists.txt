leasehold_unit_test(inject stream)
leasehold_unit_test(inject manifests)
leasehold_unit_test(inject volumes)

if(NOT LEASEHOLD_MUTANTS OR NOT LEASEHOLD_ALL_TESTS)
  return()
endif()
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# The tests notice a rollout that could have two workers, lose its old Pods before the proof, or get its new Pods evicted.
set(names rolling_first_step standbys_beside_unwrapped old_pods_go_in_trial helm_misses_a_broken_first_step our_limit_evicts)
set(sources rollout.c rollout.c readiness.c readiness.c resources.c)
foreach(name source IN ZIP_LISTS names sources)
  set(file ${CMAKE_CURRENT_SOURCE_DIR}/mutations/${name}.mutation)
  set(out ${CMAKE_CURRENT_BINARY_DIR}/mutants/${name})
  set(mutate ${PROJECT_SOURCE_DIR}/tests/sim/mutate.py)
  add_custom_command(OUTPUT ${out}/inject/${source} COMMAND ${Python3_EXECUTABLE} ${mutate} ${file} ${PROJECT_SOURCE_DIR}/src ${out}
    DEPENDS ${file} ${PROJECT_SOURCE_DIR}/src/inject/${source} ${mutate} VERBATIM)
  add_executable(inject_mutant_${name} test_manifests.c ${out}/inject/${source})
  target_link_libraries(inject_mutant_${name} PRIVATE module_inject PkgConfig::CMOCKA)
  add_test(NAME unit/inject/mutation/${name} COMMAND inject_mutant_${name})
  set_tests_properties(unit/inject/mutation/${name} PROPERTIES TIMEOUT 120 LABELS unit PASS_REGULAR_EXPRESSION "FAILED +. rollout_")
endforeach()
