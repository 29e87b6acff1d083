#!/bin/sh
# Builds the static binary: build/static/leasehold for this machine's architecture, or build/cross/leasehold for another one.
#
# All its libraries come from the Debian suite of sources.txt, because a scanner judges a whole image by one release. static-libs.sh compiles
# OpenSSL and libcurl. The others are Debian's newest packages, which are only unpacked, in the folder `packages` beside the binary.
#
# A release is built on Debian 12, whose only compiler for our code is Clang. So Clang compiles it everywhere, and tests get what users get.
#
# Usage: static.sh [amd64|arm64]
# Without a network, it uses the packages of the last build, unless NEWEST_ONLY is set in the environment.
set -eu

cd "$(dirname "$0")/.."
source=$PWD
native=$(dpkg --print-architecture)
machine=${1:-$native}
system=$(dpkg-architecture -f -a "$machine" -q DEB_HOST_GNU_TYPE 2>/dev/null)
multiarch=$(dpkg-architecture -f -a "$machine" -q DEB_HOST_MULTIARCH 2>/dev/null)
suite=$(sed -n 's/^suite //p' packaging/sources.txt)
build=build/static
[ "$machine" = "$native" ] || build=build/cross
packages=$source/$build/packages
archives=$packages/usr/lib/$multiarch

download() # OPTION...
{
    "$source/packaging/source-apt.sh" "$suite/$machine" apt-get download "$@" libc6-dev libjansson-dev libyaml-dev libevent-dev linux-libc-dev
}

# Unpacked files keep their old times, so Ninja would not notice an update.
start_afresh()
{
    rm -rf "$build"
    mkdir -p "$packages"
    (cd "$packages" && download)
    for package in "$packages"/*.deb; do
        dpkg-deb -x "$package" "$packages"
    done
    rm "$packages"/linux-libc-dev_*.deb # it has only headers, and sbom.py lists each package in this folder as linked
}

names_in() # ARCHIVE...
{
    "$system-nm" --quiet --extern-only --defined-only --format=just-symbols "$@" | sort -u
}

# If we define a function that a library has for its own use, the linker gives ours to the library, and says nothing.
check_names()
{
    names_in "$libraries"/lib/*.a "$archives"/libc.a "$archives"/libjansson.a "$archives"/libyaml.a "$archives"/libevent.a >"$build/names"
    if names_in "$build"/src/*/*.a "$build"/src/fake/*/*.a | grep -Fx -f "$build/names" >&2; then
        echo "static: both src/ and a library define the names above; rename ours" >&2
        rm "$build/leasehold"
        exit 1
    fi
}

if newest=$(download --print-uris); then
    [ "$newest" = "$(cat "$packages/list" 2>/dev/null)" ] || start_afresh
    echo "$newest" >"$packages/list"
elif [ -e "$packages/list" ] && [ -z "${NEWEST_ONLY:-}" ]; then
    echo "static: cannot look for updates in Debian $suite; using the packages of the last build" >&2
else
    echo "static: cannot find the newest packages of Debian $suite; check the network and the sources in /etc/apt" >&2
    exit 1
fi
libraries=$(DEB_HOST_ARCH=$machine packaging/static-libs.sh)

# A cross compiler has the headers of another glibc, which must not mix with those of the packages.
set --
[ "$machine" = "$native" ] || set -- -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_C_COMPILER_TARGET="$system" \
    -DCMAKE_C_FLAGS="${CFLAGS:-} -isystem =/usr/include/$multiarch -isystem =/usr/include"
# Without -B, the compiler prefers its own C library to that of the sysroot. With --gcc-toolchain, Clang finds gcc's start files.
PKG_CONFIG_PATH='' PKG_CONFIG_LIBDIR=$archives/pkgconfig PKG_CONFIG_SYSROOT_DIR=$packages scripts/configure.sh release "$build" \
    -DLEASEHOLD_TESTS=OFF -DLEASEHOLD_STATIC="$libraries" -DCMAKE_SYSROOT="$packages" -DCMAKE_C_COMPILER=clang-22 \
    -DCMAKE_EXE_LINKER_FLAGS="${LDFLAGS:-} -static-pie --gcc-toolchain=/usr -B\"$archives\"" "$@"
rm -f "$build/leasehold" # the libraries of static-libs.sh may be older than it
cmake --build "$build" -j "${JOBS:-$(nproc)}" --target leasehold-cli -- --quiet
check_names
"$system-strip" "$build/leasehold"
echo "$build/leasehold"
