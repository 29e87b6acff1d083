"""A ConfigMap that is full: whoever leads in it goes on, and new groups wait for room."""
import json
import pathlib
import re
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request

import pytest
from support import BUILD
from support.process import end, wait_for
from support.server import DevServer

pytestmark = pytest.mark.timed

MANY_GROUPS = BUILD / "many_groups"
OBJECT_MAX = 1024 * 1024  # bytes of an object that `leasehold dev` stores
PATIENCE_S = 30.0
# Longer than the renew deadline, after which a leader stops that cannot renew.
LOOK_S = 25


class Result:
    """The line that many_groups prints."""

    def __init__(self, text: str) -> None:
        found = re.search(r"(\d+) groups, (\d+) lead, (\d+) terms, (\d+) losses, (\d+) warnings", text)
        if not found:
            raise AssertionError(f"many_groups printed {text!r}")
        self.groups, self.leading, self.terms, self.losses, self.warnings = map(int, found.groups())


def compact(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


class FullConfigMap(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory(prefix="leasehold-full-")
        self.addCleanup(scratch.cleanup)
        self.kubeconfig = pathlib.Path(scratch.name) / "kubeconfig"
        server = DevServer(BUILD / "leasehold", kubeconfig=self.kubeconfig)
        self.addCleanup(server.close)
        self.collection = f"{server.url}/api/v1/namespaces/default/configmaps"

    def ask(self, method: str, url: str, body: object = None) -> dict[str, object]:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method)
        with urllib.request.urlopen(request, timeout=PATIENCE_S) as answer:
            result: dict[str, object] = json.load(answer)
        return result

    def campaign(self, *arguments: int) -> subprocess.Popen[str]:
        process = subprocess.Popen([MANY_GROUPS, self.kubeconfig, "leaders", *map(str, arguments)], stdout=subprocess.PIPE, text=True)
        self.addCleanup(end, process)
        return process

    @staticmethod
    def result(process: subprocess.Popen[str]) -> Result:
        assert process.stdout is not None
        return Result(process.stdout.readline())

    def fill(self, but: int) -> None:
        """Leaves room in the object for so many bytes of compact JSON."""
        while True:
            leaders = self.ask("GET", f"{self.collection}/leaders")
            metadata, data = leaders["metadata"], leaders["data"]
            assert isinstance(metadata, dict) and isinstance(data, dict)
            metadata.pop("managedFields", None)
            data["filling"] = ""
            data["filling"] = "x" * (OBJECT_MAX - but - len(compact(leaders)))
            try:
                self.ask("PUT", f"{self.collection}/leaders", leaders)
                return
            except urllib.error.HTTPError as error:
                self.assertEqual(error.code, 409)  # a renewal came between

    def tokens(self) -> int:
        items = self.ask("GET", self.collection)["items"]
        assert isinstance(items, list)
        return sum('"token"' in value for item in items for value in item["data"].values())

    def size_of_a_new_group(self) -> int:
        """As it is acquired, without the token."""
        data = self.ask("GET", f"{self.collection}/leaders")["data"]
        assert isinstance(data, dict)
        group = {key: value for key, value in data.items() if key.endswith(".group-0000")}
        mark = json.loads(group["leasehold.term.group-0000"])
        self.assertTrue(mark.pop("token"))
        group["leasehold.term.group-0000"] = compact(mark)
        return len(compact(group)) - len("{}") + len(",")

    def test_as_many_lead_as_there_is_room_for_and_none_stops(self) -> None:
        """3,700 groups fit before their tokens are written, and not after."""
        seen = self.result(self.campaign(3700, LOOK_S))
        self.assertEqual(seen.losses, 0)
        self.assertEqual(seen.leading, seen.terms)
        self.assertGreater(seen.leading, 3000)
        self.assertLess(seen.leading, 3700)
        self.assertLess(seen.warnings, 10)

    def test_newcomers_stop_nobody(self) -> None:
        """Five more groups have room without their tokens, and not with them."""
        process = self.campaign(20, 8, 5, LOOK_S + 10)
        wait_for(lambda: self.tokens() == 20, "the tokens, which are written with the first renewal", every_s=0.2)
        self.fill(5 * self.size_of_a_new_group() + 20)
        self.assertEqual(self.result(process).leading, 20)
        seen = self.result(process)
        self.assertEqual(seen.losses, 0)
        self.assertGreaterEqual(seen.leading, 20)
        self.assertLess(seen.leading, 25)
