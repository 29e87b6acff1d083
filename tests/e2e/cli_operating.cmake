# The faults and the output that docs/troubleshooting.md and docs/operating.md show.
e2e_test(e2e/cli/operating cli_operating.py)
