# A program that got the library from a package manager, see conan.py and vcpkg.py.
cmake_minimum_required(VERSION 4.4)
project(program LANGUAGES C)
find_package(leasehold CONFIG REQUIRED)
add_executable(program leads.c)
target_link_libraries(program PRIVATE leasehold::leasehold)
