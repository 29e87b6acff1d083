#!/bin/sh
# `leasehold` for a machine without Linux, see docs/reference/install.md. The container sees only stdin: no files, and no network.
case ${1:-help} in
inject | preflight | help | version | -*) ;;
*) echo "leasehold: this wrapper cannot run '$1': use kubectl exec (docs/reference/install.md)" >&2; exit 2 ;;
esac
for word; do
    case $word in
    --) break ;;
    --live | --live=*)
        echo "leasehold: this wrapper has no network for --live: check with kubectl (docs/reference/inject.md#check-with-kubectl)" >&2
        exit 2
        ;;
    esac
done
[ ! -t 0 ] || exec </dev/null # or inject would wait for the keyboard
exec docker run --rm --interactive --network=none REGISTRY/leasehold:0.1.6 "$@"
