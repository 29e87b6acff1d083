"""The ways in which an openssl.cnf demands FIPS, and what a build with its own OpenSSL then reports."""

START = "openssl_conf = init\n[init]\n"
PROVIDERS = START + "providers = providers\n[providers]\nbase = active\nfips = active\n[active]\nactivate = 1\n"
CONFIGURATIONS = {
    "property": START + "alg_section = algorithms\n[algorithms]\ndefault_properties = fips=yes\n",
    "providers": PROVIDERS,
    "providers, with diagnostics": "config_diagnostics = 1\n" + PROVIDERS,
}
CAUSE = r"Leasehold's OpenSSL cannot start .*\.cnf may demand FIPS"
