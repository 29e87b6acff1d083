#!/usr/bin/env python3
"""Runs a command in namespaces of its own, as a node needs them: run.py COMMAND...

All processes of the command end with it. Where this machine cannot do this, it says why, and succeeds, unless the environment has CI.
"""
import os
import signal
import subprocess
import sys
import tempfile

from node import BUILD_NODE, CGROUPS, KERNEL, cgroup_folders, kernel_setting, remove_cgroups
from support.process import die_with_parent
from support.skips import may_skip

NAMESPACES = ("unshare", "--net", "--mount", "--propagation=private", "--pid", "--fork", "--kill-child", "--mount-proc")


def hindrance() -> str:
    """Why no node can run here."""
    if os.geteuid():
        return "it needs root"
    if complaint := subprocess.run([*NAMESPACES, "true"], capture_output=True, text=True).stderr:
        return f"this machine allows no namespaces: {complaint.strip()}"
    if not cgroup_folders("") or not os.access(CGROUPS, os.W_OK):
        return f"{CGROUPS} has no cgroups that can be written"
    installed = subprocess.run([BUILD_NODE], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    return installed.stderr.strip() if installed.returncode else ""


def main(command: list[str]) -> int:
    if why := hindrance():
        return 0 if may_skip("node/run.py", f"no Kubernetes node can run here: {why}") else 1
    before = {name: kernel_setting(name) for name in KERNEL}
    signal.signal(signal.SIGTERM, lambda *unused: sys.exit(1))
    with tempfile.TemporaryDirectory(prefix="leasehold-node-") as folder:
        # The shell is the first process of the namespace, and reaps those whose parents have ended.
        process = subprocess.Popen([*NAMESPACES, "sh", "-c", '"$@"; exit $?', "sh", *command], env={**os.environ, "TMPDIR": folder},
                                   preexec_fn=die_with_parent)
        try:
            code = process.wait()
        finally:
            process.kill()
            process.wait()
            remove_cgroups(os.path.basename(folder))
    if changed := [name for name, value in before.items() if kernel_setting(name) != value]:
        print(f"the node has changed {', '.join(changed)} of this machine")
        return 1
    return code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
