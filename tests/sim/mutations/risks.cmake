# `inject` overlooks a risk. pre_stop.cmake has the risk pre-stop.
foreach(risk stateful-set empty-dir init-containers other-containers host-path headless-service long-stop)
  string(REPLACE - _ name ${risk})
  cli_mutation(risk_${name}_unseen inject_risks refuses_only_standbys[${risk}])
endforeach()
cli_mutation(risk_missing_service_unseen inject_risks only_in_the_cluster[service0-missing-service])
cli_mutation(risk_default_account_unseen inject_risks default_account_refuses)
cli_mutation(risk_state_taken_for_scratch inject_risks could_be_for_scratch_files[read_only_root])
