#!/usr/bin/env python3
"""Checks that each link of a page leads to a file and a heading, that each page which a source names exists, and that pages and examples
name Leasehold's image with the tag that docs/install.md pushes."""
import pathlib
import re
import sys
from collections.abc import Iterator

from support.version import VERSION

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGES = ("*.md", "docs/**/*.md", "bench/*.md", "deploy/*.md", "tests/*/*.md", "bindings/*/*.md", "bindings/rust/*/*.md")
SOURCES = ("src/**/*.[ch]", "proof/**/*.[ch]", "include/*/*", "deploy/*.*", "man/*")
WITH_IMAGES = ("README.md", "docs/*.md", "docs/reference/*.md", "deploy/**/*.*", "examples/*/Dockerfile", "examples/*/*.yaml", "man/*")
IMAGE = re.compile(r"(?:REGISTRY/|registry\.example\.com/|image[:= ] ?)leasehold(?![\w-])(?::[\w.]*\w)?")


def prose(page: pathlib.Path) -> str:
    """Without fences: a lambda of C++ looks like a link, and a comment of the shell like a heading."""
    return re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text())


def anchors(page: pathlib.Path) -> set[str]:
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in re.findall(r"(?m)^#+ (.+)", prose(page))}


def broken_links(page: pathlib.Path) -> Iterator[str]:
    for link in re.findall(r"\]\(([^)\s]+)\)", prose(page)):
        file, _, anchor = link.partition("#")
        target = page.parent / file if file else page
        if "://" not in link and (not target.exists() or anchor and anchor not in anchors(target)):
            yield link


def missing_pages(source: pathlib.Path) -> list[str]:
    return [name for name in re.findall(r"\bdocs/[\w/-]+\.md", source.read_text()) if not (ROOT / name).exists()]


def other_images(file: pathlib.Path) -> list[str]:
    return [image for image in IMAGE.findall(file.read_text()) if not image.endswith(f":{VERSION}")]


def main() -> int:
    failures = [f"{file.relative_to(ROOT)}: links to {link}, which is not there"
                for patterns, check in ((PAGES, broken_links), (SOURCES, missing_pages))
                for pattern in patterns for file in sorted(ROOT.glob(pattern)) for link in check(file)]
    failures += [f"{file.relative_to(ROOT)}: names the image {image}, but its tag is {VERSION}"
                 for pattern in WITH_IMAGES for file in sorted(ROOT.glob(pattern)) for image in other_images(file)]
    print("\n".join([*failures, f"links: {len(failures)} failures"]))
    return int(bool(failures))


if __name__ == "__main__":
    sys.exit(main())
