# The option exit-if-late ends late work in time, and no other work.
foreach(name late_after_the_expiry late_in_a_handover late_never_while_throttled late_time_grows late_while_frozen)
  trace_mutation(${name} service late_work_rule)
endforeach()
trace_mutation(late_while_polling library late_work world.c)
target_link_libraries(mutant_late_while_polling PRIVATE module_devserver Threads::Threads)
