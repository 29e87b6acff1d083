# The examples in other languages, through the shared library. A sanitizer's library cannot be loaded by who was not built for it.
if(NOT LEASEHOLD_SANITIZE AND NOT LEASEHOLD_COVERAGE)
  set(python_classes Python PythonPackage)
  set(go_classes Go GoCopied)
  set(rust_classes Rust)
  foreach(name python go rust)
    list(TRANSFORM ${name}_classes PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/bindings.py::)
    add_test(NAME example/${name} COMMAND ${pytest} ${${name}_classes} --skip-status=77)
    # Without Go it is skipped by name; `make interop` insists. The same is true of cargo, which .ci/run installs.
    set_tests_properties(example/${name} PROPERTIES TIMEOUT 600 LABELS "example;e2e" SKIP_RETURN_CODE 77
      ENVIRONMENT "CC=${CMAKE_C_COMPILER};CXX=${CMAKE_CXX_COMPILER}") # as in docs/handover, or that compiles all of it again
  endforeach()
  # What the crates test themselves, documentation included.
  add_test(NAME crates COMMAND ${CMAKE_COMMAND} -E env LEASEHOLD_COMMAND=${PROJECT_BINARY_DIR}/leasehold CARGO_TARGET_DIR=${PROJECT_BINARY_DIR}/cargo
    python3 ${PROJECT_SOURCE_DIR}/tests/cargo.py test --workspace --features testing,tokio --locked)
  set_tests_properties(crates PROPERTIES TIMEOUT 1200 LABELS e2e SKIP_RETURN_CODE 77)
endif()
