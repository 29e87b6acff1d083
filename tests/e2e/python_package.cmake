# The Python package with the library of this build. tests/packaging/python.py installs it as a user does.
if(NOT LEASEHOLD_SANITIZE AND NOT LEASEHOLD_COVERAGE)
  foreach(name python_package python_work python_ends python_clean_up python_processes python_log python_checks python_examples python_testing)
    e2e_test(e2e/${name} ${name}.py
      ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/bindings/python/src PYTHONDONTWRITEBYTECODE=1 LD_LIBRARY_PATH=${PROJECT_BINARY_DIR}/src/library)
  endforeach()
  if(LEASEHOLD_ALL_TESTS)
    e2e_test(e2e/python_cpu_limit python_cpu_limit.py ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    add_test(NAME consumer/free_threaded COMMAND ${PROJECT_SOURCE_DIR}/tests/consumer/free_threaded.sh ${PROJECT_BINARY_DIR})
    set_tests_properties(consumer/free_threaded PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77 LABELS "consumer;packages")
  endif()
endif()
