"""Which PersistentVolumeClaim `inject` and `preflight --live` take for that of the workload, and when several nodes can use it."""
import pytest
from e2e.live_world import CLAIM, IMAGE, WITH_CLAIM, check, open_namespace, thing, workload

GOAL = "--replicas=3"
FOR_ONE_NODE = "volume data is ReadWriteOnce"


@pytest.fixture
def here(tmp_path):
    with open_namespace(tmp_path) as namespace:
        yield namespace


def claim(mode, **metadata):
    return thing("PersistentVolumeClaim", "data", metadata=metadata, spec={"accessModes": [mode]})


def inject_in_shop(here, *claims):
    in_shop = {**WITH_CLAIM, "metadata": {**WITH_CLAIM["metadata"], "namespace": "shop"}}
    return here.call([*claims, in_shop], "inject", "app.yaml", IMAGE, GOAL)


def test_a_namesake_in_another_namespace_hides_no_claim(here):
    done = inject_in_shop(here, claim("ReadWriteMany", namespace="other"), claim("ReadWriteOnce", namespace="shop"))
    assert done.returncode == 1 and FOR_ONE_NODE in done.stderr, done.stderr


def test_a_namesake_in_another_namespace_replaces_no_claim(here):
    done = inject_in_shop(here, claim("ReadWriteMany", namespace="other"))
    assert done.returncode == 1 and "claim data is not in the input" in done.stderr, done.stderr


def test_a_namesake_in_another_namespace_prevents_no_standbys(here):
    done = inject_in_shop(here, claim("ReadWriteOnce", namespace="other"), claim("ReadWriteMany", namespace="shop"))
    assert done.returncode == 0, done.stderr


def test_preflight_finds_a_claim_that_only_the_cluster_has(here):
    here.run(WITH_CLAIM)
    here.server.add(CLAIM)
    said = check(here, [WITH_CLAIM], GOAL, status=1)
    assert FOR_ONE_NODE in said, said


@pytest.mark.parametrize("read_only", [False, True])
@pytest.mark.parametrize("source", ["persistentVolumeClaim", "iscsi"])
def test_only_a_volume_that_is_read_only_serves_several_nodes(here, source, read_only):
    both_modes = thing("PersistentVolumeClaim", "data", spec={"accessModes": ["ReadWriteOnce", "ReadOnlyMany"]})
    one = workload(pod={"volumes": [{"name": "data", source: {"claimName": "data", "readOnly": read_only}}]})
    done = here.call([both_modes, one], "inject", "app.yaml", IMAGE, GOAL)
    assert (done.returncode == 0, FOR_ONE_NODE in done.stderr) == (read_only, not read_only), done.stderr
