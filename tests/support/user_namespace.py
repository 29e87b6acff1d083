"""A user namespace whose root is not the host's, as in a Pod with `hostUsers: false`."""
import contextlib
import pathlib
import subprocess
from collections.abc import Iterator
from unittest import SkipTest

ID_MAP = "0 200000 65536"


@contextlib.contextmanager
def user_namespace() -> Iterator[tuple[str, ...]]:
    """Yields the words that execute a command as the root of a new namespace."""
    with subprocess.Popen(["unshare", "--user", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout
        if not holder.stdout.readline():
            raise SkipTest("this user may not create a user namespace")

        try:
            for name in ("uid_map", "gid_map"):
                pathlib.Path(f"/proc/{holder.pid}/{name}").write_text(ID_MAP)
        except PermissionError:
            raise SkipTest("this user may not map other users") from None
        yield "nsenter", "--user", f"--target={holder.pid}"
