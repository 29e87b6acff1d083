# A service to copy: cmake -S . -B build && cmake --build build && ctest --test-dir build
cmake_minimum_required(VERSION 4.4)
project(reports_service LANGUAGES C CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)

if(NOT TARGET leasehold::leasehold)
  find_package(leasehold REQUIRED)
endif()
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(HTTP REQUIRED IMPORTED_TARGET cpp-httplib)

add_executable(reports-service main.cpp)
target_link_libraries(reports-service PRIVATE leasehold::leasehold PkgConfig::HTTP Threads::Threads)
install(TARGETS reports-service)

# The tests link the test double instead of the library: its API server is in memory.
enable_testing()
add_executable(test_reports test_reports.cpp)
target_link_libraries(test_reports PRIVATE leasehold::testing Threads::Threads)
add_test(NAME reports COMMAND test_reports)
