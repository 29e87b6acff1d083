# CMD as another user; needs root, and says so where it is not.
e2e_test(e2e/cli/run_as cli_run_as.py)

# CMD changes its user by itself, and `run` lacks the capability KILL.
e2e_test(e2e/cli/reach cli_reach.py)
