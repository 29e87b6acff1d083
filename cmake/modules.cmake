# leasehold_module(NAME SOURCES... [DEPENDS targets...]) declares a module: one static library `module_NAME`.
# leasehold_unit_test(MODULE NAME [LONG|TIMED] [DEPENDS targets...]) declares tests/unit/MODULE/test_NAME.c, linked with its module and cmocka. LONG: it
# is for `make test-all`. TIMED: so is this one, which depends on a time limit and gets the label `timed`.

set(werror $<$<BOOL:${LEASEHOLD_WERROR}>:-Werror>)
set(LEASEHOLD_WARNINGS -Wall -Wextra -Wshadow -Wconversion -Wvla -Wstrict-prototypes -Wmissing-prototypes -Wformat=2 -Wundef ${werror})

add_library(leasehold_flags INTERFACE)
# Without link-time optimization, whatever CFLAGS say: the private names of libleasehold.a can only be removed from machine code.
target_compile_options(leasehold_flags INTERFACE -fno-lto)
# Functions are found at the start: the keeper must not look for one, in pages that are on disk, when work has to end.
target_link_options(leasehold_flags INTERFACE -Wl,-z,relro -Wl,-z,now)
target_compile_options(leasehold_flags INTERFACE $<$<COMPILE_LANGUAGE:C>:${LEASEHOLD_WARNINGS}> -fno-strict-aliasing -fstack-protector-strong)
target_compile_definitions(leasehold_flags INTERFACE _GNU_SOURCE LEASEHOLD_VERSION_STRING="${PROJECT_VERSION}")
target_include_directories(leasehold_flags INTERFACE ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/proof ${PROJECT_SOURCE_DIR}/include)
if(LEASEHOLD_SANITIZE)
  target_compile_options(leasehold_flags INTERFACE -fsanitize=${LEASEHOLD_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  target_link_options(leasehold_flags INTERFACE -fsanitize=${LEASEHOLD_SANITIZE})
endif()
if(LEASEHOLD_COVERAGE)
  target_compile_options(leasehold_flags INTERFACE --coverage)
  target_link_options(leasehold_flags INTERFACE --coverage)
endif()

# The commit, and the image of a release. They are in no module, so that a new commit relinks only the programs that print it.
set(commit_source ${CMAKE_CURRENT_BINARY_DIR}/commit.c)
add_custom_target(leasehold_find_commit BYPRODUCTS ${commit_source} COMMENT "Looking up the commit" VERBATIM
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUTPUT=${commit_source} -P ${PROJECT_SOURCE_DIR}/cmake/commit.cmake)
add_library(leasehold_commit STATIC EXCLUDE_FROM_ALL ${commit_source})
add_dependencies(leasehold_commit leasehold_find_commit)

function(leasehold_module name)
  cmake_parse_arguments(MODULE "" "" "DEPENDS" ${ARGN})
  add_library(module_${name} STATIC ${MODULE_UNPARSED_ARGUMENTS})
  target_link_libraries(module_${name} PUBLIC leasehold_flags ${MODULE_DEPENDS})
endfunction()

# The time limit is only for tests that hang: a busy machine can be ten times slower.
function(leasehold_unit_test module name)
  cmake_parse_arguments(TEST "LONG;TIMED" "" "DEPENDS" ${ARGN})
  add_executable(test_${module}_${name} ${PROJECT_SOURCE_DIR}/tests/unit/${module}/test_${name}.c)
  target_link_libraries(test_${module}_${name} PRIVATE module_${module} ${TEST_DEPENDS} test_filter)
  if((TEST_LONG OR TEST_TIMED) AND NOT LEASEHOLD_ALL_TESTS)
    set_target_properties(test_${module}_${name} PROPERTIES EXCLUDE_FROM_ALL ON)
    return()
  endif()
  add_test(NAME unit/${module}/${name} COMMAND test_${module}_${name})
  set_tests_properties(unit/${module}/${name} PROPERTIES TIMEOUT 600 LABELS unit)
  if(TEST_TIMED)
    set_property(TEST unit/${module}/${name} APPEND PROPERTY LABELS timed)
  endif()
endfunction()

# The path of MODULE/FILE.c, which is in src/ or in proof/.
function(leasehold_source ret file)
  set(path ${PROJECT_SOURCE_DIR}/src/${file})
  if(NOT EXISTS ${path})
    set(path ${PROJECT_SOURCE_DIR}/proof/${file})
  endif()
  set(${ret} ${path} PARENT_SCOPE)
endfunction()
