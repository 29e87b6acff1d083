# What a machine can do to `run`. tests/vm plays the same on a virtual machine.
e2e_test(e2e/cli/standstill cli_standstill.py)
# LeakSanitizer needs ptrace, which the filters forbid.
e2e_test(e2e/cli/seccomp cli_seccomp.py ENVIRONMENT LSAN_OPTIONS=detect_leaks=0)
