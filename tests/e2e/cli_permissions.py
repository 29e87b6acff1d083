"""The table "Permissions for operators" in docs/reference/kubernetes.md: each command works with the verbs of its row, and needs each of them."""
import itertools
import pathlib
import re
import subprocess

import pytest
from e2e.cli_world import LEASEHOLD, LONG_FOR_RESIGN, PATIENCE, World
from support.process import wait_for

MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs" / "reference" / "kubernetes.md"
VERBS = ("get", "list", "watch", "create", "update", "patch", "delete", "deletecollection")
RESOURCES = ("leases", "pods", "configmaps", "events", "namespaces")
Right = tuple[str, str]


def read_table() -> dict[str, set[Right]]:
    """{command: its verbs with their resources}"""
    section = MANUAL.read_text().partition("### Permissions for operators\n")[2].partition("\n#")[0]
    table = {}
    for commands, text in re.findall(r"(?m)^\| (`.*) \| (.*) \|$", section):
        rights = {(verb, f"{kind.lower()}s") for verbs, kind in re.findall(r"([^;]*) on (?:the )?(Lease|Pod)", text)
                  for verb in re.findall(r"`(\w+)`", verbs)}
        table |= dict.fromkeys(re.findall(r"`(.*?)`", commands), rights)
    return table


class Permissions(World):
    def setUp(self) -> None:
        super().setUp()
        self.start_dev()
        self.numbers = itertools.count()
        self.request("POST", "/api/v1/namespaces/default/pods", {"metadata": {"name": "first-pod"}})

    def stand(self, group: str, identity: str, event: str) -> subprocess.Popen[bytes]:
        process: subprocess.Popen[bytes]
        process, events = self.candidate(group, identity)
        wait_for(lambda: self.saw(events, event), f"{event} of {identity}")
        return process

    def start(self, command: str, rights: set[Right], *, is_slow: bool = False) -> tuple[subprocess.Popen[bytes], str, pathlib.Path]:
        """Starts the command with only these permissions, for a new group that has a leader. Returns it, the group and its output."""
        group = f"g{next(self.numbers)}"
        name, *words = command.replace("GROUP", group).split()
        self.times = ["--lease-duration", "15s"] if name == "release" else LONG_FOR_RESIGN  # release waits for a part of the lease
        leader = self.stand(group, f"{group}-old", "started_leading")
        if name in ("resign", "transfer"):
            self.stand(group, f"{group}-new", "new_leader")
        else:
            leader.kill()
            leader.wait()
        words += {"wait": ["--for", "holder=thief", "--retry-period", "100ms", "-v"], "transfer": ["--to", f"{group}-new"],
                  "release": ["--holder-is-dead", f"{group}-old"]}.get(name, [])

        self.request("DELETE", "/leasehold/faults")
        for resource in RESOURCES:
            self.fault(action="refuse", code=403, token=group, resource=resource, verb=[verb for verb in VERBS if (verb, resource) not in rights])
        if is_slow:
            self.fault(action="delay", ms=120_000, token=group, resource="leases", verb=["get", "watch"])
        log = self.folder / group
        with log.open("w") as output:
            return self.spawn(LEASEHOLD, name, *words, "--token", group, stdout=output, stderr=subprocess.STDOUT), group, log

    def assert_works(self, command: str, rights: set[Right]) -> None:
        process, group, log = self.start(command, rights)
        if command == "watch --members":
            wait_for(lambda: "first-pod" in log.read_text(), log.read_text)
            self.request("POST", "/api/v1/namespaces/default/pods", {"metadata": {"name": "second-pod"}})
            wait_for(lambda: "second-pod" in log.read_text(), log.read_text)
        elif command.startswith("watch"):
            wait_for(lambda: f"{group}-old leads" in log.read_text(), log.read_text)
            self.take_over(group)
            wait_for(lambda: f"thief leads {group}" in log.read_text(), log.read_text)
        elif command.startswith("doctor"):
            process.wait(PATIENCE)
            self.assertIn(f"to update leases/{group} in namespace default is not allowed", log.read_text())
        else:
            if command.startswith("wait"):
                self.take_over(group)
            self.assertEqual(process.wait(PATIENCE), 0, log.read_text())
        self.end(process)
        if not command.startswith("wait"):  # with -v, it names the verb that the table only recommends
            self.assertNotIn("forbids", log.read_text())

    def assert_needs(self, command: str, rights: set[Right], missing: Right) -> None:
        # A command reads and watches the Lease at once, and acts on the first answer. So the refusal has to come first.
        process, _, log = self.start(command, rights - {missing}, is_slow=missing[0] in ("get", "watch"))
        wait_for(lambda: f"forbids to {missing[0]} {missing[1]}" in log.read_text(), log.read_text)
        self.end(process)

    def test_the_table_has_each_command_of_an_operator(self) -> None:
        self.assertEqual({command.split()[0] for command in read_table()},
                         {"status", "wait", "watch", "members", "resign", "transfer", "release", "doctor"})

    @pytest.mark.timed(long_lease=True)  # `transfer` waits only briefly for the candidate
    def test_the_verbs_of_a_row_are_enough(self) -> None:
        for command, rights in read_table().items():
            with self.subTest(command):
                self.assert_works(command, rights)

    def test_each_verb_is_needed(self) -> None:
        for command, rights in read_table().items():
            for missing in sorted(rights):
                with self.subTest(command, missing=missing):
                    self.assert_needs(command, rights, missing)
