#!/bin/sh
# Helm discards the stderr of a post-renderer, even after an error. So notes and errors go to the stderr of Helm itself.
if (: >>"/proc/$PPID/fd/2") 2>/dev/null; then
    exec 2>>"/proc/$PPID/fd/2"
fi
exec leasehold inject "$@"
