# Fuzz targets: what a stranger can send must neither crash nor be misread. See fuzz.h.
#
# leasehold_fuzz(NAME MODULE) declares fuzz_NAME.c, which calls functions of MODULE, with the seeds in corpus/NAME/. The modules that MODULE
# uses are linked, too.
#
# It makes two tests:
#   fuzz/NAME/replay  with any compiler: the seeds, each of their beginnings, and each with single bytes changed (replay.c)
#   fuzz/NAME/search  with -DLEASEHOLD_FUZZ=ON and clang: libFuzzer for a few seconds over code built with AddressSanitizer and
#                     UBSan. What it finds is in the build folder: fuzz_NAME FILE runs it again. Add it to corpus/NAME/.
# A build with another compiler has fuzz/search instead, where clang is installed: it builds the targets in a folder of its own
# (fuzz/search/ in the build folder) and runs all searches.
# The searches of `make test-all` begin with the same seed each time. `make fuzz` begins with new ones, and searches for longer.

set(LEASEHOLD_FUZZ_RUNS 20000 CACHE STRING "inputs that fuzz/NAME/search tries")
set(LEASEHOLD_FUZZ_SECONDS 5 CACHE STRING "seconds that fuzz/NAME/search takes at most")
set(LEASEHOLD_FUZZ_SEED 1 CACHE STRING "what fuzz/NAME/search draws by; 0: another one each time")

if(LEASEHOLD_FUZZ AND NOT CMAKE_C_COMPILER_ID MATCHES Clang)
  message(FATAL_ERROR "LEASEHOLD_FUZZ needs clang: configure with -DCMAKE_C_COMPILER=clang-22, or use the preset clang")
endif()
if(LEASEHOLD_SANITIZE)
  set(fuzz_sanitize ${LEASEHOLD_SANITIZE})
else()
  set(fuzz_sanitize address,undefined)
endif()

add_custom_target(fuzz_targets)

# Builds the module and all modules that it uses once more, for the fuzzer.
function(leasehold_fuzz_module module)
  if(TARGET fuzz_module_${module})
    return()
  endif()
  get_target_property(sources module_${module} SOURCES)
  get_target_property(folder module_${module} SOURCE_DIR)
  list(TRANSFORM sources PREPEND ${folder}/)
  add_library(fuzz_module_${module} STATIC EXCLUDE_FROM_ALL ${sources})
  target_compile_options(fuzz_module_${module} PRIVATE -fsanitize=fuzzer-no-link,${fuzz_sanitize} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_include_directories(fuzz_module_${module} PRIVATE $<TARGET_PROPERTY:module_${module},INCLUDE_DIRECTORIES>)
  target_compile_definitions(fuzz_module_${module} PRIVATE $<TARGET_PROPERTY:module_${module},COMPILE_DEFINITIONS>)
  get_target_property(used module_${module} LINK_LIBRARIES)
  foreach(target ${used})
    if(target MATCHES "^module_(.+)$")
      leasehold_fuzz_module(${CMAKE_MATCH_1})
      set(target fuzz_${target})
    endif()
    target_link_libraries(fuzz_module_${module} PUBLIC ${target})
  endforeach()
endfunction()

function(leasehold_fuzz name module)
  set(seeds ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})

  add_executable(replay_${name} fuzz_${name}.c replay.c)
  target_link_libraries(replay_${name} PRIVATE module_${module})
  add_test(NAME fuzz/${name}/replay COMMAND replay_${name} ${seeds})
  set_tests_properties(fuzz/${name}/replay PROPERTIES TIMEOUT 300 LABELS fuzz)

  if(NOT LEASEHOLD_FUZZ)
    return()
  endif()
  add_executable(fuzz_${name} fuzz_${name}.c)
  add_dependencies(fuzz_targets fuzz_${name})
  target_compile_options(fuzz_${name} PRIVATE -fsanitize=fuzzer,${fuzz_sanitize} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer,${fuzz_sanitize})
  leasehold_fuzz_module(${module})
  target_link_libraries(fuzz_${name} PRIVATE fuzz_module_${module})
  set(found ${CMAKE_CURRENT_BINARY_DIR}/found/${name})
  file(MAKE_DIRECTORY ${found})
  add_test(NAME fuzz/${name}/search
    COMMAND fuzz_${name} -seed=${LEASEHOLD_FUZZ_SEED} -runs=${LEASEHOLD_FUZZ_RUNS} -max_total_time=${LEASEHOLD_FUZZ_SECONDS} -max_len=8192 -timeout=10
      -rss_limit_mb=1024 -verbosity=0 -artifact_prefix=${CMAKE_CURRENT_BINARY_DIR}/${name}- ${found} ${seeds})
  math(EXPR limit "2 * ${LEASEHOLD_FUZZ_SECONDS} + 300")
  set_tests_properties(fuzz/${name}/search PROPERTIES TIMEOUT ${limit} LABELS fuzz)
endfunction()

foreach(target record configmap mark status watch time duration pod heir)
  leasehold_fuzz(${target} wire)
endforeach()
leasehold_fuzz(election election)
leasehold_fuzz(properties camel)
foreach(target kubeconfig exec_answer)
  leasehold_fuzz(${target} kube)
endforeach()
foreach(target http protobuf)
  leasehold_fuzz(${target} devserver)
endforeach()
leasehold_fuzz(patch store)
leasehold_fuzz(manifest inject)

# make test-all searches, too, with whatever compiler it builds. Not under sanitizers and gcov: once is enough.
if(NOT LEASEHOLD_FUZZ AND NOT LEASEHOLD_SANITIZE AND NOT LEASEHOLD_COVERAGE)
  find_program(LEASEHOLD_CLANG clang-22)
  if(LEASEHOLD_CLANG AND NOT DEFINED LEASEHOLD_CLANG_FUZZES)
    file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/probe.c "int LLVMFuzzerTestOneInput(const char *d, long s) { return d && s < 0; }\n")
    execute_process(COMMAND ${LEASEHOLD_CLANG} -fsanitize=fuzzer,address,undefined probe.c -o probe WORKING_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}
      RESULT_VARIABLE failed OUTPUT_QUIET ERROR_QUIET)
    if(NOT failed)
      set(LEASEHOLD_CLANG_FUZZES TRUE CACHE INTERNAL "clang links with libFuzzer")
    endif()
  endif()
  if(LEASEHOLD_CLANG_FUZZES)
    add_test(NAME fuzz/search
      COMMAND ${CMAKE_CTEST_COMMAND} --build-and-test ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}/search
        --build-generator ${CMAKE_GENERATOR} --build-target fuzz_targets
        --build-options -DCMAKE_C_COMPILER=${LEASEHOLD_CLANG} -DCMAKE_BUILD_TYPE=Debug -DLEASEHOLD_FUZZ=ON -DLEASEHOLD_ALL_TESTS=ON -DLEASEHOLD_FUZZ_RUNS=${LEASEHOLD_FUZZ_RUNS}
          -DLEASEHOLD_FUZZ_SECONDS=${LEASEHOLD_FUZZ_SECONDS}
        --test-command ${CMAKE_CTEST_COMMAND} -R "^fuzz/.*/search$" --output-on-failure)
    set_tests_properties(fuzz/search PROPERTIES LABELS fuzz)
    background_tests(compiles fuzz/search)
  else()
    skipped_test(fuzz/search "no clang with libFuzzer (Debian: clang-22, libclang-rt-22-dev)")
    label_tests(compiles fuzz/search)
  endif()
endif()
