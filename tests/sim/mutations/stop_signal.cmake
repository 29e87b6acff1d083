# The stop signal of the image.
cli_mutation(releaser_never_starts stop_signal kill_means_term)
cli_mutation(shell_gets_int_without_trap stop_signal sh_without_a_trap)
