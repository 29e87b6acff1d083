# For tests of what a sleep and a new start of the machine mean: these functions of the C library are machine.c's.
add_library(test_machine INTERFACE)
target_sources(test_machine INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/machine.c)
target_include_directories(test_machine INTERFACE ${CMAKE_CURRENT_SOURCE_DIR})
foreach(function clock_gettime timer_create timer_settime timerfd_create timerfd_settime open)
  target_link_options(test_machine INTERFACE -Wl,--wrap=${function})
endforeach()

# tests/e2e/supervisor_puppet.c replaces these functions; mutants of the supervisor are built from it, too.
set(supervisor_puppet_wraps clock_gettime timer_settime timerfd_settime thread_start prctl tether_open tree_signal_child kill
  tree_visit tree_signal_quick tree_signal freeze_work freeze_thaw cgroup_fork)
list(TRANSFORM supervisor_puppet_wraps PREPEND -Wl,--wrap=)

# tests/unit/library/test_view_threads.c replaces these functions, also in its mutants.
set(view_threads_wraps pthread_create leasehold_service_unref cluster_await_change)
list(TRANSFORM view_threads_wraps PREPEND -Wl,--wrap=)

# What is broken on purpose proves nothing under a sanitizer.
if(LEASEHOLD_SANITIZE OR LEASEHOLD_COVERAGE)
  set(LEASEHOLD_MUTANTS OFF)
endif()

# label_tests(LABEL TEST...): the gate leaves these tests to the suite of that name. It runs each test that has no such label.
#   timed     the test needs a lease to expire, or depends on another time limit
#   search    the test tries many cases, and takes long
#   packages  the test builds or installs Leasehold as a user does, or needs the compiler of another language
function(label_tests label)
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS ${label})
endfunction()

# long_tests(TEST...): these tests compute, which can take many minutes on a busy machine with a sanitizer. They stay in their suite.
function(long_tests)
  set_property(TEST ${ARGN} PROPERTY TIMEOUT 3000)
endfunction()

# background_tests(LABEL TEST...): `.ci/run full` runs these tests beside others, so they may take long.
#   computes  the test never depends on real time, and gets the lowest priority; it belongs to the suite `search`
#   compiles  the test mostly compiles; it belongs to the suite `packages`
function(background_tests label)
  label_tests(${label} ${ARGN})
  long_tests(${ARGN})
endfunction()

find_package(Python3 3.15 COMPONENTS Interpreter REQUIRED)

# No two source files need each other, and modules include only those below.
add_test(NAME layering COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/layering.py ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
set_tests_properties(layering PROPERTIES TIMEOUT 600 LABELS check)

# Only `.ci/run full` builds the mutants. A mutation that no longer fits its source is noticed here.
add_test(NAME mutations_apply COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/sim/mutate.py --check ${PROJECT_SOURCE_DIR})
set_tests_properties(mutations_apply PROPERTIES TIMEOUT 600 LABELS check)

# Commands for Python files that use tests/support. Timed tests wait more than they work, so several of a file run side by side.
set(python env TEST_BUILD=${PROJECT_BINARY_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/python)
set(pytest env TEST_BUILD=${PROJECT_BINARY_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/pytest)
set(side_by_side -n4)
if(LEASEHOLD_SANITIZE)
  set(side_by_side -n2)
endif()

# skipped_test(NAME REASON) stands for a test that cannot be declared here, so that .ci/run lists it.
function(skipped_test name reason)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/tests/support/skips.py ${name} ${reason})
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77)
endfunction()

set(parts unit sim e2e)
if(LEASEHOLD_ALL_TESTS)
  list(APPEND parts alloc model fuzz torture bench interop docs packaging)
endif()
foreach(part IN LISTS parts)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${part}/CMakeLists.txt)
    add_subdirectory(${part})
  endif()
endforeach()

leasehold_unit_test(io machine DEPENDS test_machine Threads::Threads)
leasehold_unit_test(supervisor machine DEPENDS test_machine)
leasehold_unit_test(library machine DEPENDS test_machine module_devserver Threads::Threads)
target_sources(test_library_machine PRIVATE unit/library/world.c)

if(NOT LEASEHOLD_ALL_TESTS)
  return()
endif()

add_test(NAME support COMMAND ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/support)
set_tests_properties(support PROPERTIES TIMEOUT 600 LABELS check)

# What members cost; it also proves that no change is lost at 5,000 Pods.
add_executable(bench_members ${PROJECT_SOURCE_DIR}/bench/members.c)
target_link_libraries(bench_members PRIVATE module_wire module_membership)
add_test(NAME bench/members COMMAND bench_members)
set_tests_properties(bench/members PROPERTIES TIMEOUT 300 LABELS "bench;search")

# Many groups or candidates in one process, for bench/groups.py and bench/herd.py.
add_executable(bench_many_groups ${PROJECT_SOURCE_DIR}/bench/many_groups.c)
target_link_libraries(bench_many_groups PRIVATE leasehold_flags leasehold::leasehold)
# The stops of many views, for bench/views.py.
add_executable(bench_many_views ${PROJECT_SOURCE_DIR}/bench/many_views.c)
target_link_libraries(bench_many_views PRIVATE leasehold_flags leasehold::leasehold Threads::Threads)
add_executable(bench_load ${PROJECT_SOURCE_DIR}/bench/load.c)
target_link_libraries(bench_load PRIVATE leasehold_flags PkgConfig::LEASEHOLD_CURL Threads::Threads)
