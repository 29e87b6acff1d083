# Readers that understand what today's version writes, but not what a release has stored.
cli_mutation(stored_tick_needs_result stored "each_tick[0.1.0c-lease-job_succeeded]")
cli_mutation(stored_local_lock_of_new_format stored "was_init[0.1.14-lease-killed_as_init]")
cli_mutation(stored_proof_needs_time stored "keeps_the_proofs[0.1.0d-configmap-proofs_released]")
