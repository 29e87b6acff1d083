#!/bin/sh
# ruff, shellcheck and go vet for the files that are newer than these checks, and actionlint for the workflows.
set -eu
cd "$(dirname "$0")/.."
version=0.17.9
ruff=build/ruff-$version
actionlint_version=1.7.12
actionlint=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/actionlint-$actionlint_version # compiled once on a machine

python=$(scripts/new-files.sh '*.py')
shell=$(scripts/new-files.sh . | while read -r file; do
    if [ "${file##*.}" = sh ] || head -n 1 "$file" 2>/dev/null | grep -qE '^#!.*[/ ](ba)?sh$'; then
        echo "$file"
    fi
done)
go=$(scripts/new-files.sh '*.go')

for_debians_python='{"packaging/**" = "py311", "scripts/{man3,install_python}.py" = "py311"}'

[ -x $ruff/bin/ruff ] || { python3 -m venv $ruff && $ruff/bin/pip install --quiet --disable-pip-version-check ruff==$version; }
failed=0
echo "$python" | xargs -r $ruff/bin/ruff check --quiet --no-cache --line-length 160 --output-format concise --target-version py315 \
    --config "per-file-target-version = $for_debians_python" || failed=1
echo "$shell" | xargs shellcheck --external-sources --format gcc .ci/run || failed=1
# pkg-config knows only an installed library, and go vet needs only the headers. The tests fill the same cache.
export PATH="$PATH:/usr/local/go/bin" PKG_CONFIG=true CGO_CFLAGS="-I$PWD/include" GOCACHE="$PWD/build/release/go-cache"
for folder in $(echo "$go" | xargs -r dirname | sort -u); do
    (cd "$folder" && go vet .) || failed=1
done
[ -x "$actionlint/actionlint" ] || GOBIN=$actionlint go install github.com/rhysd/actionlint/cmd/actionlint@v$actionlint_version
"$actionlint/actionlint" -oneline .github/workflows/*.yml || failed=1
exit $failed
