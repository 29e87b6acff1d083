# `inject` gives a permission to too many containers, or takes it from the leader.
cli_mutation(token_reaches_all_containers inject_rights reaches_only_the_worker)
cli_mutation(token_lost_in_second_pass inject_rights second_pass_takes_the_token)
