# Servers behind a balancer that answer errors.
foreach(name failing_server_kept failing_servers_left_without_bound)
  trace_mutation(${name} http failing_server harness.c)
endforeach()
