# What clients can make `--http` hold.
e2e_test(e2e/http_memory http_memory.py)
