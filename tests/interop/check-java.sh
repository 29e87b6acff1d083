#!/bin/sh
# Fails with one sentence unless PATH has the JDK and the Maven that the Java peers need.
set -eu

# require COMMAND NAME OLDEST-VERSION
require() {
    found=$("$1" --version 2>/dev/null | sed -nE 's/.*(javac|Apache Maven) ([0-9.]+).*/\2/p')
    if ! printf '%s\n' "$3" "$found" | sort -C -V; then
        echo "Install $2 $3 or newer for the Java peers: PATH has ${found:+version }${found:-no working $1}." >&2
        exit 1
    fi
}

require javac JDK 25
require mvn Maven 3.10
