e2e_test(e2e/cli/names cli_names.py)
