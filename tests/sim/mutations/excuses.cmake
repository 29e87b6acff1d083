# The time limit of an excused overlap must catch this one.
mutation(lost_work_not_killed 1500 all core)

# The bound of an excuse must catch this one. A broken promise does not count.
mutant(rollout_ready_when_new tests/unit/run/test_lives.c module_run PkgConfig::CMOCKA)
add_test(NAME sim/mutation/rollout_ready_when_new COMMAND mutant_rollout_ready_when_new 300)
set_tests_properties(sim/mutation/rollout_ready_when_new PROPERTIES LABELS sim PASS_REGULAR_EXPRESSION "are allowed: excused: clocks differ")
background_tests(computes sim/mutation/rollout_ready_when_new)
