"""build-server.sh gives the kube-apiserver that KUBERNETES chooses, and neither its folder nor the manual names another."""
import os
import re
import shutil
import subprocess

from interop.realserver import HERE, REPOSITORY, programs

OLDEST = "1.30.3"
DEFAULT, NEWEST = "1.34.3", "1.37.3"


def without_micromamba(folder, program, version=""):
    """Runs build-server.sh with a cache that has only etcd."""
    for tool in ("dirname", "head", "mkdir", "sed"):
        (folder / tool).symlink_to(shutil.which(tool))
    etcd = programs("etcd") / "etcd"
    cached = folder / re.sub(r"[\d.]+", NEWEST, etcd.parent.name, count=1)
    cached.mkdir()
    (cached / "etcd").symlink_to(etcd)
    variables = dict(os.environ, PATH=str(folder), LEASEHOLD_CACHE=str(folder), KUBERNETES=version)
    return subprocess.run([HERE / "build-server.sh", program], env=variables, capture_output=True, text=True, check=False)


def test_the_server_has_the_chosen_version():
    folder = programs("kube-apiserver")
    version = subprocess.check_output([folder / "kube-apiserver", "--version"], text=True).strip().removeprefix("Kubernetes v")
    assert f"-{version}-" in folder.name
    assert version == (os.environ.get("KUBERNETES") or version)
    assert version in (OLDEST, DEFAULT, NEWEST)


def test_the_manual_names_both():
    assert f"kube-apiserver {DEFAULT} and {NEWEST}" in (REPOSITORY / "docs/reference/builds.md").read_text()


def test_another_version_is_rejected(tmp_path):
    done = without_micromamba(tmp_path, "etcd", "1.36.3")
    assert (done.returncode, done.stderr) == (1, f"build-server: KUBERNETES is '1.36.3': choose {OLDEST}, {DEFAULT} or {NEWEST}\n")


def test_the_fallback_is_named(tmp_path):
    done = without_micromamba(tmp_path, "etcd")
    assert f"using kube-apiserver {NEWEST}" in done.stderr
    assert f"/kube-apiserver-{NEWEST}-" in done.stdout


def test_a_chosen_version_has_no_fallback(tmp_path):
    done = without_micromamba(tmp_path, "kube-apiserver", DEFAULT)
    assert (done.returncode, done.stdout) == (1, "")
    assert "needs micromamba" in done.stderr
