"""The job of the crontab line in docs/jobs.md sends mail with Debian's Postfix, as an ordinary user.

Only sendmail and postdrop run, so the mail stays in the queue. A mount namespace gives the line and Postfix their absolute paths.
"""
import os
import pathlib
import shutil
import subprocess
import unittest

from e2e.cli_world import LEASEHOLD, PATIENCE, Workers
from interop.packages import made_of
from support.manual import crontab_command
from support.process import wait_for

USER, POSTFIX, POSTDROP = 43210, 43211, 43212
MACHINE = f"""for folder in usr etc; do mount -t overlay -o lowerdir=$PWD/$folder:/$folder overlay /$folder; done
for folder in opt srv var/spool; do mount --bind $folder /$folder; done
exec setpriv --reuid={USER} --regid={USER} --clear-groups /bin/sh -c "$1"
"""
FILES = {
    "etc/passwd": f"root:x:0:0::/:/bin/sh\nreport:x:{USER}:{USER}::/:/bin/sh\npostfix:x:{POSTFIX}:{POSTFIX}::/:/bin/false\n",
    "etc/group": f"root:x:0:\nreport:x:{USER}:\npostfix:x:{POSTFIX}:\npostdrop:x:{POSTDROP}:\n",
    "etc/postfix/main.cf": "compatibility_level = 3.6\nmyhostname = machine.invalid\ninet_protocols = ipv4\n",
    "opt/report": "#!/bin/sh\necho 'Subject: the report' | /usr/sbin/sendmail report\n",
}


def postfix() -> pathlib.Path:
    """Only unpacked, since the package would start a server."""
    with made_of(pathlib.Path(__file__)) as (place, missing):
        if missing:
            download = "apt-get -q download postfix"
            subprocess.run(["sh", "-ec", f"{download} || {{ apt-get -q update; {download}; }}; dpkg-deb -x ./*.deb ."], cwd=place, check=True)
    return place


@unittest.skipUnless(os.geteuid() == 0, "needs root")
class Mail(Workers):
    def setUp(self) -> None:
        super().setUp()
        self.queue, self.log = self.folder / "var/spool/postfix/maildrop", self.folder / "log"
        for folder in "usr/sbin", "usr/lib/postfix":
            shutil.copytree(postfix() / folder, self.folder / folder, symlinks=True)
        for folder in "usr/local/bin", "etc/postfix", "opt", "srv", self.queue:
            (self.folder / folder).mkdir(parents=True)
        for name, text in FILES.items():
            (self.folder / name).write_text(text)
        shutil.copy(LEASEHOLD, self.folder / "usr/local/bin")
        shutil.copy(self.kubeconfig, self.folder / "etc/report.kubeconfig")

        owners = (("opt/report", 0, 0, 0o755), ("srv", USER, USER, 0o755), ("etc/report.kubeconfig", USER, USER, 0o600),
                  ("usr/sbin/postdrop", 0, POSTDROP, 0o2555), (self.queue, POSTFIX, POSTDROP, 0o1730))
        for path, user, group, mode in owners:
            os.chown(self.folder / path, user, group)
            (self.folder / path).chmod(mode)

    def start(self, command: str) -> subprocess.Popen[bytes]:
        environment = {"PATH": "/usr/bin:/bin", "LEASEHOLD_LEASE_DURATION": "10m"}
        with open(self.log, "w") as log:
            process: subprocess.Popen[bytes] = self.spawn("unshare", "--mount", "--propagation=private", "sh", "-ec", MACHINE, "sh", command,
                                                          cwd=self.folder, env=environment, stdout=log, stderr=log)
        return process

    def mails(self) -> list[bytes]:
        return [file.read_bytes() for file in self.queue.iterdir()]

    def test_the_job_sends_mail(self) -> None:
        self.assertEqual(self.start(f"exec {crontab_command()}").wait(PATIENCE), 0, self.log.read_text())
        (mail,) = self.mails()
        self.assertIn(b"Subject: the report", mail)

    def test_without_the_option_sendmail_hangs(self) -> None:
        process = self.start(f"exec {crontab_command().replace('--allow-new-privs', '--drain-timeout=1s')}")
        wait_for(lambda: "Permission denied" in self.log.read_text(), self.log.read_text, PATIENCE)
        self.assertIsNone(process.poll())

        process.terminate()
        process.wait(PATIENCE)
        self.assertEqual(self.mails(), [])
        self.assertIn("interrupted", self.leasehold("status", "report").stdout)
