# Which server gets our credentials.
trace_mutation(variables_replace_authority kube authorities)
foreach(name login_of_other_server login_of_shared_user login_of_hidden_user)
  trace_mutation(${name} kube login)
endforeach()
trace_mutation(application_server_gets_login kube overrides)
trace_mutation(password_beside_prefix_is_sent camel applications)
