# Builds libleasehold and its test double for the Python package, and installs them beside the Python files. pip runs this, see pyproject.toml.
cmake_minimum_required(VERSION 4.4)
project(leasehold_python LANGUAGES C)

# All that is missing in one message, with the names of its packages.
find_package(PkgConfig QUIET)
set(debian)
set(fedora)
macro(need found on_debian on_fedora)
  if(NOT ${found})
    string(APPEND debian " ${on_debian}")
    string(APPEND fedora " ${on_fedora}")
  endif()
endmacro()
need(PKG_CONFIG_FOUND pkg-config pkgconf-pkg-config)
if(PKG_CONFIG_FOUND)
  pkg_check_modules(NEEDED_CURL QUIET libcurl)
  pkg_check_modules(NEEDED_JANSSON QUIET jansson)
  pkg_check_modules(NEEDED_YAML QUIET yaml-0.1)
endif()
need(NEEDED_CURL_FOUND libcurl4-openssl-dev libcurl-devel)
need(NEEDED_JANSSON_FOUND libjansson-dev jansson-devel)
need(NEEDED_YAML_FOUND libyaml-dev libyaml-devel)
if(debian)
  message(FATAL_ERROR "Development files are missing. Install them, and try again:\n  Debian, Ubuntu: apt install${debian}\n  Fedora: dnf install${fedora}")
endif()

add_subdirectory(c leasehold EXCLUDE_FROM_ALL) # links to the sources in this repository; the sdist has copies
foreach(library leasehold leasehold-testing)
  install(PROGRAMS $<TARGET_FILE:${library}> DESTINATION leasehold RENAME lib${library}.so)
endforeach()

# A wheel that contains other libraries contains their licences, too.
set(LEASEHOLD_LICENCES "" CACHE PATH "folder with the licences of the libraries that are linked statically")
if(LEASEHOLD_LICENCES)
  install(DIRECTORY ${LEASEHOLD_LICENCES}/ DESTINATION ${SKBUILD_METADATA_DIR}/licenses/linked)
endif()
