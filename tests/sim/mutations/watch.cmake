# A watch that falls silent.
trace_mutation(watch_trusted_without_holder service watch script.c)
trace_mutation(watch_trusted_after_an_edit service watch script.c)
trace_mutation(watch_stays_ahead_of_server service watch script.c)
trace_mutation(watch_of_members_stays_ahead_of_server roster members ../service/script.c)
target_link_libraries(mutant_watch_of_members_stays_ahead_of_server PRIVATE module_service)
target_include_directories(sound_tests_unit_roster_test_members_c PRIVATE ${PROJECT_SOURCE_DIR}/tests/unit/service)
trace_mutation(watch_of_refused_leader_closed service watch script.c)
