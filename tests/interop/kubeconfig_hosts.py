"""No kubeconfig that the tests leave on disk leads to another host.

An address of a test's network namespace belongs to a stranger outside of it. So servers and proxies have loopback addresses, or names that are
reserved and never resolve (RFC 6761). This test only reads the files. tests/node/life.py reads those of a running node.
"""
import ipaddress
import pathlib
import re
import tempfile
import unittest
import urllib.parse
from collections.abc import Iterable

from interop.realserver import REPOSITORY, RealServer
from support import LEASEHOLD

URL = re.compile(r"""\b(?:server|proxy-url)"?: *['"]?(\w+://[^\s'",}]+)""")


def is_harmless(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost" or host.endswith((".example", ".invalid"))


def other_hosts(files: Iterable[pathlib.Path]) -> list[str]:
    """The URLs in these kubeconfigs that may lead to another host."""
    urls = [(file, url) for file in files for url in URL.findall(file.read_text(errors="replace").replace("\\/", "/"))]
    assert urls, "none of the files names a server"
    return [f"{file}: {url}" for file, url in urls if not is_harmless(urllib.parse.urlsplit(url).hostname or "")]


class Hosts(unittest.TestCase):
    def test_fixtures(self) -> None:
        files = [file for top in ("tests", "bench", "packaging") for file in (REPOSITORY / top).rglob("*") if file.suffix in (".yaml", ".json")]
        self.assertEqual(other_hosts(files), [])

    def test_the_real_server_has_a_loopback_address(self) -> None:
        """It writes the kubeconfigs of the node, the benchmarks and the torture."""
        with self.assertRaisesRegex(ValueError, "loopback"):
            RealServer(address="10.0.0.1").close()

    def test_the_network_of_the_torture(self) -> None:
        import torture.net
        import torture.world
        net, why_not = torture.net.network(seed=0)
        if why_not:
            self.skipTest(f"this user may not make a network: {why_not}")
        with tempfile.TemporaryDirectory() as folder:
            server = torture.world.Dev(str(LEASEHOLD), pathlib.Path(folder), net)
            self.addCleanup(server.close)
            self.assertEqual(other_hosts([server.path]), [])
