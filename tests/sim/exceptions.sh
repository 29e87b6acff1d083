#!/bin/sh
# exceptions.sh SIM EXCEPTIONS_PAGE: the long gaps that the checker allows are exactly the named exceptions of the manual.
set -eu
counted=$("$1" --runs 1 --depth core --rollouts | sed -n 's/^exception \([a-z-]*\):.*/\1/p' | sort)
# shellcheck disable=SC2016 # the backticks are Markdown's
named=$(sed -n '/^## Long waits/,/^## /s/^### `\([a-z-]*\)`$/\1/p' "$2" | sort)
printf 'counted:\n%s\nnamed:\n%s\n' "$counted" "$named"
[ -n "$counted" ] && [ "$counted" = "$named" ]
