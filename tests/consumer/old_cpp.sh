#!/bin/sh
# With C++17, the default of Clang 22, a program gets one error, which says what to do. The headers for C still compile.
#
# Usage: old_cpp.sh COMPILER...
set -eu
cd "$(dirname "$0")/../../include"

for compiler; do
    compile() { "$compiler" -std=c++17 -fsyntax-only -isystem . -x c++ -; } # CMake passes -isystem, too

    printf '#include <%s>\n' leasehold/*.h | compile
    for header in leasehold.hpp asio.hpp; do
        errors=$(printf '#include <leasehold/%s>\nleasehold::Service service;\n' "$header" | LC_ALL=C compile 2>&1 | grep 'error:' || true)
        echo "$errors"
        [ "$(echo "$errors" | wc -l)" = 1 ]
        echo "$errors" | grep -q 'needs C++20'
    done
done
