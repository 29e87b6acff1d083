e2e_test(e2e/cli/addresses cli_addresses.py)
