#!/bin/sh
# Each fault fails CTest, although its test passes: it clears the program's environment, and ignores its status and output.
#
# Usage: reports_test.sh FOLDER PROGRAM FAULT...    FOLDER has the CTestCustom.cmake for this program
set -eu
cd "$1"
program=$2
shift 2

run_ctest() {
    echo "add_test(careless sh -c \"env -i '$program' $1 2>/dev/null; true\")" >CTestTestfile.cmake
    ctest >output 2>&1
}

run_ctest none || { echo "CTest fails without a fault:"; cat output; exit 1; }
for fault; do
    if run_ctest "$fault" || ! grep -q 'A sanitizer has reported' output; then
        echo "the fault '$fault' was not noticed:"
        cat output
        exit 1
    fi
done
echo "noticed: $*"
