# A program outside of the tree, against an installed copy (run.sh).
cmake_minimum_required(VERSION 4.4)
project(consumer LANGUAGES C CXX)
find_package(leasehold 0.1 REQUIRED)

add_executable(consumer_c consumer.c)
target_link_libraries(consumer_c PRIVATE leasehold::leasehold)
set_target_properties(consumer_c PROPERTIES C_STANDARD 11 C_STANDARD_REQUIRED ON C_EXTENSIONS OFF)

add_executable(consumer_cpp consumer.cpp)
target_link_libraries(consumer_cpp PRIVATE leasehold::leasehold)
set_target_properties(consumer_cpp PROPERTIES CXX_STANDARD 23 CXX_STANDARD_REQUIRED ON CXX_EXTENSIONS OFF)

add_executable(consumer_static consumer.c)
target_link_libraries(consumer_static PRIVATE leasehold::leasehold_static)
set_target_properties(consumer_static PROPERTIES C_STANDARD 11)

add_executable(consumer_testing consumer_testing.c)
target_link_libraries(consumer_testing PRIVATE leasehold::testing)

add_library(consumer_part OBJECT part.c)
target_link_libraries(consumer_part PRIVATE leasehold::headers)
add_executable(consumer_program $<TARGET_OBJECTS:consumer_part>)
target_link_libraries(consumer_program PRIVATE leasehold::leasehold)
add_executable(consumer_test $<TARGET_OBJECTS:consumer_part>)
target_link_libraries(consumer_test PRIVATE leasehold::testing)
