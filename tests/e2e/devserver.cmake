foreach(part devserver devserver_clients)
  e2e_test(e2e/${part} ${part}.py OPTIONS -n0)
endforeach()
