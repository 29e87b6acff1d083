#!/usr/bin/env python3
"""The last release on the node. As a program, this builds it, in the folder that `make compat` uses, too.

That build is linked dynamically, and `leasehold install` copies only the binary. So the application's image has its libraries as well.
"""
import functools
import io
import re
import subprocess
import sys
import tarfile
import threading

import images
from compat.world import LAST_RELEASE, ROOT, versions
from node import Node, command
from support import BUILD

FOLDER = ROOT / "build/compat/old"
LEASEHOLD = versions(str(BUILD), str(FOLDER))[0].leasehold
TAG = "last-release"
WEB_APP = f"web-app:{TAG}"
IMPORT = threading.Lock()  # several stories need the images at once


def version_of(binary: object) -> str:
    return str(re.findall(r"\d+\.\d+\.\d+", command(binary, "--version"))[0])


def import_images(node: Node) -> str:
    """Those of the release and of WEB_APP. Returns the name of the first."""
    with IMPORT:
        return import_once(node)


@functools.cache
def import_once(node: Node) -> str:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, file in images.libraries_of(LEASEHOLD).items():
            images.add(archive, name, file.read_bytes(), 0o755)
    libraries, binary = out.getvalue(), images.binary_layer(LEASEHOLD, images.PLACES[images.STATIC])

    image, path = f"leasehold:{version_of(LEASEHOLD)}", node.folder / "last-release.tar"
    images.write_archive(path, {image: (images.IMAGES[images.STATIC], [libraries, binary]),
                                WEB_APP: (images.IMAGES["web-app:plain-1"], [node.common_layer, libraries])})
    node.import_images(path)
    return image


if __name__ == "__main__":
    sys.exit(subprocess.run([ROOT / "tests/compat/build_old.sh", FOLDER, LAST_RELEASE], check=False).returncode)
