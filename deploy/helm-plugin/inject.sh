#!/bin/sh
# Helm discards the stderr of a post-renderer, even after an error. So notes and errors go to the stderr of Helm itself.
if (: >>"/proc/$PPID/fd/2") 2>/dev/null; then
    exec 2>>"/proc/$PPID/fd/2"
elif (: >/dev/tty) 2>/dev/null; then # a Mac has no /proc
    exec 2>/dev/tty
fi
exec leasehold inject "$@"
