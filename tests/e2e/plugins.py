"""Each library in a plugin, whose host has its own json_object(), gives jansson an allocator, or unloads the plugin early."""
import os
import subprocess

import pytest
from support import BUILD, LEASEHOLD
from support.process import PATIENCE_S
from support.server import DevServer


def play(library, scene, server, lock="lease"):
    environment = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
    environment.update(LEASEHOLD_SERVER=server, LEASEHOLD_NAMESPACE="default", LEASEHOLD_LOCK=lock, LEASEHOLD_LEASE_DURATION="10m")
    folder = BUILD / "tests/e2e"
    subprocess.run([folder / "plugin_host", folder / f"libplugin_{library}.so", scene], env=environment, check=True, timeout=PATIENCE_S)


@pytest.mark.parametrize("lock", ["lease", "configmap"])
@pytest.mark.parametrize("scene", ["name", "allocator"])
@pytest.mark.parametrize("library", ["leasehold", "leasehold_static", "testing"])
def test_shares_jansson_with_the_host(library, scene, lock):
    with DevServer(LEASEHOLD) as server:
        play(library, scene, server.url, lock)


@pytest.mark.parametrize("library", ["leasehold", "leasehold_static"])
def test_unload_during_a_lookup(library):
    play(library, "lookup", "https://api.invalid")


def test_the_test_double_stays_loaded():
    assert b"NODELETE" in subprocess.check_output(["readelf", "-d", BUILD / "src/library/libleasehold-testing.so"])


def test_cmake_keeps_a_plugin_with_the_static_library_loaded():
    assert "-Wl,-z,nodelete" in (BUILD / "src/library/leaseholdConfig.cmake").read_text()


@pytest.mark.parametrize("file", ["leasehold.pc", "leasehold-testing.pc"])
def test_pkg_config_omits_the_flag_since_cgo_rejects_it(file):
    assert "nodelete" not in (BUILD / "src/library" / file).read_text()
