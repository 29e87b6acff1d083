e2e_test(e2e/cli/patience cli_patience.py)
