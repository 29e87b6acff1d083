#!/bin/sh
# Builds the static libraries for `make static` from Debian's source packages: OpenSSL, and a libcurl with only HTTP and HTTPS. Prints the
# folder that contains them. sources.txt pins the source files. The script fails if a file has another checksum. It keeps downloads and
# libraries in ${XDG_CACHE_HOME:-~/.cache}/leasehold/static. The name of the folder with the libraries is a digest of sources.txt, of this
# script, of the compiler and of its flags, so they are built again only if one of these has changed. The file `hardening` in that folder has
# the options with which the libraries were hardened, for the code that is linked with them.
#
# Usage: static-libs.sh [SOURCES]    SOURCES: a file to use instead of sources.txt, for tests
# With DEB_HOST_ARCH=amd64 or arm64 in the environment, it builds for that architecture. STATIC_CFLAGS takes the place of CFLAGS.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
pins=${1:-$here/sources.txt}
cache=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/static
suite=$(sed -n 's/^suite //p' "$pins")
native=$(dpkg --print-architecture)
machine=${DEB_HOST_ARCH:-$native}
[ -z "${STATIC_CFLAGS:-}" ] || export CFLAGS="$STATIC_CFLAGS"
key=$(printf %s "$("${CC:-gcc}" --version) ${CFLAGS:-}" | cat "$pins" "$here/static-libs.sh" - | sha256sum | cut -c1-16)
prefix=$cache/$machine-$key
log=$cache/build-$machine-$key.log

if [ -e "$prefix/lib/libcurl.a" ]; then
    echo "$prefix"
    exit 0
fi
mkdir -p "$cache/files"

cross= # the prefix of the cross compiler, such as aarch64-linux-gnu
[ "$machine" = "$native" ] || cross=$(dpkg-architecture -f -a "$machine" -q DEB_HOST_GNU_TYPE 2>/dev/null)

fail()
{
    echo "static: $1" >&2
    exit 1
}

# Sets $missing to the files of package $1 that are not downloaded yet. If all are there, checks them, and fails if a checksum is wrong.
look()
{
    missing=
    list=$(awk -v want="$1" '$1 == "package" { on = $2 == want; next } on && NF == 2 && $1 !~ /^#/ { print $1 "  " $2 }' "$pins")
    [ -n "$list" ] || fail "$pins pins no files of $1; take the lines of \`apt-cache showsrc $1\`"
    for file in $(echo "$list" | awk '{print $2}'); do
        [ -e "$cache/files/$file" ] || missing="$missing $file"
    done
    [ -z "$missing" ] || return 0
    echo "$list" | (cd "$cache/files" && sha256sum --quiet --check -) >&2 ||
        fail "a file of $1 in $cache/files is not the one that $pins pins; remove it, and if that does not help, do not trust where it comes from"
}

download()
{
    look "$1"
    [ -n "$missing" ] || return 0
    (cd "$cache/files" && "$here/source-apt.sh" "$suite" apt-get source --download-only "$1=$2") >"$log" 2>&1 || {
        cat "$log" >&2
        fail "apt-get cannot download $1 $2"
    }
    look "$1"
    [ -z "$missing" ] || fail "apt-get brought no$missing"
}

# Debian's lists keep a source only until the next security update replaces it. The build then takes that update instead of the pinned version.
is_replaced()
{
    look "$1"
    [ -n "$missing" ] || return 1
    known=$("$here/source-apt.sh" "$suite" apt-cache showsrc --only-source "$1") || fail "apt-get could not read the lists of sources"
    ! echo "$known" | grep -qxF "Version: $2"
}

# Prints the options with which Debian hardens its own packages. Warnings are left out, since none may stop a user's build.
hardening() # CFLAGS|CPPFLAGS
{
    DEB_BUILD_MAINT_OPTIONS='hardening=+all reproducible=-all optimize=-all' dpkg-buildflags --get "$1" | tr ' ' '\n' | grep -e '^-[Dfm]' | xargs
}

# The commands are joined by &&, because `set -e` does not apply within a function whose result is tested. The prefix /usr is only written
# into the libraries, so that they contain no path of this machine; nothing is installed there.
build_openssl()
{
    # Without engines, loadable modules, and protocols that kube-apiserver does not use.
    ./config --prefix=/usr --openssldir=/etc/ssl --libdir=lib no-shared no-dso no-engine no-module no-legacy no-tests no-comp \
        no-afalgeng no-dtls no-ssl3 no-tls1 no-tls1_1 no-idea no-camellia no-seed no-bf no-cast no-rc2 no-rc4 no-md4 no-mdc2 \
        no-whirlpool no-srp no-gost no-sctp no-cmp no-quic ${cross:+"--cross-compile-prefix=$cross-" "linux-${cross%%-*}"} &&
        make -j "$(nproc)" build_generated &&
        make -j "$(nproc)" libcrypto.a libssl.a libcrypto.pc libssl.pc openssl.pc &&
        make install_dev DESTDIR="$work/out" &&
        rm -r "$work/out/usr/lib/pkgconfig"
}

build_curl()
{
    LIBS="-ldl -pthread" ./configure --prefix=/usr ${cross:+"--host=$cross"} \
        --disable-shared --enable-static --with-openssl="$work/out/usr" --with-ca-bundle=/etc/ssl/certs/ca-certificates.crt \
        --enable-http --enable-proxy --enable-threaded-resolver --enable-ipv6 \
        --disable-ftp --disable-file --disable-ldap --disable-ldaps --disable-rtsp --disable-dict --disable-telnet --disable-tftp \
        --disable-pop3 --disable-imap --disable-smb --disable-smtp --disable-gopher --disable-mqtt --disable-manual --disable-docs \
        --disable-ntlm --disable-websockets --disable-ipfs --disable-tls-srp --disable-alt-svc --disable-hsts --disable-netrc --disable-doh \
        --disable-dependency-tracking --without-zlib --without-brotli --without-zstd --without-libpsl --without-libidn2 \
        --without-nghttp2 --without-librtmp --without-libssh2 --without-gssapi &&
        make -j "$(nproc)" -C lib &&
        make -C lib install DESTDIR="$work/out" &&
        make -C include install DESTDIR="$work/out"
}

work=$(mktemp -d "$cache/work.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
while read -r word name version; do
    if [ "$word" = package ] && is_replaced "$name" "$version"; then
        [ $# = 0 ] || fail "Debian has no $name $version"
        echo "static: Debian has replaced $name $version; this build takes the newest versions. To pin them, run \`make update-sources\`" >&2
        "$here/sources.py" update "$work/sources.txt"
        "$0" "$work/sources.txt"
        exit
    fi
done <"$pins"
CFLAGS="${CFLAGS:--O2} $(hardening CFLAGS)" CPPFLAGS=$(hardening CPPFLAGS)
export CFLAGS CPPFLAGS
while read -r word name version; do
    [ "$word" = package ] || continue
    echo "static: building $name $version for $machine" >&2
    download "$name" "$version"
    (cd "$work" && dpkg-source --no-check -x "$cache/files/${name}_$version.dsc" "$name") >"$log" 2>&1 || { cat "$log" >&2; fail "cannot unpack $name $version"; }
    (cd "$work/$name" && "build_$name") >"$log" 2>&1 || { tail -n 30 "$log" >&2; fail "cannot build $name $version; $log has everything"; }
    install -D -m 644 "$work/$name/debian/copyright" "$work/out/usr/licences/$name"
done <"$pins"

# Move the finished folder to its place in one step, because another run may build the same libraries at the same time.
cp "$pins" "$work/out/usr/sources.txt"
echo "$(hardening CFLAGS) $CPPFLAGS" >"$work/out/usr/hardening"
mv -T "$work/out/usr" "$prefix" 2>/dev/null || [ -e "$prefix/lib/libcurl.a" ] || fail "cannot write $prefix"
echo "$prefix"
