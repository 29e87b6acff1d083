#!/bin/sh
# make lint: layering, banned functions, formatting, clang's warnings, the simulator with both compilers, types of Python, linters.
# One line for each finding.
set -eu
cd "$(dirname "$0")/.."
failed=0

# Functions that are unsafe, not reentrant, or not the library's business (docs/internals/design.md). The command line may print.
banned='strcpy|strcat|sprintf|vsprintf|gets|strtok|alloca|atoi|atol|atoll|tmpnam|mktemp|rand|srand|setenv|putenv|unsetenv|atexit|localtime|gmtime|ctime|asctime|strerror|system|popen'
if git ls-files 'src/*.c' 'src/*.h' 'proof/*.c' 'include/*.h' | xargs grep -nE "(^|[^_[:alnum:]>.\"])($banned) ?\(" | grep -vE '^[^:]+:[0-9]+: *(\*|/\*|//)' ; then
    echo "check: the functions above are banned; see scripts/check.sh"
    failed=1
fi
printing='printf|puts|putchar|fputs|perror|signal|sigaction'
if git ls-files 'src/base/*' 'src/election/*' 'src/membership/*' 'src/wire/*' 'src/kube/*' 'src/io/*' 'src/http/*' 'src/settings/*' 'src/camel/*' 'src/service_state/*' 'src/roster/*' 'src/balancer/*' 'src/cluster/*' 'src/service/*' 'src/library/*' 'src/fake/store/*' | grep '\.[ch]$' | xargs grep -nE "(^|[^_[:alnum:]>.\"])($printing) ?\(" | grep -vE '^[^:]+:[0-9]+: *(\*|/\*|//)'; then
    echo "check: the library prints nothing and handles no signals"
    failed=1
fi
if git ls-files | xargs grep -nIE '(^|[^[:alnum:]_])lh_[a-z]' -- 2>/dev/null | grep -vE '^(scripts/check.sh|docs/|tests/consumer|CONTRIBUTING)'; then
    echo "check: the prefix lh_ belongs to OpenSSL"
    failed=1
fi

unformatted=$(git ls-files 'src/*.[ch]' 'proof/*.[ch]' 'include/*.h' 'tests/*.[ch]' 'examples/*.[ch]' | xargs clang-format-22 --dry-run -Werror 2>&1 | grep -E 'error:' | head -20 || true)
if [ -n "$unformatted" ]; then
    echo "$unformatted"
    echo "check: run make format"
    failed=1
fi

mkdir -p build
scripts/types.sh || failed=1
scripts/lint.sh || failed=1

# The declarations of leasehold-sys are those of the headers. Clippy sees the crate with and without its features. Without cargo this part is
# skipped, as a test is. Clippy links nothing, so DOCS_RS spares it the C library.
python3 bindings/rust/bind.py --check || failed=1
export CARGO_TARGET_DIR="$PWD/build/cargo"
for step in "fmt --check" "clippy --quiet --workspace --all-targets --locked -- -D warnings" \
    "clippy --quiet --workspace --all-targets --features testing,tokio --locked -- -D warnings"; do
    status=0
    # shellcheck disable=SC2086
    DOCS_RS=1 python3 tests/cargo.py $step || status=$?
    [ $status != 77 ] || break
    [ $status = 0 ] || failed=1
done

# Each file once: the test fuzz/search builds the fuzzers.
scripts/configure.sh clang build/clang -DLEASEHOLD_ALL_TESTS=ON -DLEASEHOLD_MUTANTS=OFF -DLEASEHOLD_FUZZ=OFF
cmake --build build/clang -j "$(nproc)" >build/clang.log 2>&1 || { grep -E 'error|warning' build/clang.log | head -40; failed=1; }
python3 tests/layering.py . build/clang || failed=1

# Only the build without kubeconfig and the static one compile these files.
clang-22 -std=gnu23 -fsyntax-only -Wall -Werror -D_GNU_SOURCE -Iinclude -Isrc src/kube/no_kubeconfig.c src/inject/no_yaml.c src/cli/static_names.c || failed=1

# A seed of the simulator gives the same history with both compilers. The Makefile has built that of the default compiler.
for depth in store values service; do
    for compiler in release clang; do
        "build/$compiler/proof/sim/leasehold-sim" --seed 1 --runs 40 --span 60 --depth $depth --hash | grep '^seed' >"build/history-$compiler" || true
    done
    cmp build/history-release build/history-clang || { echo "check: with --depth $depth, seeds give other histories with clang than with gcc; see proof/sim/prng.h"; failed=1; }
done

[ $failed = 0 ] && echo "check: clean"
exit $failed
