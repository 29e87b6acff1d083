#!/bin/sh
# CTest calls this before and after its tests, so that a sanitizer's report in any process fails the run. copy_reports.c fills the file.
#
# Usage: reports.sh begin|judge FILE
set -eu
file=$2

if [ "$1" = begin ]; then
    rm -f "$file"
    (umask 0 && set -C && : >"$file") # tests also run programs as other users
    exit 0
fi

output=$(cat "$file")
rm "$file"
# Sanitizers also print remarks that are no faults of the program.
if printf '%s\n' "$output" | grep -qaE 'ERROR: [A-Za-z]+Sanitizer|WARNING: ThreadSanitizer|Sanitizer:DEADLYSIGNAL|runtime error: '; then
    printf '%s\n\n' "$output" >&2
    echo "A sanitizer has reported the faults above. CONTRIBUTING.md says what to do if a test crashes on purpose." >&2
    exit 1
fi
