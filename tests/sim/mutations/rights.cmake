# `inject` gives a permission to too many containers, or takes it from the leader.
cli_mutation(token_reaches_all_containers inject_rights reaches_only_the_worker)
cli_mutation(token_lost_in_second_pass inject_rights second_pass_takes_the_token)
cli_mutation(patch_beside_own_role inject_rights that_the_account_has[inputs0])
cli_mutation(patch_lost_by_old_pods inject_rights without_the_other_role)
