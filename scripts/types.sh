#!/bin/sh
# mypy for the sources and tests/support, except the files of untyped.txt. Remove a file from that list once it has types, and add none.
set -eu
cd "$(dirname "$0")/.."
settings=$PWD/scripts/mypy.ini
typed=$({ git ls-files '*.py' ':!tests'; git ls-files 'tests/support/*.py'; } | grep -vxFf scripts/untyped.txt)
unset MYPYPATH PYTHONPATH
version=2.5.0
mypy=$PWD/build/mypy-$version
[ -x "$mypy/bin/mypy" ] || { python3 -m venv "$mypy" && "$mypy/bin/pip" install --quiet --disable-pip-version-check mypy==$version; }

# Each folder is a run of its own, as its files import each other by their bare names.
failed=0
for folder in $(echo "$typed" | xargs dirname | sort -u); do
    if ! findings=$(cd "$folder" && echo "$typed" | sed -n "s,^$folder/\([^/]*\)\$,\1,p" | xargs "$mypy/bin/mypy" --config-file "$settings" 2>&1); then
        echo "$findings" | sed "s,^[^/],$folder/&,"
        failed=1
    fi
done
exit $failed
