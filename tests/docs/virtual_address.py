"""The recipe for a virtual address, with real `ip` and `arping`, as a client sees it: `tests/pytest tests/docs/virtual_address.py`, as root.

Two machines, the client and the API server each have a network namespace. A bridge in that of the server connects them.
"""
import os
import pathlib
import shlex
import shutil
import socket
import subprocess
import sys

import pytest
from e2e.cli_world import LEASEHOLD, LONG_FOR_RESIGN, World
from support import BUILD
from support.candidate import Candidate
from support.manual import ROOT, blocks_of
from support.process import PATIENCE_S, wait_for
from support.server import DevServer
from torture.net import new_namespace, within

pytestmark = pytest.mark.timed(long_lease=True)  # each check has a time limit

PAGE = "docs/recipes.md"
BLOCKS = {block.mark: block.text for block in blocks_of(PAGE, (ROOT / PAGE).read_text())}
VIRTUAL_ADDRESS, PORT = "192.0.2.10", 8080
# The machines' own addresses begin like the virtual one, and the check must not take them for it.
ADDRESSES = {"api": "192.0.2.1", "client": "192.0.2.2", "a": "192.0.2.100", "b": "192.0.2.101"}
SERVER = f"""#!{sys.executable}
import os, socket
listener = socket.create_server(("{VIRTUAL_ADDRESS}", {PORT}))
while True:
    with listener.accept()[0] as connection:
        connection.sendall(os.environb[b"LEASEHOLD_IDENTITY"])
"""


class VirtualAddress(World):
    def setUp(self):
        super().setUp()
        self.create_namespaces()
        self.find_tools()
        self.connect_namespaces()

        kubeconfig = self.folder / "kubeconfig"
        api = DevServer(LEASEHOLD, "--listen", f"{ADDRESSES['api']}:0", kubeconfig=kubeconfig, before=self.enter("api"), env=self.environment)
        self.addCleanup(api.close)
        self.times = LONG_FOR_RESIGN
        self.environment.update(self.times_as_variables(), KUBECONFIG=str(kubeconfig), LEASEHOLD_CHECK_INTERVAL="3s", no_proxy="*", NO_PROXY="*")

        (self.folder / "vip.sh").write_text(BLOCKS["vip-script"])
        (self.folder / "server").write_text(SERVER)
        (self.folder / "server").chmod(0o755)
        self.start_recipe("a")
        self.client_reaches("a")
        self.start_recipe("b").says("standing by")

    def create_namespaces(self):
        self.namespaces = {}
        for name in ADDRESSES:
            try:
                self.namespaces[name] = new_namespace()
            except PermissionError:
                self.skipTest("this user may not create a network namespace")
            self.addCleanup(os.close, self.namespaces[name])

    def find_tools(self):
        self.environment["PATH"] = f"{BUILD}:{ROOT}/build/tools:{self.environment['PATH']}"
        for tool in ("ip", "arping"):
            if not shutil.which(tool, path=self.environment["PATH"]):
                self.skipTest(f"{tool} is missing; run scripts/deps.sh ci")

    def connect_namespaces(self):
        # Without a MAC address of its own, a bridge changes it as it gets ports.
        self.shell("api", "ip link add eth0 address 02:00:00:00:00:01 type bridge")
        for name, address in ADDRESSES.items():
            if name != "api":
                self.shell("api", f"ip link add to-{name} up master eth0 type veth peer name eth0 netns {self.path_of(name)}")
            self.shell(name, f"ip link set lo up; ip link set eth0 up; ip address add {address}/24 dev eth0")
            self.set_ipv4(name, "ip_forward", 0)  # or the old leader could pass the client's packets on

        # The client's ARP cache outlasts the test. So the client follows a handover only if arping works, and no test has to measure time.
        self.set_ipv4("client", "neigh/eth0/base_reachable_time_ms", 3_600_000)
        self.set_ipv4("client", "neigh/eth0/delay_first_probe_time", 3_600)

    def path_of(self, name):
        return f"/proc/{os.getpid()}/fd/{self.namespaces[name]}"

    def enter(self, name):
        return "nsenter", f"--net={self.path_of(name)}"

    def set_ipv4(self, name, setting, value):
        within(self.namespaces[name], lambda: pathlib.Path("/proc/sys/net/ipv4", setting).write_text(str(value)))

    def shell(self, name, commands, **variables):
        """Returns their output. They must succeed."""
        return subprocess.check_output([*self.enter(name), "sh", "-ec", commands], env=self.environment | variables, text=True, timeout=PATIENCE_S)

    def start_recipe(self, name):
        candidate = Candidate(name, self.folder, [*self.enter(name), "sh", "-c", f"exec {BLOCKS['cleanup']}"], cwd=self.folder,
                              env=self.environment | {"LEASEHOLD_IDENTITY": name})
        self.addCleanup(candidate.close)
        self.addCleanup(lambda: print(candidate.tell()))
        return candidate

    def client_reaches(self, name):
        def ask():
            try:
                with socket.create_connection((VIRTUAL_ADDRESS, PORT), timeout=1) as connection:
                    return connection.recv(1).decode()
            except OSError:
                return None

        wait_for(lambda: within(self.namespaces["client"], ask) == name, f"the client to reach {name}", every_s=0.1)

    def machines_with_address(self):
        return [name for name in "ab" if self.shell(name, f"ip address show to {VIRTUAL_ADDRESS}")]

    def test_client_follows_a_handover(self):
        self.shell("api", "leasehold resign vip")
        self.client_reaches("b")
        self.assertEqual(self.machines_with_address(), ["b"])

    def test_leader_hands_over_if_its_address_is_removed(self):
        self.shell("a", f"ip address del {VIRTUAL_ADDRESS}/32 dev eth0")
        self.client_reaches("b")
        self.assertEqual(self.machines_with_address(), ["b"])

        # A check that always fails would hand over, too. It must let the new leader stay, and the old one campaign again.
        words = shlex.split(BLOCKS["cleanup"])
        check = words[words.index("--check") + 1]
        self.shell("b", check, LEASEHOLD_WORKER="running")
        self.shell("a", check, LEASEHOLD_WORKER="stopped")
