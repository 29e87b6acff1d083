"""examples/python: each program releases its locks on SIGTERM and on Ctrl-C. It needs the environment of python_package.py."""
import signal
import subprocess
import sys

from e2e.python_package import PATIENCE_S, SOURCE, Package
from support.process import wait_for

EXAMPLES = SOURCE / "examples" / "python"


class Examples(Package):
    def check_program(self, name: str, *groups: str) -> None:
        for number in (signal.SIGTERM, signal.SIGINT):
            with self.subTest(number):
                out = self.folder / number.name
                process = self.spawn(sys.executable, EXAMPLES / name, stdout=open(out, "w"), stderr=subprocess.STDOUT)
                wait_for(lambda: out.read_text().count("with token") >= len(groups), "the work")
                process.send_signal(number)
                self.assertEqual(process.wait(PATIENCE_S), 0, out.read_text())
                for group in groups:
                    self.assert_released(group)

    def test_reports(self) -> None:
        self.check_program("reports.py", "reports")

    def test_tasks(self) -> None:
        self.check_program("tasks.py", "mails", "reports")
