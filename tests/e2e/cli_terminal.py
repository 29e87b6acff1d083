"""What a person sees at a terminal: colours and the short help. Programs that read a pipe get none of this."""
from __future__ import annotations

import contextlib
import os
import pty
import re
import select

from e2e.cli_world import LEASEHOLD, World, now_utc
from support.process import wait_for


class Terminal(World):
    def shown(self, *words: str, **environment: str) -> str:
        """What the command writes to a terminal."""
        pid, terminal = pty.fork()
        if pid == 0:
            os.execve(LEASEHOLD, [LEASEHOLD, *words], {"TERM": "xterm", **self.environment, **environment})
        text = b""
        for _ in range(2):  # Linux can report the end before the last bytes
            with contextlib.suppress(OSError):  # the command has ended
                while part := os.read(terminal, 65536):
                    text += part
        os.close(terminal)
        os.waitpid(pid, 0)
        return text.decode()

    def setUp(self) -> None:
        super().setUp()
        self.environment.pop("NO_COLOR", None)
        self.environment["TERM"] = "xterm"

    def test_colours(self) -> None:
        self.start_dev()
        self.put_lease("g", {"holderIdentity": "a", "leaseDurationSeconds": 3600, "renewTime": now_utc()})
        self.put_lease("h", {"holderIdentity": ""})
        text = self.shown("status")
        self.assertIn("\x1b[32ma\x1b[0m       ", text, "the colour does not count for the width")
        self.assertIn("\x1b[33m<none>\x1b[0m", text)
        self.assertIn("\x1b[32mok  \x1b[0m  settings: ", self.shown("doctor", "colors"))
        self.assertIn("\x1b[1;31mleasehold status:\x1b[0m there is no option --tmeout", self.shown("status", "--tmeout"))
        for environment in ({"NO_COLOR": "1"}, {"TERM": "dumb"}):
            for words in (("status",), ("status", "--tmeout")):
                self.assertNotIn("\x1b", self.shown(*words, **environment))
        self.assertNotIn("\x1b", self.leasehold("status").stdout + self.leasehold("status", "--tmeout").stderr)

    def test_a_standby_leads_after_stty_tostop(self) -> None:
        """The elector logs from a process group in the background."""
        self.start_dev()
        leader = self.spawn(LEASEHOLD, "run", "g", "--", "sh", "-c", "touch leads; exec sleep 600", cwd=self.folder)
        wait_for((self.folder / "leads").exists, "the leader")
        ours, theirs = pty.openpty()
        for end in (ours, theirs):
            self.addCleanup(os.close, end)
        self.spawn("setsid", "--ctty", "sh", "-c", 'stty tostop && exec "$@"', "sh", LEASEHOLD, "run", "g", "--", "touch", "works",
                   cwd=self.folder, stdin=theirs, stdout=theirs, stderr=theirs)
        shown = bytearray()

        def stands_by() -> bool:
            if select.select([ours], [], [], 0)[0]:
                shown.extend(os.read(ours, 4096))
            return b"standing by" in shown
        wait_for(stands_by, "a line of the standby")
        leader.terminate()
        wait_for((self.folder / "works").exists, "the worker of the standby")

    def test_the_help_begins_with_what_matters(self) -> None:
        for command, count in (("run", 11), ("status", 7)):
            short, whole = self.shown(command, "--help"), self.leasehold(command, "--help").stdout
            self.assertEqual(len(re.findall(r"^ +(?:-\w, )?--", short, re.M)), count, short)
            self.assertIn(f"`leasehold {command} --help=all` lists all ", short)
            self.assertIn("--retry-period", whole)
            self.assertEqual(self.shown(command, "--help=all").replace("\r\n", "\n"), whole)
            self.assertEqual(self.leasehold(command, "--help=all").stdout, whole)
