#!/bin/sh
# Installs Helm, Podman, kustomize, nginx, Redis, Celery, and what a Kubernetes node needs beside the programs of tests/interop/build-server.sh: by
# micromamba, by pip and, without installing a package, from Debian. Prints their folder, which is in the same cache. What is there already is skipped.
set -eu

version=1.34.3
out=${LEASEHOLD_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/leasehold}/node-$version

unpack() { # DEBIAN-PACKAGE...    into $new/debian
    (cd "$new" && { apt-get -q download "$@" || { apt-get -q update && apt-get -q download "$@"; }; }) >&2
    for package in "$new"/*.deb; do
        dpkg -x "$package" "$new/debian"
    done
}

add_program() { # CONDA-PACKAGE PROGRAM NAME
    [ ! -e "$out/bin/$3" ] || return 0
    new=$(mktemp -d "$out.XXXXXX")
    trap 'rm -rf "$new"' EXIT
    micromamba create -y -q --no-deps -p "$new/conda" -c conda-forge "$1" >&2
    mv "$new/conda/bin/$2" "$out/bin/$3"
    rm -r "$new"
}

if [ ! -d "$out" ]; then
    for tool in micromamba apt-get dpkg; do
        command -v $tool >/dev/null || { echo "build-node: $tool is missing" >&2; exit 1; }
    done
    echo "build-node: installing a Kubernetes node ..." >&2
    mkdir -p "$(dirname "$out")"
    new=$(mktemp -d "$out.XXXXXX")
    trap 'rm -rf "$new"' EXIT
    micromamba create -y -q --no-deps -p "$new/conda" -c conda-forge kubernetes-server=$version kubernetes-node=$version >&2
    mkdir "$new/bin"
    for program in kube-controller-manager kube-scheduler kubelet; do
        mv "$new/conda/bin/$program" "$new/bin"
    done
    unpack containerd runc containernetworking-plugins busybox-static
    mv "$new/debian/usr/sbin/runc" "$new/debian/usr/bin/runc" # was a link
    mv "$new"/debian/usr/bin/* "$new/debian/bin/busybox" "$new/bin"
    mv "$new/debian/usr/lib/cni" "$new"
    rm -r "$new/conda" "$new/debian" "$new"/*.deb
    chmod 755 "$new"
    mv -T "$new" "$out"
fi
if [ ! -d "$out/nginx" ]; then
    new=$(mktemp -d "$out.XXXXXX")
    trap 'rm -rf "$new"' EXIT
    unpack nginx nginx-common
    mv -T "$new/debian" "$out/nginx"
    rm -r "$new"
fi
if [ ! -d "$out/redis" ]; then
    new=$(mktemp -d "$out.XXXXXX")
    trap 'rm -rf "$new"' EXIT
    micromamba create -y -q -p "$new/conda" -c conda-forge redis-server=8.8 >&2
    mv -T "$new/conda" "$out/redis"
    rm -r "$new"
fi
# A virtual environment cannot be moved, so its copy of the requirements shows that it is complete. Pods mount the Python of /usr/bin.
requirements=$(dirname "$0")/../../examples/celery/requirements.txt
if ! cmp -s "$requirements" "$out/celery/requirements.txt"; then
    /usr/bin/python3 -m venv --clear "$out/celery" >&2
    "$out/celery/bin/pip" install --quiet --disable-pip-version-check -r "$requirements" >&2
    cp "$requirements" "$out/celery"
fi
if [ ! -d "$out/podman" ]; then # scripts/deps.sh installs its libraries
    new=$(mktemp -d "$out.XXXXXX")
    trap 'rm -rf "$new"' EXIT
    unpack podman conmon
    mv -T "$new/debian" "$out/podman"
    rm -r "$new"
fi
if [ ! -d "$out/catatonit" ]; then # for Podman's --init
    new=$(mktemp -d "$out.XXXXXX")
    trap 'rm -rf "$new"' EXIT
    unpack catatonit
    mv -T "$new/debian" "$out/catatonit"
    rm -r "$new"
fi
add_program kubernetes-node=$version kube-proxy kube-proxy
add_program kustomize=5.8.1 kustomize kustomize
for helm in 3.19.0 4.2.0; do
    add_program kubernetes-helm=$helm helm helm-$helm
    ln -sf helm-$helm "$out/bin/helm${helm%%.*}"
done
echo "$out"
