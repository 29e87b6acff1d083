"""Builds flux/, which applies manifests with Flux's library, in the cache. As a program, it only builds."""
import os
import pathlib
import shutil
import subprocess

from interop.controller_manager import FLAGS
from interop.packages import made_of
from interop.realserver import HERE

MODULE = HERE / "flux"


def built() -> pathlib.Path:
    with made_of(*sorted(MODULE.iterdir())) as (place, missing):
        if missing:
            shutil.copytree(MODULE, place, dirs_exist_ok=True)
            (place / "main.go.in").rename(place / "main.go")  # under this name, `make lint` would compile all of client-go again
            subprocess.run([shutil.which("go") or "/usr/local/go/bin/go", "build", *FLAGS, "-ldflags=-s -w", "-o", "apply", "."], cwd=place,
                           env={**os.environ, "CGO_ENABLED": "0", "GOGC": "400", "GOWORK": "off"}, check=True)
    return place / "apply"


if __name__ == "__main__":
    built()
