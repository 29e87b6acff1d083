"""Installs the Python of .python-version from conda-forge: `install_python.py FOLDER`. Debian's own Python runs this, see deps.sh."""
import asyncio
import os
import pathlib
import sys

import rattler

VERSION = (pathlib.Path(__file__).resolve().parents[1] / ".python-version").read_text().strip()


async def install(folder: str) -> None:
    packages = await rattler.solve(["conda-forge"], [f"python={VERSION}"], virtual_packages=rattler.VirtualPackage.detect())
    await rattler.install(packages, folder, show_progress=False)


if __name__ == "__main__":
    asyncio.run(install(sys.argv[1]))
    os._exit(0)  # rattler's threads can crash the interpreter while it shuts down
