#!/bin/sh
# Installs the real peers of the interop tests: kube-apiserver, kubectl (and its older versions 1.29 and 1.33), etcd, and client-go's
# elector (and that of client-go 0.29), many of it in one process, and typed clients. If micromamba is installed, kube-apiserver 1.34 and
# the older kubectl come from conda-forge. All other programs are built. $KUBERNETES chooses the version of kube-apiserver, see README.md.
# Usage: build-server.sh [PROGRAM...]   (default: all of them; what is there already is skipped)
# Prints the folder of the programs on stdout, progress on stderr. The folder is $LEASEHOLD_CACHE, else
# ${XDG_CACHE_HOME:-$HOME/.cache}/leasehold, then one folder for each version of the servers: nothing is built into the source tree.
set -eu

here=$(CDPATH= cd -- "$(dirname -- "$0")" && pwd)
cache=${LEASEHOLD_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/leasehold}

fail() { echo "build-server: $*" >&2; exit 1; }

version_of() { # MODULE MODULE-FILE
    sed -nE "s|^(require )?[[:space:]]*$1 v([^ ]+).*|\2|p" "$here/$2" | head -n 1
}

find_go() {
    for go in "$(command -v go || true)" /usr/local/go/bin/go; do
        [ -x "$go" ] || continue
        have=$("$go" env GOVERSION | sed -nE 's/^go([0-9]+)\.([0-9]+).*/\1 \2/p')
        set -- $have
        if [ "$#" -eq 2 ] && { [ "$1" -gt 1 ] || [ "$2" -ge 27 ]; }; then
            return 0
        fi
    done
    fail "Go 1.27 or newer is needed to build kube-apiserver, kubectl, etcd and the client-go elector;" \
        "found none on PATH or in /usr/local/go/bin"
}

# The programs are only ever seen whole: built under a name of their own, then moved. GOGC and -dwarf only make the compiler faster.
build() { # PROGRAM FOLDER PACKAGE [LDFLAGS [FLAG]]
    started=$(date +%s)
    echo "build-server: building $1 ..." >&2
    (cd "$here/$2" &&
        CGO_ENABLED=0 GOGC=400 "$go" build -mod=readonly ${5:-} -buildvcs=false -trimpath -gcflags="all=-dwarf=false ${CI:+-N -l}" -gcflags=std=-dwarf=false \
            -ldflags "-s -w ${4:-}" -o "$out/.$1.$$" "$3") >&2 ||
        { rm -f "$out/.$1.$$"; fail "$1 did not build"; }
    mv "$out/.$1.$$" "$out/$1"
    echo "build-server: $1 built in $(($(date +%s) - started)) s" >&2
}

# kube-apiserver takes longer to build than all others together, and each older kubectl has modules of its own.
install() { # PROGRAM
    case $1 in
    kube-apiserver) [ "$server" != "$from_source" ] && package=kubernetes-server=$server || return 1 ;;
    kubectl-1.29) package=kubernetes-client=1.29.4 ;;
    kubectl-1.33) package=kubernetes-client=1.33.4 ;;
    *) return 1 ;;
    esac
    command -v micromamba >/dev/null || return 1
    echo "build-server: installing $1 ($package) ..." >&2
    rm -rf "$out/.new"
    micromamba create -y -q --no-deps -p "$out/.new" -c conda-forge "$package" >&2 &&
        cp "$out/.new/bin/${1%%-1.*}" "$out/.$1.$$" && mv "$out/.$1.$$" "$out/$1" && rm -rf "$out/.new"
}

packaged=1.34.3
oldest=1.30.3 # the first with admission policies; it is packaged, too
from_source=$(version_of k8s.io/kubernetes kubernetes/go.mod) # of kubectl, too
etcd=$(version_of go.etcd.io/etcd/server/v3 etcd/go.mod)
[ -n "$from_source" ] && [ -n "$etcd" ] || fail "no version of kubernetes or etcd in $here/*/*.mod"

# In CI, optimizing the programs takes longer than it saves. They get another folder, so that no benchmark uses them.
folder_of() { # VERSION
    echo "$cache/kube-apiserver-$1-etcd-$etcd${CI:+-unoptimized}"
}

server=${KUBERNETES:-$packaged}
case $server in
"$oldest" | "$packaged" | "$from_source") ;;
*) fail "KUBERNETES is '$server': choose $oldest, $packaged or $from_source" ;;
esac
if [ -z "${KUBERNETES:-}" ] && [ ! -x "$(folder_of "$packaged")/kube-apiserver" ] && ! command -v micromamba >/dev/null; then
    echo "build-server: using kube-apiserver $from_source, since $packaged needs micromamba" >&2
    server=$from_source
fi
out=$(folder_of "$server")

# Without a version of its own `kubectl version` fails, and the server calls itself v0.0.0.
stamp() { # VERSION
    major=${1%%.*}
    minor=${1#*.}
    minor=${minor%%.*}
    package=k8s.io/component-base/version
    echo "-X $package.gitVersion=v$1 -X $package.gitMajor=$major -X $package.gitMinor=$minor"
}

# The module k8s.io/kubectl is numbered 0.29.6 for kubectl 1.29.6.
older_kubectl() { # MODULE-FILE
    echo "1.$(version_of k8s.io/kubectl "kubectl/$1" | cut -d . -f 2-)"
}

[ "$#" -gt 0 ] || set -- etcd kube-apiserver kubectl kubectl-1.29 kubectl-1.33 elector elector-0.29 groups typed
mkdir -p "$out"

# Two test runs may start at once: the second waits and finds the programs there.
if command -v flock >/dev/null; then
    exec 9>"$out/.lock"
    flock 9
fi

up_to_date() { # FOLDER
    [ -x "$out/$program" ] && [ -z "$(find "$here/$1" "$here/build-server.sh" -type f -newer "$out/$program")" ]
}

go=
for program in "$@"; do
    case $program in
    etcd | kube-apiserver)
        [ -x "$out/$program" ] && continue ;;
    kubectl) # the folder's name does not have its version
        "$out/kubectl" version --client 2>/dev/null | grep -q "v$from_source\$" && continue ;;
    kubectl-1.29 | kubectl-1.33) # these and the next have source here that changes
        up_to_date kubectl && continue ;;
    elector | elector-0.29 | groups | typed)
        up_to_date client-go && continue ;;
    *) fail "no such program: $program (etcd, kube-apiserver, kubectl, kubectl-1.29, kubectl-1.33, elector, elector-0.29, groups, typed)" ;;
    esac
    ! install "$program" || continue
    [ -n "$go" ] || find_go
    case $program in
    etcd) build etcd etcd go.etcd.io/etcd/server/v3 ;;
    kube-apiserver)
        [ "$server" = "$from_source" ] || fail "kube-apiserver $server was not installed: it needs micromamba and conda-forge; or set KUBERNETES=$from_source"
        build kube-apiserver kubernetes k8s.io/kubernetes/cmd/kube-apiserver "$(stamp "$server")" ;;
    kubectl) build kubectl kubernetes k8s.io/kubernetes/cmd/kubectl "$(stamp "$from_source")" ;;
    kubectl-1.29) build kubectl-1.29 kubectl . "$(stamp "$(older_kubectl v1.29.mod)")" -modfile=v1.29.mod ;;
    kubectl-1.33) build kubectl-1.33 kubectl . "$(stamp "$(older_kubectl go.mod)")" ;;
    elector) build elector client-go . ;;
    elector-0.29) build elector-0.29 client-go . "" -modfile=v0.29.mod ;;
    groups) build groups client-go ./groups ;;
    typed) build typed client-go ./typed ;;
    esac
done
echo "$out"
