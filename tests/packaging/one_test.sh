#!/bin/sh
# The ways to run one test that CONTRIBUTING.md names do not pass by mistake.
#
# Usage: one_test.sh SOURCE_DIR UNIT_TEST    UNIT_TEST: the program of a unit test with several cases
set -eu
room=$(mktemp -d)
trap 'rm -rf "$room"' EXIT

fail()
{
    echo "one test: $1"
    cat "$room/log"
    exit 1
}

# As `make test` and then `make` do.
for tests in ON OFF; do
    cmake -S "$1" -B "$room/build" -G Ninja -DLEASEHOLD_TESTS=$tests >"$room/log" 2>&1 || fail "cannot configure"
done
(cd "$room/build" && ctest -R election/rules) >"$room/log" 2>&1 && fail "ctest passes in a build without tests"
grep -q 'this build has no tests' "$room/log" || fail "ctest still runs the programs of the earlier build"

"$2" >"$room/log" 2>&1 || fail "the unit test fails"
case=$(sed -n 's/^\[ RUN      \] //p' "$room/log" | tail -n 1)
CMOCKA_TEST_FILTER=$case "$2" >"$room/log" 2>&1 || fail "the case $case fails"
[ "$(grep -c '^\[ RUN ' "$room/log")" = 1 ] || fail "CMOCKA_TEST_FILTER does not choose one case"
