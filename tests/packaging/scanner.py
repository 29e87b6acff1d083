"""What a security team's scanner finds in an image: conda-forge's syft, without a network. As root."""
import json
import os
import pathlib
import re
import subprocess
import tempfile

SYFT_VERSION = "1.44.0"
SYFT = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / f"leasehold/syft-{SYFT_VERSION}/bin/syft"
LINKED = {"curl": "curl", "openssl": "openssl", "libc6-dev": "glibc", "libjansson-dev": "jansson", "libyaml-dev": "libyaml", "libevent-dev": "libevent"}


def scan(archive: pathlib.Path) -> dict:
    if not SYFT.exists():
        subprocess.run(["micromamba", "create", "-y", "-q", "--no-deps", "-p", SYFT.parents[1], "-c", "conda-forge", f"syft={SYFT_VERSION}"], check=True)
    with tempfile.TemporaryDirectory(prefix="leasehold-test-") as home:
        return json.loads(subprocess.run(["unshare", "--net", SYFT, "scan", "--quiet", "--output", "json", f"oci-archive:{archive}"], check=True,
                                         env={"PATH": os.environ["PATH"], "HOME": home, "SYFT_CHECK_FOR_APP_UPDATE": "false"}, stdout=subprocess.PIPE).stdout)


def binary_in(archive: pathlib.Path) -> bytes:
    with tempfile.TemporaryDirectory(prefix="leasehold-test-") as folder:
        subprocess.run(["tar", "-C", folder, "-xf", archive], check=True)
        layer = max(pathlib.Path(folder, "blobs/sha256").iterdir(), key=lambda path: path.stat().st_size)
        return subprocess.run(["tar", "-xOf", layer, "leasehold"], check=True, stdout=subprocess.PIPE).stdout


def assert_names_its_libraries(archive: pathlib.Path) -> str:
    """Checks an image for one architecture, and returns the names and versions that syft has found."""
    found, binary = scan(archive), binary_in(archive)
    packages = {package["name"]: package for package in found["artifacts"]}
    assert {name: package["metadata"]["source"] for name, package in packages.items()} == LINKED, packages.keys()
    assert (found["distro"]["id"], found["distro"]["versionID"]) == ("debian", "13"), found["distro"]

    for name, text in (("openssl", "\0OpenSSL {} "), ("curl", "{}\0")):
        assert text.format(packages[name]["version"].partition("-")[0]).encode() in binary, name
        assert packages[name]["licenses"], name

    assert packages["libc6-dev"]["version"].startswith("2.41-"), "not the glibc of Debian 13"

    # OpenSSL keeps the command with which it was compiled.
    compiler = re.search(rb"compiler: [^\0]*-DOPENSSL[^\0]*", binary)[0]
    assert b"-fstack-protector-strong" in compiler and b"-D_FORTIFY_SOURCE=" in compiler, compiler
    return ", ".join(f"{name} {package['version']}" for name, package in packages.items())
