leasehold_unit_test(status_server endpoints)
leasehold_unit_test(status_server grants)
target_sources(test_status_server_endpoints PRIVATE ${PROJECT_SOURCE_DIR}/tests/unit/service/script.c)
target_include_directories(test_status_server_endpoints PRIVATE ${PROJECT_SOURCE_DIR}/tests/unit/service)
