#!/bin/sh
# Runs the tests of leasehold/asio.hpp with Boost.Asio.
#
# Usage: boost.sh COMPILER FOLDER-OF-THE-LIBRARIES
set -eu
source=$(cd "$(dirname "$0")/../.." && pwd)
room=$(mktemp -d)
trap 'rm -rf "$room"' EXIT

if ! echo '#include <boost/asio/experimental/channel.hpp>' | "$1" -std=c++23 -E -x c++ - >/dev/null; then
    python3 "$source/tests/support/skips.py" consumer/boost "Boost 1.78 or newer is missing: install libboost1.81-dev"
fi
"$1" -std=c++23 -O0 -Wall -Wextra -Werror -DWITH_BOOST -I"$source/include" "$source/tests/unit/library/test_asio.cpp" -o "$room/test" \
    -L"$2" -lleasehold-testing -pthread
LD_LIBRARY_PATH=$2 "$room/test"
