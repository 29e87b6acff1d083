"""A command `docker` like that of a Mac, with Leasehold's image. Podman is its engine. It must run in the namespaces of a node."""
import pathlib
import tempfile

from images import PLACES, STATIC, binary_layer
from node import Node, command

SETTINGS = """[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
lock_type = "file"
tmp_dir = "{run}/tmp"
conmon_path = ["{tools}/podman/usr/bin/conmon"]
runtime = "runc"
[containers]
init_path = "{tools}/catatonit/usr/bin/catatonit"
[engine.runtimes]
runc = ["{tools}/bin/runc"]
[network]
network_backend = "cni"
network_config_dir = "{folder}/networks"
cni_plugin_dirs = ["{tools}/cni"]
"""
PODMAN = """#!/bin/sh
export CONTAINERS_CONF={folder}/containers.conf
exec {tools}/podman/usr/bin/podman --root={folder}/root --runroot={run} --storage-driver=vfs "$@"
"""
# On a Mac, host.docker.internal leads to the loopback address of the host.
DOCKER = """#!/bin/sh
[ "$1" = run ] || exec {folder}/podman "$@"
shift
echo "$*" >>{folder}/calls
network='--network=host --add-host=host.docker.internal:127.0.0.1'
case " $* " in *' --network=none '*) network= ;; esac
exec {folder}/podman run --pull=never --ulimit=host --cgroup-parent=/{cgroup}/podman $network "$@"
"""


def install_docker(node: Node, folder: pathlib.Path, docker: pathlib.Path) -> None:
    """The engine keeps its files in the folder. The file `calls` there has the arguments of each `docker run`."""
    folder.mkdir()
    run = tempfile.mkdtemp(dir="/run")  # the node has its own /run, and Podman needs a short path
    for file, text in (folder / "containers.conf", SETTINGS), (folder / "podman", PODMAN), (docker, DOCKER):
        file.write_text(text.format(folder=folder, run=run, tools=node.tools, cgroup=node.cgroup))
        file.chmod(0o755)
    (folder / "layer.tar").write_bytes(binary_layer(node.leasehold, PLACES[STATIC]))
    command(folder / "podman", "import", '--change=ENTRYPOINT ["/leasehold"]', "--change=USER 65532:65532", folder / "layer.tar",
            f"registry.example.com/{STATIC}")
