#!/bin/sh
# Builds the Python wheel in build/wheel, and prints its path. The wheel needs nothing but Python and the C library: libcurl and OpenSSL are
# linked statically into its libleasehold.so, since Debian's libcurl would bring 25 other libraries. auditwheel adds jansson and libyaml, and
# writes the oldest glibc that will do into the name of the wheel. The compiler is that of static.sh.
#
# Usage: wheel.sh
set -eu

cd "$(dirname "$0")/.."
out=$PWD/build/wheel work=$PWD/build/wheel-build
static=$(packaging/static-libs.sh)
rm -rf "$out" "$work"
mkdir -p "$out" "$work/licences"

# CMake takes the libcurl that pkg-config names.
version=$(sed -n 's/^package curl \([0-9.]*\).*/\1/p' "$static/sources.txt")
cat >"$work/libcurl.pc" <<END
Name: libcurl
Description: static libcurl and OpenSSL
Version: $version
Cflags: -I$static/include
Libs: -L$static/lib -lcurl -lssl -lcrypto
END
cp "$static/licences"/* "$work/licences/"
for package in libjansson4 libyaml-0-2; do
    cp "/usr/share/doc/$package/copyright" "$work/licences/$package"
done

{
    python3 -m venv "$work/tools" && PATH=$work/tools/bin:$PATH &&
        pip install auditwheel patchelf &&
        CC=clang-22 PKG_CONFIG_PATH=$work CFLAGS="${CFLAGS:-} $(cat "$static/hardening")" \
            pip wheel --no-deps -w "$work" --config-settings "cmake.define.LEASEHOLD_LICENCES=$work/licences" \
            ./bindings/python &&
        auditwheel repair --plat auto -w "$out" "$work"/*.whl
} >"$out.log" 2>&1 || { tail -n 40 "$out.log" >&2; exit 1; }
ls "$out"/*.whl
