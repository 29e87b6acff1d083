"""Reads the fences of the manual and the orders for their tests, and compares the output that it shows with what a command has printed.

Each shown line must be a whole printed line. Their order and the width of columns do not count, and `…` stands for any text.
"""
import pathlib
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
ALWAYS_VARIES = (
    r"\d{4}-\d\d-\d\dT[\d:.]+Z",  # a time
    r"(?<=PID )\d+",
    r"(?<=127\.0\.0\.1:)\d+",
    r"(?<=_)[0-9a-f]{8}\b",  # the suffix of an identity
)


class Block(NamedTuple):
    line: int
    language: str
    text: str  # without the last newline
    mark: str | None  # the name in the comment before it; see tests/docs/run.py


class BadMarkError(Exception):
    pass


def blocks_of(name: str, text: str) -> Iterator[Block]:
    """The fenced blocks of the page `name`."""
    mark = None
    lines = enumerate(text.split("\n"), 1)
    for number, line in lines:
        if line.startswith("<!-- test:"):
            found = re.fullmatch(r"<!-- test: ([\w-]+) -->", line)
            if not found:
                raise BadMarkError(f"{name}:{number}: a mark has only a name; its orders belong in tests/docs/orders")
            mark = found[1]
            continue
        if opening := re.match(r"\s*```(.*)$", line):
            body = []
            while not re.match(r"\s*```\s*$", follows := next(lines, (0, "```"))[1]):
                body.append(follows)
            yield Block(number, opening[1].strip(), "\n".join(body), mark)
        elif mark:
            raise BadMarkError(f"{name}:{number}: a mark belongs right before a fence")
        mark = None


def orders_file(page: pathlib.Path) -> pathlib.Path:
    """docs/reference/camel.md has tests/docs/orders/reference/camel.txt. A page outside of the repository has the file beside it."""
    if page == ROOT / "docs/README.md":  # README.txt belongs to the repository's README
        return ROOT / "tests/docs/orders/index.txt"

    for folder in (ROOT / "docs", ROOT):
        if page.is_relative_to(folder):
            return ROOT / "tests/docs/orders" / page.relative_to(folder).with_suffix(".txt")
    return page.with_suffix(".txt")


def orders_of(page: pathlib.Path) -> dict[str, list[str]]:
    """The lines under each `[NAME]`. tests/docs/run.py explains them."""
    file = orders_file(page)
    before, *parts = re.split(r"(?m)^\[(\S+)\]$", file.read_text() if file.exists() else "")
    names, sections = parts[::2], parts[1::2]
    assert not before.strip(), f"{file} must begin with a line [NAME]"
    assert len(set(names)) == len(names), f"{file} has a name twice"
    return {name: [line for line in section.split("\n") if line] for name, section in zip(names, sections, strict=True)}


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
    """For a test with a server or a node of its own. The fence in `page` has the mark `name`, whose orders have `output of FILE`."""
    found = [block for block in blocks_of(page, (ROOT / page).read_text()) if block.mark == name]
    assert found, f"{page} shows no output {name}"
    varies = [order.removeprefix("varies: ") for order in orders_of(ROOT / page)[name] if order.startswith("varies: ")]
    missing = not_printed(found[0].text, printed, varies)
    assert not missing, f"{page} shows {missing} in its output {name}, but the command printed:\n{printed}"


def crontab_command() -> str:
    """The crontab line of docs/jobs.md, without its schedule."""
    (command,) = re.findall(r"(?m)^\*/5 \* \* \* \* (.*)$", (ROOT / "docs/jobs.md").read_text())
    return str(command)
