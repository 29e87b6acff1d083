#!/bin/sh
# Builds the Debian packages of `make package` (library, -dev, tools) in build/package.
#
# With a static binary, it also builds the other files of `make release`: an archive with this binary, its manual and its licences, an archive
# with the sources, a software bill of materials (SBOM), and the files of the image, beside the binary. With a second binary, it adds an
# archive for its architecture, and the image for both.
#
# Usage: package.sh [STATIC-BINARY [CROSS-BINARY ARCHITECTURE]]
set -eu

cd "$(dirname "$0")/.."
static=${1:-} cross=${2:-} other=${3:-}
jobs=${JOBS:-$(nproc)}
build=build/package-build out=build/package
machine=$(dpkg --print-architecture)

rm -rf "$out"
mkdir -p "$out" "$build"
cmake -S . -B "$build" -G Ninja -DCMAKE_BUILD_TYPE=RelWithDebInfo -DCMAKE_INSTALL_PREFIX=/usr -DLEASEHOLD_TESTS=OFF >"$build.log" 2>&1 ||
    { cat "$build.log"; exit 1; }
# Only what is installed.
cmake --build "$build" -j "$jobs" --target leasehold-cli completions man3 src/library/libleasehold.so \
    src/library/libleasehold-testing.so leasehold_static leasehold-testing_static >>"$build.log" 2>&1 || { tail -n 40 "$build.log"; exit 1; }
version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")
# All files in the archives get the time of the last commit, so that the same sources always give the same archives. Without git, they get
# the time of CMakeLists.txt.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || stat -c %Y CMakeLists.txt)}
export SOURCE_DATE_EPOCH

(cd "$out" && cpack --config "../package-build/CPackConfig.cmake" >../package.log 2>&1) || { cat build/package.log; exit 1; }
rm -rf "$out/_CPack_Packages"
if [ -z "$static" ]; then
    ls "$out"
    exit 0
fi

# The archive has the same files as `make install`, but with the static binary.
name=leasehold-$version-linux-$machine
root=$build/$name
rm -rf "$root"
cmake --install "$build" --component tools --prefix "$PWD/$root" --strip >/dev/null
install -m 755 "$static" "$root/bin/leasehold"
cp LICENSE LICENSE-APACHE LICENSE-MIT "$root/"
for part in README.md docs deploy; do
    ln -s "share/doc/leasehold/$part" "$root/$part"
done
# The static binary contains these libraries, so their licences must be in the archive.
mkdir -p "$root/share/doc/leasehold/linked"
libraries=$(sed -n 's/^LEASEHOLD_STATIC:[A-Z]*=//p' "$(dirname "$static")/CMakeCache.txt")
cp "$libraries/licences"/* "$root/share/doc/leasehold/linked/"
for package in libjansson-dev libyaml-dev libevent-dev libc6-dev; do
    cp "${static%/*}/packages/usr/share/doc/$package/copyright" "$root/share/doc/leasehold/linked/$package"
done

archive()
{
    tar --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -I "gzip -n9" -C "$1" -cf "$out/$3" "$2"
}
archive "$build" "$name" "$name.tar.gz"

if [ -n "$cross" ]; then
    name=leasehold-$version-linux-$other
    rm -rf "${build:?}/$name"
    cp -a "$root" "$build/$name"
    install -m 755 "$cross" "$build/$name/bin/leasehold"
    archive "$build" "$name" "$name.tar.gz"
fi

if git rev-parse --git-dir >/dev/null 2>&1; then
    git archive --format=tar.gz -9 --prefix="leasehold-$version/" -o "$out/leasehold-$version.tar.gz" HEAD
fi

# The SBOM describes the files in the packages, so unpack them first.
shipped=$build/shipped
rm -rf "$shipped"
for package in "$out"/*.deb; do
    dpkg-deb -x "$package" "$shipped"
done
packaging/sbom.py "$version" "$shipped/usr/bin/leasehold" "$shipped"/usr/lib/*/libleasehold.so."$version" \
    "$shipped"/usr/lib/*/libleasehold-testing.so."$version" --static "$static" "$libraries/sources.txt" \
    ${cross:+"$cross" "$other"} >"$out/leasehold-$version.cdx.json"

for binary in "$static" ${cross:+"$cross"}; do
    packaging/image_root.py "$binary" "$out/leasehold-$version.cdx.json" "$root/share/doc/leasehold/linked"
done
[ -z "$cross" ] || packaging/image.sh "$out/leasehold-$version.oci.tar" "$machine=${static%/*}/image" "$other=${cross%/*}/image"
(cd "$out" && sha256sum -- * >SHA256SUMS)
ls "$out"
