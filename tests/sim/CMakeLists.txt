# The swarm, its determinism, and the mutations: each a copy of one or two sources with a rule broken, linked before the
# archives so that the broken object takes the place of the sound one.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(sim $<TARGET_FILE:leasehold-sim>)

# `make test` takes a tenth of the runs, and so do sanitizers, which check every load.
if(LEASEHOLD_ALL_TESTS AND NOT LEASEHOLD_SANITIZE AND NOT LEASEHOLD_COVERAGE)
  set(share 10)
else()
  set(share 1)
endif()
math(EXPR runs "60 * ${share}")
math(EXPR runs_service "12 * ${share}")
# In all: 5 million events of the election alone and 100,000 of whole services, or `make test-all` proves less than it says.
math(EXPR events "500000 * ${share}")
math(EXPR events_service "10000 * ${share}")
add_test(NAME sim/swarm COMMAND leasehold-sim --seed 1 --runs ${runs})
add_test(NAME sim/swarm_values COMMAND leasehold-sim --seed 10000 --runs ${runs}0 --depth values --events-min ${events})
add_test(NAME sim/swarm_authors COMMAND leasehold-sim --seed 50000 --runs ${runs}0 --depth values --authors --events-min ${events})
add_test(NAME sim/swarm_shared COMMAND leasehold-sim --seed 20000 --runs ${runs}0 --depth values --shared)
add_test(NAME sim/swarm_without_operators COMMAND leasehold-sim --seed 1000 --runs ${runs} --menu all,-delete,-edit,-deploy,-foreign)
add_test(NAME sim/swarm_service COMMAND leasehold-sim --seed 1 --runs ${runs_service} --depth service --span 60 --events-min ${events_service})
add_test(NAME sim/swarm_service_lease COMMAND leasehold-sim --seed 5000 --runs ${runs_service} --depth service --span 60 --lock lease)
add_test(NAME sim/swarm_priorities COMMAND leasehold-sim --seed 30000 --runs ${runs} --policy priorities)
add_test(NAME sim/swarm_service_priorities COMMAND leasehold-sim --seed 30000 --runs ${runs_service} --depth service --span 60 --lock lease --policy priorities)
add_test(NAME sim/swarm_service_slots COMMAND leasehold-sim --seed 40000 --runs ${runs_service} --depth service --span 60 --policy slots)
add_test(NAME sim/swarm_outlive COMMAND leasehold-sim --seed 70000 --runs ${runs} --depth core --outlive)
add_test(NAME sim/swarm_service_outlive COMMAND leasehold-sim --seed 80000 --runs ${runs_service} --depth service --span 60 --outlive)
add_test(NAME sim/swarm_rollouts COMMAND leasehold-sim --seed 90000 --runs ${runs} --depth core --rollouts)
add_test(NAME sim/swarm_service_rollouts COMMAND leasehold-sim --seed 90000 --runs ${runs_service} --depth service --span 60 --rollouts)
add_test(NAME sim/swarm_lag COMMAND leasehold-sim --seed 100000 --runs ${runs} --depth core --authors --menu all,lag)
add_test(NAME sim/swarm_rollouts_lag COMMAND leasehold-sim --seed 110000 --runs ${runs} --depth core --rollouts --menu all,lag)
add_test(NAME sim/swarm_grown COMMAND leasehold-sim --seed 130000 --runs ${runs} --depth core --authors --menu all,grown)
add_test(NAME sim/swarm_grown_outlive COMMAND leasehold-sim --seed 140000 --runs ${runs} --depth core --outlive --menu all,grown)
add_test(NAME sim/swarm_service_lag COMMAND leasehold-sim --seed 120000 --runs ${runs_service} --depth service --span 60 --rollouts --menu all,lag)
add_test(NAME sim/swarm_no_key_file COMMAND leasehold-sim --seed 150000 --runs ${runs} --depth core --outlive --no-key-file --menu all,grown)
add_test(NAME sim/swarm_rollouts_no_key_file COMMAND leasehold-sim --seed 160000 --runs ${runs} --depth core --rollouts --no-key-file)
add_test(NAME sim/swarm_service_no_key_file COMMAND leasehold-sim --seed 170000 --runs ${runs_service} --depth service --span 60 --rollouts --no-key-file)
add_test(NAME sim/swarm_isolation COMMAND leasehold-sim --seed 180000 --runs ${runs_service} --depth service --span 60 --outlive --no-key-file --menu isolate)
# The only heir is killed, and the leader exits while its release hangs.
add_test(NAME sim/swarm_failed_release COMMAND leasehold-sim --seed 2018948 --runs 1 --depth bytes --span 60 --rollouts)
add_test(NAME sim/swarm_hard_seeds COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/hard_seeds.sh ${sim} ${CMAKE_CURRENT_SOURCE_DIR}/hard_seeds.txt)
# An hour for each run.
add_test(NAME sim/swarm_strained COMMAND leasehold-sim --seed 60000 --runs ${share}0 --depth core --authors --strained --span 3600)
add_test(NAME sim/determinism COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/same_twice.sh ${sim})
add_test(NAME sim/names_its_seed COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/names_its_seed.sh ${sim})
add_test(NAME sim/limits COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/limits.sh ${sim} ${PROJECT_SOURCE_DIR}/docs/reference/exceptions.md)
add_test(NAME sim/exceptions COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/exceptions.sh ${sim} ${PROJECT_SOURCE_DIR}/docs/reference/exceptions.md)
file(GLOB scenarios CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/scenario/*.txt)
add_test(NAME sim/scenarios COMMAND ${PROJECT_SOURCE_DIR}/tests/scenario/replay.sh ${sim} ${scenarios})
file(GLOB replays CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/scenario/*.seed)
foreach(replay IN LISTS replays)
  get_filename_component(name ${replay} NAME_WE)
  add_test(NAME sim/replay/${name} COMMAND leasehold-sim --replay ${replay})
  set_tests_properties(sim/replay/${name} PROPERTIES TIMEOUT 300 LABELS sim)
endforeach()
get_property(swarms DIRECTORY PROPERTY TESTS)
list(FILTER swarms INCLUDE REGEX "^sim/swarm")
set_tests_properties(${swarms} sim/scenarios sim/limits sim/exceptions sim/determinism sim/names_its_seed PROPERTIES TIMEOUT 300 LABELS sim)
if(NOT LEASEHOLD_ALL_TESTS)
  return()
endif()

add_test(NAME sim/determinism_service COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/same_twice.sh ${sim} --depth service --span 20)
set_tests_properties(sim/determinism_service PROPERTIES LABELS sim)
background_tests(computes ${swarms} sim/determinism_service)
if(share EQUAL 10) # a part of `make sim-gaps`
  add_test(NAME sim/gaps_core COMMAND leasehold-sim --rollouts --depth core --seed 1000000 --runs 8000)
  add_test(NAME sim/gaps_bytes COMMAND leasehold-sim --rollouts --depth bytes --seed 2002000 --runs 1000 --span 60)
  label_tests(sim sim/gaps_core sim/gaps_bytes)
  background_tests(computes sim/gaps_core sim/gaps_bytes)
endif()
add_test(NAME sim/cases COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/cases.sh ${sim} --seed 190000 --runs 120 --menu isolate,reboot,udp)
label_tests("sim;search" sim/cases)
long_tests(sim/cases)
# On all cores and with all combinations of switches for a little while, as `make sim` does for as long as one likes.
add_test(NAME sim/all_cores COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/scripts/sim.py ${sim} --time ${share} --seed 7000000)
set_tests_properties(sim/all_cores PROPERTIES TIMEOUT 120 LABELS "sim;search" PROCESSORS 2)

# add_sound_source(MUTANT SOURCE LIBRARIES...): the source is compiled once for all mutants.
function(add_sound_source mutant source)
  string(MAKE_C_IDENTIFIER sound_${source} object)
  if(NOT TARGET ${object})
    add_library(${object} OBJECT ${PROJECT_SOURCE_DIR}/${source})
    target_link_libraries(${object} PRIVATE ${ARGN})
    target_include_directories(${object} PRIVATE ${PROJECT_SOURCE_DIR}/tests)
    target_compile_options(${object} PRIVATE -O0) # a test or a main(): the time is spent elsewhere
  endif()
  target_sources(${mutant} PRIVATE $<TARGET_OBJECTS:${object}>)
endfunction()

# mutant(NAME PROGRAM_SOURCE LIBRARIES...): the program mutant_NAME, with the broken sources in the place of the sound ones.
function(mutant name program)
  set(file ${CMAKE_CURRENT_SOURCE_DIR}/mutations/${name}.mutation)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(STRINGS ${file} changed REGEX "^file: ")
  list(TRANSFORM changed REPLACE "^file: *" "")
  list(REMOVE_DUPLICATES changed)
  set(out ${CMAKE_CURRENT_BINARY_DIR}/mutants/${name})
  set(sources)
  set(originals)
  foreach(source IN LISTS changed)
    list(APPEND sources ${out}/${source})
    leasehold_source(original ${source})
    list(APPEND originals ${original})
  endforeach()
  add_custom_command(OUTPUT ${sources}
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/mutate.py ${file} ${PROJECT_SOURCE_DIR}/src ${out}
    DEPENDS ${file} ${originals} ${CMAKE_CURRENT_SOURCE_DIR}/mutate.py VERBATIM)
  add_executable(mutant_${name} ${sources})
  if(changed MATCHES "\\.h(;|$)") # the program may include the broken header
    target_sources(mutant_${name} PRIVATE ${PROJECT_SOURCE_DIR}/${program})
  else()
    add_sound_source(mutant_${name} ${program} ${ARGN})
  endif()
  target_link_libraries(mutant_${name} PRIVATE ${ARGN})
  # What a broken rule leaves unused is no mistake of ours.
  set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS -w)
endfunction()

# mutation(NAME RUNS MENU [DEPTH [OPTION...]]): caught within RUNS runs of MENU, which the sound machine survives.
function(mutation name runs menu)
  mutant(${name} proof/sim/main.c module_sim)
  add_test(NAME sim/mutation/${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/caught.sh $<TARGET_FILE:mutant_${name}> ${sim} ${runs} ${menu} ${ARGN})
  set_tests_properties(sim/mutation/${name} PROPERTIES LABELS sim)
  background_tests(computes sim/mutation/${name})
endfunction()

# trace_mutation(NAME MODULE TEST [SOURCE...]): caught by a trace of tests/unit/MODULE/test_TEST.c, which the sound machine passes there.
function(trace_mutation name module test)
  mutant(${name} tests/unit/${module}/test_${test}.c module_${module} PkgConfig::CMOCKA)
  list(TRANSFORM ARGN PREPEND ${PROJECT_SOURCE_DIR}/tests/unit/${module}/)
  target_sources(mutant_${name} PRIVATE ${ARGN})
  add_test(NAME sim/mutation/${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/caught_by_trace.sh $<TARGET_FILE:mutant_${name}>)
  set_tests_properties(sim/mutation/${name} PROPERTIES TIMEOUT 180 LABELS sim)
endfunction()

# caught_by_run(NAME PROGRAM FILE TEST [SOUND_BUILD]): with the mutant as that program of the build, this test of tests/e2e/FILE fails.
# With the program of SOUND_BUILD, it passes.
function(caught_by_run name program file test)
  set(folder ${CMAKE_CURRENT_BINARY_DIR}/mutants/${name}/run)
  set_target_properties(mutant_${name} PROPERTIES OUTPUT_NAME ${program} RUNTIME_OUTPUT_DIRECTORY ${folder})
  add_custom_command(TARGET mutant_${name} POST_BUILD COMMAND ${CMAKE_COMMAND} -E create_symlink $<TARGET_FILE:stamper> ${folder}/stamper)
  add_test(NAME sim/mutation/${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/caught_by_run.sh ${folder} ${PROJECT_SOURCE_DIR}/tests/e2e/${file} ${test}
    ${ARGN})
  set_tests_properties(sim/mutation/${name} PROPERTIES TIMEOUT 180 LABELS "sim;timed")
endfunction()

# puppet_mutation(NAME PART TEST): caught by the test of that name in tests/e2e/supervisor_PART.py, on real processes.
function(puppet_mutation name part test)
  mutant(${name} tests/e2e/supervisor_puppet.c module_supervisor ${supervisor_puppet_wraps})
  caught_by_run(${name} supervisor_puppet supervisor_${part}.py ${test} ${PROJECT_BINARY_DIR})
  set_tests_properties(sim/mutation/${name} PROPERTIES ENVIRONMENT PUPPET_PATIENCE_S=3)
endfunction()

# cli_mutation(NAME PART TEST): caught by the test of that name in tests/e2e/cli_PART.py.
function(cli_mutation name part test)
  mutant(${name} src/cli/main.c module_cli)
  target_link_libraries(mutant_${name} PRIVATE leasehold_commit)
  caught_by_run(${name} leasehold cli_${part}.py ${test})
endfunction()

if(NOT LEASEHOLD_MUTANTS)
  return()
endif()
# Each part brings a NAME.cmake with its own.
file(GLOB lists CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/mutations/*.cmake)
foreach(list IN LISTS lists)
  include(${list})
endforeach()

# A replay that bears the name of a mutation breaks a rule with it.
foreach(replay IN LISTS replays)
  get_filename_component(name ${replay} NAME_WE)
  if(TARGET mutant_${name})
    add_test(NAME sim/replay/${name}/broken COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/still_fails.sh $<TARGET_FILE:mutant_${name}> ${replay})
    set_tests_properties(sim/replay/${name}/broken PROPERTIES TIMEOUT 300 LABELS sim)
  endif()
endforeach()

# What fails shrinks to a short file.
add_test(NAME sim/shrinks COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/shrinks.sh $<TARGET_FILE:mutant_missing_lock_free> ${sim} all,-foreign)
add_test(NAME sim/shrinks_bytes COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/shrinks.sh $<TARGET_FILE:mutant_write_without_version> ${sim}
  delay,edit bytes)
set_tests_properties(sim/shrinks sim/shrinks_bytes PROPERTIES TIMEOUT 300 LABELS sim)
