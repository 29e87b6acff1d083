"""Compares the output that the manual shows with what a command has printed.

Each shown line must be a whole printed line. Their order and the width of columns do not count, and `…` stands for any text.
"""
from __future__ import annotations

import pathlib
import re
from collections.abc import Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]
ALWAYS_VARIES = (
    r"\d{4}-\d\d-\d\dT[\d:.]+Z",  # a time
    r"(?<=PID )\d+",
    r"(?<=127\.0\.0\.1:)\d+",
    r"(?<=_)[0-9a-f]{8}\b",  # the suffix of an identity
)


def masked_lines(text: str, varies: Sequence[str]) -> list[str]:
    for pattern in (*ALWAYS_VARIES, *varies):
        text = re.sub(pattern, "#", text)
    return [" ".join(line.split()) for line in text.split("\n") if line.strip()]


def not_printed(shown: str, printed: str, varies: Sequence[str] = ()) -> list[str]:
    """The lines of `shown` that `printed` lacks. `varies`: patterns of what may differ."""
    lines = masked_lines(printed, varies)

    def is_printed(line: str) -> bool:
        pattern = ".*".join(re.escape(part) for part in line.split("…"))
        return any(re.fullmatch(pattern, candidate) for candidate in lines)

    return [line for line in masked_lines(shown, varies) if not is_printed(line)]


def assert_shown(page: str, name: str, printed: str) -> None:
    """For a test with a server or a node of its own. The fence in `page` has the order `output NAME of FILE`; see tests/docs/run.py."""
    fence = rf"<!-- test:\s*output {re.escape(name)} of (.*?)-->\s*```text\n(.*?)```"
    found = re.search(fence, (ROOT / page).read_text(), re.DOTALL)
    assert found, f"{page} shows no output {name}"
    missing = not_printed(found[2], printed, re.findall(r"varies: (.*\S)", found[1]))
    assert not missing, f"{page} shows {missing} in its output {name}, but the command printed:\n{printed}"
