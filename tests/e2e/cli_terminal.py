"""A person at a terminal: colours, the short help, and what is typed into `run`. Programs that use a pipe get none of this."""
import contextlib
import os
import pty
import re
import select
import subprocess

from e2e.cli_world import LEASEHOLD, Workers, World, now_utc
from support.process import PATIENCE_S, wait_for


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


class Typing(Workers):
    READS = 'touch reads; read -r line; echo "$line" >line'

    def on_terminal(self, *words: str, **environment: str) -> subprocess.Popen[bytes]:
        self.keyboard, theirs = pty.openpty()
        for end in (self.keyboard, theirs):
            self.addCleanup(os.close, end)
        return self.candidate("setsid", "--ctty", LEASEHOLD, "run", "g", *words, stdin=theirs, **environment)

    def candidate(self, *command: object, stdin: int, **environment: str) -> subprocess.Popen[bytes]:
        with open(self.folder / "log", "w") as log:
            process: subprocess.Popen[bytes] = self.spawn(*command, cwd=self.folder, stdin=stdin, stderr=log,
                                                          env={**self.environment, **environment})
        return process

    def await_log(self, text: str) -> None:
        wait_for(lambda: text in (self.folder / "log").read_text(), text)

    def leader(self) -> subprocess.Popen[bytes]:
        process: subprocess.Popen[bytes] = self.run_worker("a")
        wait_for(lambda: self.stamps("a"), "the leader")
        return process

    def line_after_takeover(self, *flags: str, script: str = READS, **environment: str) -> str:
        """Returns the first line that the worker reads, if a line and a half were typed into its standby."""
        leader = self.leader()
        standby = self.on_terminal(*flags, "--", "sh", "-c", script, **environment)
        self.await_log("standing by")
        os.write(self.keyboard, b"old\nunfinished")
        echo = bytearray()
        wait_for(lambda: echo.extend(os.read(self.keyboard, 100)) or b"unfinished" in echo, "the echo")
        leader.terminate()
        wait_for((self.folder / "reads").exists, "the worker of the standby")
        os.write(self.keyboard, b"new\n")
        standby.wait(PATIENCE_S)
        return (self.folder / "line").read_text().strip()

    def test_a_converted_standby_discards_it(self) -> None:
        self.assertEqual(self.line_after_takeover(LEASEHOLD_IN_APPLICATION="yes"), "new", "the worker has read old input")

    def test_a_standby_in_any_pod_discards_it(self) -> None:
        line = self.line_after_takeover("--kubeconfig", str(self.kubeconfig), KUBERNETES_SERVICE_HOST="127.0.0.1")
        self.assertEqual(line, "new", "the worker has read old input")

    def test_a_warm_standby_discards_it(self) -> None:
        script = f'eval "read -r turn <&$LEASEHOLD_TURN_FD"; {self.READS}'
        self.assertEqual(self.line_after_takeover("--warm", script=script, LEASEHOLD_IN_APPLICATION="yes"), "new", "the worker has read old input")

    def test_a_standby_outside_of_a_container_keeps_it(self) -> None:
        self.assertEqual(self.line_after_takeover(), "old", "the input is lost")

    def test_piped_input_stays(self) -> None:
        leader = self.leader()
        standby = self.candidate(LEASEHOLD, "run", "g", "--", "sh", "-c", self.READS, stdin=subprocess.PIPE, LEASEHOLD_IN_APPLICATION="yes")
        self.await_log("standing by")
        assert standby.stdin
        standby.stdin.write(b"row\n")
        standby.stdin.close()
        leader.terminate()
        standby.wait(PATIENCE_S)
        self.assertEqual((self.folder / "line").read_text(), "row\n")

    def test_ctrl_c_ends_the_wait_for_background_processes(self) -> None:
        job = self.on_terminal("--once-every=1d", "--stop-timeout=100ms", "--", "sh", "-c", "sleep 600 & exit 3")
        self.await_log("waiting up to 600 s for the job's background processes")
        os.write(self.keyboard, b"\x03")
        self.assertEqual(job.wait(PATIENCE_S), 3, "a failure must keep its status")
