#!/bin/sh
# caught_by_run.sh FOLDER FILE TEST [SOUND-FOLDER]: with the broken program of this folder, the end-to-end test fails by an assertion of its own.
# A wait that times out counts, too. If the test has less patience than usual, give SOUND-FOLDER as a control: the test must pass with its program.
file=$2 test=$(echo "$3" | tr ' ' _)
run_test() { TEST_BUILD=$1 "$(dirname "$0")/../pytest" "$file" -k "$test" 2>&1; }

out=$(run_test "$1")
code=$?
why=$(echo "$out" | sed -En 's/^(AssertionError|support.process.Timeout): //p' | head -n 1)
if [ $code -eq 0 ] || [ -z "$why" ]; then
    echo "NOT caught (status $code)"
    echo "$out"
    exit 1
fi
if [ -n "${4:-}" ] && ! out=$(run_test "$4"); then
    echo "NOT caught: the test also fails without the mutation"
    echo "$out"
    exit 1
fi
echo "caught in one run by $3: $why"
