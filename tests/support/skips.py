"""Reports skipped tests to .ci/run, which names a file in TEST_SKIPS. Under CI, a skip fails unless the machine forces it.

tests/pytest loads this file as a plugin. A script calls may_skip() or skip(), or runs `skips.py TEST REASON`. Unit tests use tests/skip.h.
"""
import os
import sys
from typing import Any, NoReturn

SKIPPED = 77  # SKIP_RETURN_CODE of CTest
# How the reasons begin that no installed package removes.
FORCED = ("needs root", "only root may", "this user may not", "unshare needs privileges", "this machine has no cgroup v2", "with a sanitizer's code",
          "this test knows no triplet")


def may_skip(test: str, reason: str) -> bool:
    """Reports the skip. If the result is False, the caller must fail."""
    line = " ".join(f"{test}: {reason}".split())
    if os.environ.get("CI") and not reason.startswith(FORCED):
        print(f"FAILED: {line}. Under CI, only the machine may force a skip; see tests/support/skips.py", flush=True)
        return False

    print(f"skipped: {line}", flush=True)
    if path := os.environ.get("TEST_SKIPS"):
        with open(path, "a") as file:
            file.write(f"{line}\n")
    return True


def skip(reason: str, test: str = "") -> NoReturn:
    """Ends a script that cannot test anything here."""
    sys.exit(SKIPPED if may_skip(test or "/".join(sys.argv[0].split("/")[-2:]), reason) else 1)


def pytest_sessionfinish(session: Any) -> None:
    if hasattr(session.config, "workerinput"):  # a worker of xdist passes its results on
        return
    results = session.config.pluginmanager.get_plugin("terminalreporter").stats
    if "skipped" not in results:
        return

    print()
    allowed = [may_skip(report.nodeid, report.longrepr[2].removeprefix("Skipped: ")) for report in results["skipped"]]
    if not all(allowed):
        session.exitstatus = 1
    elif session.exitstatus == 0 and "passed" not in results:
        session.exitstatus = SKIPPED


if __name__ == "__main__":
    skip(sys.argv[2], sys.argv[1])
