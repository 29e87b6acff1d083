#!/bin/sh
# limits.sh SIM EXCEPTIONS_PAGE: the excuses that the checkers count are exactly the named limits of the manual. No simulated operator
# declares a leader dead, so no checker has that excuse.
set -eu
counted=$("$1" --runs 1 | sed -n 's/^limit \([a-z-]*\):.*/\1/p' | sort)
# shellcheck disable=SC2016 # the backticks are Markdown's
named=$(sed -n '/^## Two workers/,/^## /s/^### `\([a-z-]*\)`$/\1/p' "$2" | grep -vx declared-dead | sort)
printf 'counted:\n%s\nnamed:\n%s\n' "$counted" "$named"
[ -n "$counted" ] && [ "$counted" = "$named" ]
