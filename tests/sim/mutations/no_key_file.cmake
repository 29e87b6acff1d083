# The rules of --outlive without a key file. tests/model has those of a leader that is its own heir.
mutation(deletion_is_installation 2000 delete,partition core --outlive --no-key-file)
foreach(name age_below_short_lease age_by_servers_alone age_by_candidates_alone age_at_each_read)
  mutation(${name} 500 isolate bytes --outlive --no-key-file)
endforeach()
mutation(age_after_restore 1000 deploy,isolate bytes --outlive --no-key-file)
mutation(reboot_of_any_pod 200 isolate bytes --outlive --no-key-file --span 60)
mutation(reboot_without_boot_id 200 twin bytes --outlive --no-key-file --span 60)
mutation(reboot_ignored 1000 reboot,isolate bytes --rollouts --no-key-file --span 60)

# The limit uninformed-heirs excuses a backup with its managedFields, so the fuzz target must catch this one.
mutant(age_of_a_backup tests/fuzz/fuzz_heir.c module_wire)
add_sound_source(mutant_age_of_a_backup tests/fuzz/replay.c module_wire)
add_test(NAME sim/mutation/age_of_a_backup
  COMMAND sh -c "\"$0\" \"$1\" 2>&1 | grep 'does not hold'" $<TARGET_FILE:mutant_age_of_a_backup> ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/heir/lease.json)
set_tests_properties(sim/mutation/age_of_a_backup PROPERTIES TIMEOUT 180 LABELS sim)
