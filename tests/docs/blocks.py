"""Finds all code that the manual shows: in its pages, in the comments of headers and packages, and in the examples."""
import dataclasses
import pathlib
import re
import textwrap
from collections.abc import Callable, Iterator

from run import ROOT, fences_of

NO_CODE = {"", "text", "yaml", "toml", "cmake", "dockerfile", "properties"}
CALL = re.compile(r"leasehold[_.:][\w:]+\(")  # is code, whatever its fence says
BUILD_FILES = {"CMakeLists.txt", "Dockerfile", "go.mod", "pom.xml", "requirements.txt"}
# Shell lines that may decide by themselves when to work. The others are commands, or leave that to `leasehold run`, or print a Pod or the heirs.
SHELL_PROGRAM = re.compile(r"\bdone\b|/leader\b|--status-file|leasehold (wait|status|watch|candidate|sidecar) .*(&&|\|(?! jq -r \.pod\)| jq \.heirs)|; then)")


@dataclasses.dataclass(frozen=True)
class Block:
    file: str
    text: str


def fenced(text: str) -> list[str]:
    code = [fence for fence in fences_of("", text) if fence.language not in NO_CODE or CALL.search(fence.text)]
    return [fence.text for fence in code if fence.language != "sh" or SHELL_PROGRAM.search(fence.text)]


def indented(comment: str) -> list[str]:
    return [textwrap.dedent(block) for block in re.findall(r"\n\n((?:(?: {4}|\t).*\n+)+)", comment + "\n")]


def comments(text: str, mark: str) -> str:
    """The lines that begin with the mark, without it. All other lines become empty."""
    return "\n".join(found[1] if (found := re.match(rf"\s*(?:{mark}) ?(.*)", line)) else "" for line in text.split("\n"))


def in_comments(text: str) -> list[str]:
    return indented(comments(text, r"/?\*|//"))


def in_rust(text: str) -> list[str]:
    found = re.findall(r"(?ms)^```(\S*)\n(.*?)^```", comments(text, "//[/!]"))
    return [re.sub(r"(?m)^# ", "", code) for language, code in found if language != "toml"]  # with the lines that rustdoc hides


def in_python(text: str) -> list[str]:
    return [block for margin, comment in re.findall(r'(?ms)^( *)"""(.*?)"""', text) for block in indented(comment.replace("\n" + margin, "\n"))]


def in_man_page(text: str) -> list[str]:
    return [code for code in re.findall(r"(?ms)^\.nf\n(.*?)^\.fi", text.replace("\\-", "-")) if SHELL_PROGRAM.search(code)]


def whole(text: str) -> list[str]:
    return [text]


PLACES: dict[Callable[[str], list[str]], list[str]] = {
    fenced: ["*.md", "docs/**/*.md", "deploy/**/*.md", "bindings/*/*.md", "bindings/rust/*/*.md"],
    in_comments: ["include/**/*", "bindings/go/**/*.go"],
    in_rust: ["bindings/rust/*/src/**/*.rs"],
    in_python: ["bindings/python/src/**/*.py"],
    in_man_page: ["man/*"],
    whole: ["examples/*", "examples/*/*", "examples/*/src/**/*.java", "bindings/rust/*/examples/*", "bindings/go/**/example*.go"],
}


def is_source(path: pathlib.Path) -> bool:
    return path.is_file() and not path.is_symlink() and path.name not in BUILD_FILES and path.suffix != ".yaml"


def blocks() -> Iterator[Block]:
    for read, patterns in PLACES.items():
        for path in sorted(path for pattern in patterns for path in ROOT.glob(pattern) if is_source(path)):
            yield from (Block(str(path.relative_to(ROOT)), text) for text in read(path.read_text(errors="replace")))
