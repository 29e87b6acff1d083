find_program(DPKG dpkg)
if(DPKG)
  add_test(NAME packaging/sources COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/sources_test.py ${PROJECT_SOURCE_DIR})
  set_tests_properties(packaging/sources PROPERTIES TIMEOUT 300 LABELS packaging)
endif()

# A sanitizer's library cannot be looked at as a user's.
if(NOT LEASEHOLD_SANITIZE AND NOT LEASEHOLD_COVERAGE)
  add_test(NAME packaging/in_cluster COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/in_cluster.py ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  add_test(NAME packaging/installed COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/installed.py ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  add_test(NAME packaging/one_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/one_test.sh ${PROJECT_SOURCE_DIR} $<TARGET_FILE:test_base_heap>)
  set_tests_properties(packaging/in_cluster packaging/installed packaging/one_test PROPERTIES TIMEOUT 600 LABELS "packaging;packages")

  # Packages for other languages and package managers.
  foreach(name python go rust conan vcpkg)
    add_test(NAME packaging/${name} COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
    set_tests_properties(packaging/${name} PROPERTIES TIMEOUT 3000 LABELS "packaging;packages" SKIP_RETURN_CODE 77)
  endforeach()
  background_tests(compiles packaging/python packaging/rust packaging/conan packaging/vcpkg)
  set_property(TEST packaging/python packaging/conan packaging/vcpkg APPEND PROPERTY
    ENVIRONMENT CMAKE_C_COMPILER_LAUNCHER=${CMAKE_CURRENT_SOURCE_DIR}/unoptimized.sh)
  set_property(TEST packaging/rust APPEND PROPERTY ENVIRONMENT CFLAGS=-O0) # or its OpenSSL is optimized even in a debug build
  set_property(TEST packaging/rust PROPERTY COST 300) # the longest starts first
endif()
