# Certificates that change under running candidates.
e2e_test(e2e/cli/certificates cli_certificates.py)
