# Its tests mostly wait, for a stored lease or for the next write of a ConfigMap.
e2e_test(e2e/cli/stored cli_stored.py OPTIONS ${side_by_side})
