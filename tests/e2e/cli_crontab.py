"""The crontab line of docs/jobs.md, on machines that share their files. tests/interop/postfix.py lets its job send mail."""
import gzip
import re
import subprocess

from e2e.cli_world import LEASEHOLD, PATIENCE, Workers
from support.manual import crontab_command


class Crontab(Workers):
    def start(self) -> tuple[int, str]:
        """As cron does, but with the line's paths in the test's folder. Returns the status and the output."""
        paths = {"/usr/local/bin/leasehold": LEASEHOLD, "/etc/report.kubeconfig": self.kubeconfig, "/opt": self.folder, "/srv": self.folder}
        command = re.sub("|".join(paths), lambda found: str(paths[found[0]]), crontab_command())
        done = subprocess.run(["/bin/sh", "-c", command], env=self.environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=PATIENCE, check=False)
        return done.returncode, done.stdout

    def test_a_machine_that_skips_the_job_keeps_its_output(self) -> None:
        job = self.folder / "report"
        job.write_text(f"#!/bin/sh\necho run >>{self.folder}/runs\necho the report\n")
        job.chmod(0o755)

        for _ in "the machine that runs the job", "the machine that skips it":
            status, output = self.start()
            self.assertEqual(status, 0, output)
            self.assertEqual(gzip.decompress((self.folder / "report.gz").read_bytes()), b"the report\n")
            self.assertEqual((self.folder / "runs").read_text(), "run\n")
