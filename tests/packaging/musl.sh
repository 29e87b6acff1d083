#!/bin/sh
# In a minimal Debian root: installs musl with its compiler, and builds the libraries that Leasehold needs for it. They come from Debian's source
# packages and are installed in /musl. If /musl is complete, nothing is built. libcurl has mbedTLS, because it builds in seconds.
set -eu

apt-get -q update
apt-get -q install -y --no-install-recommends musl-tools clang-22 cmake dpkg-dev
DEPS=yes scripts/deps.sh build
DEPS=yes scripts/deps.sh python
# musl-gcc reads only musl's own headers, and those of the kernel are needed too.
cpu=$(dpkg-architecture -qDEB_HOST_GNU_CPU)
ln -s ../linux ../asm-generic "../$cpu-linux-gnu/asm" "/usr/include/$cpu-linux-musl/"
# musl-gcc calls Debian's gcc, which is too old for Leasehold.
musl=$cpu-linux-musl
printf '#!/bin/sh\nexec clang-22 -Qunused-arguments %s "$@"\n' \
    "--target=$musl -nostdlibinc -isystem /usr/include/$musl -B/usr/lib/$musl -L/usr/lib/$musl" >/usr/local/bin/musl-cc
chmod +x /usr/local/bin/musl-cc
[ ! -e /musl/complete ] || exit 0

for file in /etc/apt/sources.list /etc/apt/sources.list.d/*; do
    [ ! -s "$file" ] || sed -i 's/^Types: deb$/Types: deb deb-src/; s/^deb \(.*\)/&\ndeb-src \1/' "$file"
done
apt-get -q update
mkdir /tmp/sources
cd /tmp/sources

# build PACKAGE OPTIONS...    with Debian's CMake, since these sources are too old for version 4
build()
{
    package=$1
    shift
    apt-get -q source "$package"
    /usr/bin/cmake -S "$package"-*/ -B "build-$package" -G Ninja -DCMAKE_C_COMPILER=musl-gcc -DCMAKE_BUILD_TYPE=Release -DBUILD_SHARED_LIBS=OFF \
        -DCMAKE_POSITION_INDEPENDENT_CODE=ON -DCMAKE_PREFIX_PATH=/musl -DCMAKE_INSTALL_PREFIX=/musl -DCMAKE_INSTALL_LIBDIR=lib \
        -DBUILD_TESTING=OFF "$@"
    /usr/bin/cmake --build "build-$package" --target install
}
build jansson -DJANSSON_BUILD_DOCS=OFF -DJANSSON_WITHOUT_TESTS=ON -DJANSSON_EXAMPLES=OFF
build libyaml
build libevent -DEVENT__LIBRARY_TYPE=STATIC -DEVENT__DISABLE_OPENSSL=ON -DEVENT__DISABLE_TESTS=ON -DEVENT__DISABLE_SAMPLES=ON \
    -DEVENT__DISABLE_BENCHMARK=ON
build mbedtls -DENABLE_PROGRAMS=OFF -DENABLE_TESTING=OFF
build curl -DHTTP_ONLY=ON -DCURL_USE_OPENSSL=OFF -DCURL_USE_MBEDTLS=ON -DBUILD_CURL_EXE=OFF -DCURL_ZLIB=OFF -DUSE_LIBIDN2=OFF \
    -DCURL_USE_LIBSSH2=OFF -DCURL_USE_LIBPSL=OFF

# With CMake, libyaml installs no .pc file, and the one of libcurl has paths in place of names.
pc()
{
    printf 'Name: %s\nDescription: %s\nVersion: %s\nLibs: -L/musl/lib %s\nCflags: -I/musl/include\n' "$1" "$1" "$2" "$3" >"/musl/lib/pkgconfig/$1.pc"
}
pc yaml-0.1 "$(dpkg-parsechangelog -l libyaml-*/debian/changelog -S Version | sed 's/-.*//')" -lyaml
pc libcurl "$(sed -n 's/^Version: //p' /musl/lib/pkgconfig/libcurl.pc)" "-lcurl -lmbedtls -lmbedx509 -lmbedcrypto"
touch /musl/complete
