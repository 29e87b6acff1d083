#!/bin/sh
# Collects released Camel with all it needs and compiles the control of camel-control/. Needs JDK 25 and Maven 3.10; the network
# only the first time for each version. Prints the class path on stdout, progress on stderr; the cache is the one of build-server.sh.
# What is there was made from the same source, byte for byte: in a fresh clone every file is newer than the cache.
set -eu

here=$(CDPATH= cd -- "$(dirname -- "$0")" && pwd)
cache=${LEASEHOLD_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/leasehold}
source=$here/camel-control

fail() { echo "build-camel: $*" >&2; exit 1; }

version=$(sed -nE 's|.*<camel\.version>([^<]+)<.*|\1|p' "$source/pom.xml")
[ -n "$version" ] || fail "no camel.version in $source/pom.xml"
out=$cache/camel-$version
mkdir -p "$out"
if command -v flock >/dev/null; then
    exec 9>"$out/.lock"
    flock 9
fi

"$here/check-java.sh"
if [ ! -d "$out/lib" ] || ! cmp -s "$source/pom.xml" "$out/pom.xml"; then
    echo "build-camel: collecting Camel $version ..." >&2
    rm -rf "$out/.lib"
    mvn -q -B -f "$source/pom.xml" dependency:copy-dependencies -DincludeScope=runtime "-DoutputDirectory=$out/.lib" >&2 ||
        fail "Maven could not collect Camel $version"
    rm -rf "$out/lib" "$out/classes"
    mv "$out/.lib" "$out/lib"
    cp "$source/pom.xml" "$out/pom.xml"
fi

unchanged() {
    for file in "$source"/*.java; do
        cmp -s "$file" "$out/classes/${file##*/}" || return 1
    done
}

if ! unchanged; then
    mkdir -p "$out/classes"
    javac -Xlint:all,-processing,-classfile,-path -Werror -proc:none -cp "$out/lib/*" -d "$out/classes" "$source"/*.java >&2 ||
        fail "$source did not compile"
    cp "$source"/*.java "$out/classes/"
    rm -f "$out/control.jar"
fi
class_path=$out/control.jar:$out/lib/*
if [ ! -f "$out/control.jar" ]; then
    # With classes as the JVM stores them at its end a start takes a third of the time. Most are loaded without a server too.
    jar --create --file "$out/control.jar" -C "$out/classes" .
    rm -f "$out/control.jsa"
    timeout -s TERM 20 java -XX:TieredStopAtLevel=1 -XX:ArchiveClassesAtExit="$out/control.jsa" -cp "$class_path" \
        CamelControl http://127.0.0.1:1 Lease default lock g pod >/dev/null 2>&1 || true
fi
echo "$class_path"
