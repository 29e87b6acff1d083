"""A Kubernetes node: the API server of realserver.py, controller manager, scheduler, containerd, kubelet, kube-proxy, and a network for Pods.

It must run in namespaces of its own, see run.py. Nothing outside reaches it, and it reaches nothing outside.
"""
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import time
from collections.abc import Iterator
from typing import Any

import images
from interop.realserver import ADMIN, RealServer
from support.process import die_with_parent, name_of, tree_of, wait_for

API, NODE = "10.0.0.1", "172.30.0.10"  # the first address of the server's services, and the kubelet's
SERVICES = "10.0.0.0/24"
# The API server in kubeconfigs. Outside of the namespaces, any other than a loopback address would be another host.
LOOPBACK_API = "127.88.0.1"
CLIENTS = "kube-controller-manager", "kube-scheduler", "kubelet"  # of the API server
AUDITED = "audited"  # the audit log has the requests of this group of users
SECOND = "node-2"
# The first process of the second node. All others end with it. Its kubeconfig names API, so it exists only in its own /run.
SECOND_NODE = """set -e
mount --make-rshared /
mount -t tmpfs tmpfs /run
for file in {kernel}; do mount --bind {folder}/$file /proc/sys/$(echo $file | tr . /); done
echo 1 >/proc/sys/net/ipv4/ip_forward
sed s/{loopback_api}/{api}/ {kubeconfig} >/run/kubeconfig
{containerd} &
until {ctr} -n k8s.io images import {folder}/images.tar; do sleep 0.5; done
{kubelet} --kubeconfig=/run/kubeconfig &
wait
"""
BUILD_NODE = pathlib.Path(__file__).with_name("build-node.sh")
CGROUPS = pathlib.Path("/sys/fs/cgroup")
# What the kubelet would change for the whole machine. It finds files with the values that it wants.
KERNEL = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1, "kernel/keys/root_maxkeys": 1000000,
          "kernel/keys/root_maxbytes": 25000000}
# Without these, kube-proxy would change settings of the kernel, some of them for the whole machine.
MODEST_PROXY = ("--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0", "--oom-score-adj=0",
                "--iptables-localhost-nodeports=false")
CONTAINERD = """version = 2
root = "{folder}/containerd"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "pause:1"
  restrict_oom_score_adj = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "{programs}/cni"
    conf_dir = "{folder}/cni"
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
    runtime_type = "io.containerd.runc.v2"
"""
KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "cgroupDriver": "cgroupfs",
    "failCgroupV1": False, "failSwapOn": False, "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock", "enforceNodeAllocatable": [],
    "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}}, "authorization": {"mode": "AlwaysAllow"}, "resolvConf": "",
    "evictionHard": {"memory.available": "50Mi", "nodefs.available": "1%", "imagefs.available": "1%", "nodefs.inodesFree": "1%"},
    "imageGCHighThresholdPercent": 100, "registryPullQPS": 0, "kubeAPIQPS": 200, "kubeAPIBurst": 400,
}


def cgroup_folders(name: str) -> list[pathlib.Path]:
    """Those of a cgroup: one for each hierarchy of version 1, or that of version 2."""
    if (CGROUPS / "cgroup.controllers").exists():
        return [CGROUPS / name]
    return [folder / name for folder in CGROUPS.iterdir() if folder.is_dir() and not folder.is_symlink()]


def remove_cgroups(name: str) -> None:
    for top in cgroup_folders(name):
        for folder, _, _ in os.walk(top, topdown=False):
            for _ in range(50):  # the processes may just be ending
                try:
                    os.rmdir(folder)
                    break
                except OSError:
                    time.sleep(0.1)


def kernel_setting(name: str) -> str:
    return pathlib.Path("/proc/sys", name).read_text()


def command(*words: object) -> str:
    done = subprocess.run([str(word) for word in words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode:
        raise RuntimeError(f"{' '.join(map(str, words))}: {done.stdout.strip()}")
    return done.stdout


class Node(RealServer):
    port = 443
    names = f"IP:{API}"
    plugins = ("--kubelet-preferred-address-types=InternalIP", "--bind-address=0.0.0.0", f"--advertise-address={API}")
    audit_rules = ({"level": "RequestResponse", "userGroups": [AUDITED], "verbs": ["create", "delete"]}, {"level": "Metadata", "userGroups": [AUDITED]})

    def __init__(self, build: pathlib.Path, leasehold: pathlib.Path) -> None:
        super().__init__(audit=True, address=LOOPBACK_API)
        self.build, self.leasehold = build, leasehold
        self.tools = pathlib.Path(command(BUILD_NODE).strip())
        self.cgroup = self.folder.parent.name  # run.py removes both
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.second_network = self.folder / f"{SECOND}.net"

    # ---- life ----

    def start_etcd(self) -> None:
        if not self.processes:
            self.prepare()
        super().start_etcd()

    def grant(self) -> None:
        """Called when the API server runs. The manifests grant all rights."""
        self.start_containers()
        for name in CLIENTS:
            self.launch_component(name)
        wait_for(lambda: self.ask("node/node-1", "{.status.conditions[?(@.type=='Ready')].status}") == "True", "the node to be ready", 120, 0.2)
        wait_for(lambda: self.ask("serviceaccount/default", "{.metadata.name}"), "the service account", 60, 0.2)

    def prepare(self) -> None:
        busybox = self.tools / "bin" / "busybox"
        command("mount", "--make-rshared", "/")
        command("mount", "-t", "tmpfs", "tmpfs", "/run")
        for name, value in KERNEL.items():
            file = self.folder / name.replace("/", ".")
            file.write_text(f"{value}\n")
            command("mount", "--bind", file, f"/proc/sys/{name}")
        for words in ("link set lo up", f"addr add {API}/32 dev lo", f"addr add {NODE}/32 dev lo"):
            command(busybox, "ip", *words.split())
        pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        self.make_cgroup(self.cgroup)

    @staticmethod
    def make_cgroup(path: str) -> None:
        for folder in cgroup_folders(path):
            folder.mkdir(exist_ok=True)
            for name in ("cpuset.cpus", "cpuset.mems"):
                if (folder / name).exists():
                    (folder / name).write_text((folder.parent / name).read_text())

    @staticmethod
    def network(folder: pathlib.Path, subnet: str) -> dict[str, Any]:
        return {"type": "bridge", "bridge": "cni0", "isGateway": True, "hairpinMode": True,
                "ipam": {"type": "host-local", "dataDir": f"{folder}/ipam", "ranges": [[{"subnet": subnet}]], "routes": [{"dst": "0.0.0.0/0"}]}}

    def configure(self, folder: pathlib.Path, subnet: str, cgroup: str) -> None:
        """A node whose files are in this folder."""
        (folder / "cni").mkdir(parents=True)
        (folder / "cni" / "pods.conflist").write_text(json.dumps({"cniVersion": "0.4.0", "name": "pods", "plugins": [self.network(folder, subnet)]}))
        (folder / "containerd.toml").write_text(CONTAINERD.format(folder=folder, programs=self.tools))
        (folder / "kubelet.yaml").write_text(json.dumps({**KUBELET, "cgroupRoot": f"/{cgroup}", "podLogsDir": f"{folder}/logs"}))

    def start_containers(self) -> None:
        self.configure(self.folder, "10.88.0.0/16", self.cgroup)
        (self.folder / "data").mkdir()
        self.launch_component("containerd")
        archive = self.folder / "images.tar"
        self.common_layer = images.layer(self.build, self.tools, self.folder)
        images.archive_of(self.common_layer, self.leasehold, archive)
        wait_for(pathlib.Path("/run/containerd/containerd.sock").exists, "containerd", 30)
        self.import_images(archive)

    def import_images(self, archive: pathlib.Path) -> None:
        """On the first node."""
        command(self.tools / "bin" / "ctr", "-n", "k8s.io", "images", "import", archive)

    def start_proxy(self) -> None:
        """From now on, this process reaches the Services at their addresses."""
        # This Service has no endpoints, so kube-proxy would reject all connections to the API server.
        self.kubectl("label", "service/kubernetes", "service.kubernetes.io/service-proxy-name=none")
        command(self.tools / "bin/busybox", "ip", "route", "add", SERVICES, "dev", "lo")
        self.launch_process("kube-proxy", self.tools / "bin/kube-proxy", f"--kubeconfig={self.kubeconfig(ADMIN)}", "--hostname-override=node-1",
                            "--proxy-mode=iptables", *MODEST_PROXY)
        wait_for(lambda: "KUBE-SERVICES" in command("iptables-save"), lambda: f"kube-proxy:\n{self._tail('kube-proxy.log')}", 60, 0.2)

    def launch_component(self, name: str) -> None:
        """Starts it (again)."""
        kubeconfig = f"--kubeconfig={self.kubeconfig(ADMIN)}"
        words = {
            "containerd": (f"--config={self.folder}/containerd.toml",),
            "kube-controller-manager": (kubeconfig, f"--service-account-private-key-file={self.folder}/accounts.key", f"--root-ca-file={self.folder}/ca.crt",
                                        "--leader-elect=false", "--bind-address=127.0.0.1", "--kube-api-qps=200", "--kube-api-burst=400"),
            "kube-scheduler": (kubeconfig, "--leader-elect=false", "--bind-address=127.0.0.1"),
            "kubelet": (*self.kubelet_options(self.folder, "node-1", NODE), "--node-labels=topology.kubernetes.io/zone=eu-west-1a"),
        }[name]
        self.launch_process(name, self.tools / "bin" / name, *words)

    def kubelet_options(self, folder: pathlib.Path, name: str, address: str) -> tuple[str, ...]:
        return (f"--kubeconfig={self.kubeconfig(ADMIN)}", f"--config={folder}/kubelet.yaml", f"--root-dir={folder}/kubelet", f"--node-ip={address}",
                f"--hostname-override={name}")

    def launch_process(self, name: str, *words: object) -> None:
        with open(self.folder / f"{name}.log", "a") as log:
            self.processes[name] = subprocess.Popen([str(word) for word in words], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                    env={**os.environ, "PATH": f"{self.tools}/bin:{os.environ['PATH']}"}, preexec_fn=die_with_parent)

    def kill_component(self, name: str) -> None:
        self.processes[name].send_signal(signal.SIGKILL)
        self.processes[name].wait()

    @contextlib.contextmanager
    def without_controllers(self) -> Iterator[None]:
        """For an outage that is longer than a node's grace period. A real controller manager then exits, since it loses its own Lease.

        This one has no Lease. If it reached the server before the kubelet, it would take all Pods out of their Services.
        """
        self.kill_component("kube-controller-manager")
        yield
        self.launch_component("kube-controller-manager")

    def hang(self, seconds: float) -> None:
        """The API server keeps its connections, and answers nothing."""
        with self.without_controllers():
            self.freeze()
            time.sleep(seconds)
            self.thaw()

    def restart_clients(self) -> None:
        """After an outage they would back off for a minute or two. The Pods go on."""
        for name in CLIENTS:
            self.kill_component(name)
            self.launch_component(name)

    # ---- the second node ----

    def start_second(self) -> None:
        """Starts it (again). The first node is its router."""
        folder = self.folder / SECOND
        # A boot leaves no cgroups. Each one of a dead container would delay the kubelet by 6 s, and after about 25 s it would exit.
        remove_cgroups(f"{self.cgroup}/{SECOND}")
        self.make_cgroup(f"{self.cgroup}/{SECOND}")
        if not folder.exists():
            self.configure(folder, "10.89.0.0/16", f"{self.cgroup}/{SECOND}")
            self.second_network.touch()
            command("unshare", f"--net={self.second_network}", self.tools / "bin/busybox", "ip", "link", "set", "lo", "up")
            settings = {"cniVersion": "0.4.0", "name": "pods", **self.network(self.folder, "10.88.0.0/16")}
            card = subprocess.run([self.tools / "cni/bridge"], input=json.dumps(settings),
                                  env={"CNI_COMMAND": "ADD", "CNI_CONTAINERID": SECOND, "CNI_NETNS": str(self.second_network), "CNI_IFNAME": "eth0",
                                       "CNI_PATH": f"{self.tools}/cni"}, check=True, stdout=subprocess.PIPE, text=True).stdout
            self.second_address = json.loads(card)["ips"][0]["address"].split("/")[0]
            command(self.tools / "bin/busybox", "ip", "route", "add", "10.89.0.0/16", "via", self.second_address)
        programs = self.tools / "bin"
        kubelet = " ".join([f"{programs}/kubelet", *self.kubelet_options(folder, SECOND, self.second_address)])
        script = SECOND_NODE.format(folder=self.folder, kernel=" ".join(name.replace("/", ".") for name in KERNEL), ctr=f"{programs}/ctr",
                                    containerd=f"{programs}/containerd --config={folder}/containerd.toml", kubelet=kubelet,
                                    kubeconfig=self.kubeconfig(ADMIN), loopback_api=LOOPBACK_API, api=API)
        self.launch_process(SECOND, "nsenter", f"--net={self.second_network}", "unshare", "--mount", "--propagation=private", "--pid", "--fork", "--kill-child",
                            "--mount-proc", "sh", "-c", script)

    def await_second(self) -> None:
        wait_for(lambda: self.ask(f"node/{SECOND}", "{.status.conditions[?(@.type=='Ready')].status}") == "True",
                 lambda: f"the second node to be ready:\n{self._tail(f'{SECOND}.log')}", 120, 0.2)

    def signal_second_kubelet(self, number: signal.Signals) -> None:
        """Its containers and their runtime keep running."""
        [kubelet] = [pid for pid in tree_of(self.processes[SECOND].pid) if name_of(pid) == "kubelet"]
        os.kill(kubelet, number)

    def cut_second_kubelet(self, change: str) -> None:
        """`-A` drops the kubelet's packets to the API server, `-D` ends this. The node only forwards those of its Pods, so they pass."""
        command("nsenter", f"--net={self.second_network}", "iptables", "-t", "mangle", change, "OUTPUT", "-d", API, "-j", "DROP")

    def second_route(self, change: str) -> None:
        """`add` cuts it off from the API server, `del` ends this."""
        command("nsenter", f"--net={self.second_network}", self.tools / "bin/busybox", "ip", "route", change, "blackhole", f"{API}/32")

    def second_cable(self, change: str) -> None:
        """`-A` drops all packets from and to it, `-D` ends this."""
        for chain, direction in ("PREROUTING", "-i"), ("POSTROUTING", "-o"):
            command("nsenter", f"--net={self.second_network}", "iptables", "-t", "mangle", change, chain, direction, "eth0", "-j", "DROP")

    # ---- use ----

    def ask(self, what: str, path: str, namespace: str = "default") -> str:
        """A field, empty if there is none."""
        try:
            return str(self.kubectl("get", what, f"--namespace={namespace}", "-o", f"jsonpath={path}"))
        except RuntimeError:
            return ""
