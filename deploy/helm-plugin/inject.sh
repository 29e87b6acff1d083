#!/bin/sh
# Helm discards the stderr of a post-renderer, even after an error. So notes and errors go to the stderr of Helm itself.
if (: >>"/proc/$PPID/fd/2") 2>/dev/null; then
    exec 2>>"/proc/$PPID/fd/2"
fi

# Helm 4 runs only plugins as post-renderers, so this one also runs a pipe: see "Two workloads" in docs/reference/inject.md.
case $#:${1:-} in
1:--script=?*) exec sh -- "${1#--script=}" ;;
esac
exec leasehold inject "$@"
