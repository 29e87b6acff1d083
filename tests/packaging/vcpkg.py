#!/usr/bin/env python3
"""The vcpkg port: a program outside of the checkout gets the library from it, and leads a group on `leasehold dev`.

    vcpkg.py SOURCE BUILD

libcurl, jansson and libyaml are those of the system: ports that install nothing stand for them, so that the test downloads no sources."""
import json
import os
import pathlib
import platform
import re
import shutil
import subprocess

from outside import Outside, run
from support.skips import skip

TRIPLET = {"x86_64": "x64-linux", "aarch64": "arm64-linux"}.get(platform.machine(), "")


def find_vcpkg() -> tuple[str, pathlib.Path] | None:
    """The program, and the folder with its ports. If micromamba is installed, it brings both, once."""
    root = os.environ.get("VCPKG_ROOT")
    if root and (found := shutil.which("vcpkg") or shutil.which("vcpkg", path=root)):
        return found, pathlib.Path(root)
    folder = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "leasehold" / "vcpkg"
    if not (folder / "complete").exists() and shutil.which("micromamba"):
        if subprocess.run(["micromamba", "create", "-y", "-q", "-p", folder, "-c", "conda-forge", "vcpkg", "vcpkg-tool"]).returncode == 0:
            (folder / "complete").touch()
    return (str(folder / "bin/vcpkg"), folder / "share/vcpkg") if (folder / "complete").exists() else None


class Vcpkg(Outside):
    program: str
    root: pathlib.Path

    def test_from_the_port(self) -> None:
        triplets, ports, installed = (self.folder / name for name in ("triplets", "ports", "installed"))
        triplets.mkdir()
        (original,) = (self.root / "triplets").rglob(f"{TRIPLET}.cmake")
        (triplets / original.name).write_text(original.read_text() + "set(VCPKG_BUILD_TYPE release)\n")
        for name in ("curl", "jansson", "libyaml"):
            (ports / name).mkdir(parents=True)
            (ports / name / "vcpkg.json").write_text(json.dumps({"name": name, "version": "0", "features": {"ssl": {"description": "nothing"}}}))
            (ports / name / "portfile.cmake").write_text("set(VCPKG_POLICY_EMPTY_PACKAGE enabled)\n")
        self.must(self.program, "install", f"leasehold:{TRIPLET}", f"--overlay-triplets={triplets}", f"--overlay-ports={ports}",
                  f"--overlay-ports={self.repository}/packaging/vcpkg", f"--x-install-root={installed}", f"--x-buildtrees-root={self.folder}/trees",
                  f"--x-packages-root={self.folder}/packages", f"--downloads-root={self.folder}", "--no-binarycaching", "--disable-metrics",
                  env={"VCPKG_ROOT": str(self.root), "VCPKG_FORCE_SYSTEM_BINARIES": "1"})

        program = self.folder / "program"
        shutil.copytree(self.source / "tests/packaging/consumer", program)
        self.must("cmake", "-S", ".", "-B", "build", f"-DCMAKE_TOOLCHAIN_FILE={self.root}/scripts/buildsystems/vcpkg.cmake",
                  f"-DVCPKG_INSTALLED_DIR={installed}", f"-DVCPKG_TARGET_TRIPLET={TRIPLET}", folder=program, env={"VCPKG_ROOT": str(self.root)})
        self.must("cmake", "--build", "build", folder=program)
        self.assertIn(str(installed), self.must("ldd", program / "build/program"))
        self.assert_leads(str(program / "build/program"))

    def test_version(self) -> None:
        port = json.loads((self.source / "packaging/vcpkg/leasehold/vcpkg.json").read_text())
        self.assertIn(f"project(leasehold VERSION {port['version']} ", re.sub(r"\s+", " ", (self.source / "CMakeLists.txt").read_text()))


if __name__ == "__main__":
    if not TRIPLET:
        skip(f"this test knows no triplet for {platform.machine()}")
    if not (found := find_vcpkg()):
        skip("vcpkg is not installed, and micromamba cannot install it; set VCPKG_ROOT")
    Vcpkg.program, Vcpkg.root = found
    run(Vcpkg)
