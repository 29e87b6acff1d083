"""Builds the manager of docs/go.md with controller-runtime/, in the cache. As a program, it only builds."""
import os
import pathlib
import re
import shutil
import subprocess

from interop.packages import made_of
from interop.realserver import HERE, REPOSITORY
from support import BUILD

MODULE, PAGE, BINDING = HERE / "controller-runtime", REPOSITORY / "docs/go.md", REPOSITORY / "bindings/go"
LIBRARY = BUILD / "src/library"
# Those of build-server.sh, so that Go's cache is shared.
FLAGS = ("-mod=readonly", "-buildvcs=false", "-trimpath", f"-gcflags=all=-dwarf=false {'-N -l' if os.environ.get('CI') else ''}", "-gcflags=std=-dwarf=false")


def recipe() -> str:
    (block,) = (block for block in re.findall(r"(?ms)^```go\n(.*?)^```", PAGE.read_text()) if "NewManager" in block)
    return f"package main\n\n{block}"


def go(folder: pathlib.Path, *words: str) -> None:
    program = shutil.which("go") or "/usr/local/go/bin/go"
    # pkg-config knows only installed libraries. Paths in CGO_CFLAGS would make each checkout compile all users of `net` again.
    variables = {"CGO_ENABLED": "1", "GOGC": "400", "GOWORK": "off", "PKG_CONFIG": "true",
                 "CPATH": str(REPOSITORY / "include"), "LIBRARY_PATH": str(LIBRARY), "LD_LIBRARY_PATH": str(LIBRARY)}
    subprocess.run([program, *words], cwd=folder, env={**os.environ, **variables}, check=True)


def built() -> pathlib.Path:
    """The program. It needs LIBRARY in LD_LIBRARY_PATH."""
    with made_of(*sorted(MODULE.iterdir()), PAGE, *sorted(BINDING.rglob("*.go"))) as (place, missing):
        if missing:
            shutil.copytree(MODULE, place, dirs_exist_ok=True)
            (place / "main.go.in").rename(place / "main.go")
            (place / "recipe.go").write_text(recipe())
            go(place, "mod", "edit", f"-replace=leasehold.dev/leasehold={BINDING}")
            go(place, "build", *FLAGS, "-ldflags=-s -w -extldflags=-lleasehold", "-o", "manager", ".")
    return place / "manager"


if __name__ == "__main__":
    built()
