"""Root file systems of their own, for tests that need a system where nothing is installed. Root's rights are needed."""
import pathlib
import shlex
import shutil
import subprocess
from collections.abc import Iterable

ROOT = pathlib.Path(__file__).resolve().parents[2]
LIMIT = 1500  # seconds for one command; the first run without caches builds OpenSSL
ENVIRONMENT = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8",
               "PIP_CERT": "/etc/ssl/certs/ca-certificates.crt"}
# Its own mounts and processes, all of which end with it. The loopback and the mirrors are this machine's.
INSIDE = """set -e
mount --bind "$1" "$1"; mount -t proc proc "$1/proc"; mount --rbind /dev "$1/dev"; mount --rbind /sys "$1/sys"; mount -t tmpfs tmp "$1/tmp"
shift_root=$1; folder=$2; shift 2
while [ "$1" != -- ]; do mkdir -p "$shift_root$2"; mount --bind "$1" "$shift_root$2"; shift 2; done
shift
# In a plain chroot, the kernel allows no user namespace.
cd "$shift_root"; mount --move . /
exec chroot . /bin/sh -c 'cd "$0" && "$@"; code=$?; exit $code' "$folder" "$@"  # the first process must reap what is orphaned
"""


class Machine:
    """A root. Its processes and mounts do not outlive a command."""

    def __init__(self, folder: pathlib.Path, base: str | None = None, limit_s: int = LIMIT) -> None:
        self.folder, self.limit_s = folder, limit_s
        folder.mkdir()
        if base:
            subprocess.run(["tar", "-C", folder, "-xf", base], check=True)
            for name in ("resolv.conf", "hosts"):
                shutil.copy(f"/etc/{name}", folder / "etc" / name)
            # This machine's mirrors may have certificates of an authority that only this machine knows.
            shutil.copytree("/usr/local/share/ca-certificates", folder / "usr/local/share/ca-certificates", dirs_exist_ok=True)

    def run(self, *command: str, folder: str = "/", binds: Iterable[tuple[pathlib.Path, str]] = (), **environment: str) -> subprocess.CompletedProcess[str]:
        words = [str(w) for pair in binds for w in pair]
        return subprocess.run(["unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-c", INSIDE, "sh", str(self.folder), folder, *words, "--", *command],
                              env={**ENVIRONMENT, **environment}, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=self.limit_s)

    def must(self, *command: str, folder: str = "/", binds: Iterable[tuple[pathlib.Path, str]] = (), **environment: str) -> str:
        result = self.run(*command, folder=folder, binds=binds, **environment)
        if result.returncode != 0:
            raise AssertionError(f"{shlex.join(command)}: {result.returncode}\n{result.stdout[-6000:]}")
        return result.stdout


def copy_sources(to: pathlib.Path) -> None:
    """Copies the files of the project, without git's own folder and what git ignores."""
    listed = subprocess.run(["git", "-C", ROOT, "ls-files", "-co", "--exclude-standard", "-z"], check=True, capture_output=True).stdout
    to.mkdir(parents=True, exist_ok=True)
    packed = subprocess.run(["tar", "-C", ROOT, "--null", "-T", "-", "-cf", "-"], input=listed, check=True, stdout=subprocess.PIPE).stdout
    subprocess.run(["tar", "-C", to, "-xf", "-"], input=packed, check=True)
