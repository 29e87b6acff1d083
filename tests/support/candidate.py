"""A program that campaigns for a lock, ours or a peer's: its processes, its output, its events and its worker's stamps."""
import json
import pathlib
import signal
import subprocess
from collections.abc import Iterable
from typing import Any

from .process import PATIENCE_S, Timeout, end, freeze_tree, is_alive, signal_all, tree_of, wait_for, whole_lines

LINES_IN_REPORT = 25


def json_lines(path: pathlib.Path) -> list[Any]:
    """The objects in a file that another process appends to."""
    return [json.loads(line) for line in whole_lines(path)]


def run_command(leasehold: object, group: str, name: str, folder: pathlib.Path, *flags: object, worker: Iterable[object]) -> list[object]:
    """`leasehold run` that writes its events where the Candidate of this name and folder reads them."""
    return [leasehold, "run", group, "--identity", name, "--events", folder / f"{name}.events", "-o", "json", *flags, "--", *worker]


class Candidate:
    """Starts the command. The caller must call close(). `popen` goes to subprocess.Popen, and can replace stdin, stdout and stderr.

    Its files are in the folder: NAME.out is stdout, NAME.log is stderr. The command itself may write NAME.events and NAME.stamps.
    A candidate that is started again under the same name appends to them.
    """

    def __init__(self, name: str, folder: pathlib.Path, command: Iterable[object], **popen: Any) -> None:
        self.name = name
        self.out_path, self.log_path = folder / f"{name}.out", folder / f"{name}.log"
        self.events_path, self.stamps_path = folder / f"{name}.events", folder / f"{name}.stamps"
        self.frozen: list[int] = []
        self.stamps_read: dict[pathlib.Path, tuple[int, list[tuple[int, int]]]] = {}  # so many bytes, and their stamps

        with open(self.out_path, "ab") as out, open(self.log_path, "ab") as log:
            options: dict[str, Any] = {"stdin": subprocess.DEVNULL, "stdout": out, "stderr": log, **popen}
            self.process = subprocess.Popen([str(word) for word in command], **options)

    def __repr__(self) -> str:
        return self.name

    def alive(self) -> bool:
        return self.process.poll() is None

    def freeze(self) -> None:
        self.frozen += freeze_tree(self.process.pid, but=self.frozen)

    def thaw(self) -> None:
        signal_all(filter(is_alive, reversed(self.frozen)), signal.SIGCONT)
        self.frozen = []

    def crash(self) -> None:
        """Kills the whole tree as the loss of a machine does: no process can act on the end of another. kill_at_one_blow() explains the order."""
        self.freeze()
        signal_all(reversed(self.frozen), signal.SIGKILL)
        self.frozen = []
        self.process.wait()

    def terminate(self) -> None:
        self.process.terminate()

    def wait(self, timeout_s: float = PATIENCE_S) -> int:
        """Returns the exit status."""
        try:
            return self.process.wait(timeout_s)
        except subprocess.TimeoutExpired:
            raise Timeout(f"waited {timeout_s:g} s for {self} to end") from None

    def close(self) -> None:
        """Ends it in any state, even if the test itself has stopped some of its processes."""
        if self.alive():
            signal_all(tree_of(self.process.pid), signal.SIGCONT)
        end(self.process)

    def text(self) -> str:
        """Its stdout, then its stderr."""
        return self.out_path.read_text(errors="replace") + self.log_path.read_text(errors="replace")

    def says(self, words: str, timeout_s: float = PATIENCE_S) -> None:
        wait_for(lambda: words in self.text(), f"{self} to say {words!r}", timeout_s)

    def events(self) -> list[Any]:
        return json_lines(self.events_path)

    def sees(self, event: str, **fields: object) -> Any:
        """Waits for the first event of this name with these fields, and returns it."""
        fields["event"] = event
        return wait_for(lambda: next((one for one in self.events() if fields.items() <= one.items()), None), lambda: f"{fields} of\n{self.tell()}")

    def stamps(self, path: pathlib.Path | None = None) -> list[tuple[int, int]]:
        """(boot time in ns, worker) of each stamp so far; see overlap.py. Reads only the new part of the file.

        A program that works in its own process may stamp its name. Then the worker is its pid.
        """
        path = path or self.stamps_path
        offset, found = self.stamps_read.get(path, (0, []))
        if path.exists():
            with open(path, "rb") as file:
                file.seek(offset)
                text = file.read()
            text = text[: text.rfind(b"\n") + 1]
            for at, worker, *_ in map(bytes.split, text.splitlines()):
                found.append((int(at), int(worker) if worker.isdigit() else self.process.pid))
            self.stamps_read[path] = offset + len(text), found
        return found

    def tell(self) -> str:
        """The ends of its files, for the report of a failure."""
        paths = [path for path in dict.fromkeys((self.log_path, self.out_path, self.events_path)) if path.exists()]
        lines = [line for path in paths for line in path.read_text(errors="replace").splitlines()[-LINES_IN_REPORT:]]
        return "\n    ".join([f"--- {self}: exit {self.process.poll()}", *lines])
