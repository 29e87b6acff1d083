"""Which PersistentVolumeClaim `inject` and `preflight --live` take for that of the workload, and when several nodes can use it."""
import shlex

import pytest
import yaml
from e2e.live_world import CLAIM, IMAGE, WITH_CLAIM, check, of_kind, open_namespace, pod_of, step, thing, workload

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


# ---- the way of a single Pod ----

ONE_POD = ("--replicas=1", "--recreate")
SECOND_STEP = "with --replicas 1 --recreate, which restores its history"
GETS_RECREATE = "volume data is ReadWriteOnce, so web keeps one Pod, and gets Recreate"
WITH_RISK = workload(pod={"volumes": [*WITH_CLAIM["spec"]["template"]["spec"]["volumes"], {"name": "queue", "emptyDir": {}}]},
                     container={"volumeMounts": [{"name": "queue", "mountPath": "/queue"}]})


def messages(here, inputs, *options):
    return here.call(inputs, "inject", "app.yaml", IMAGE, *options).stderr


def mode_of(objects):
    spec = of_kind("Deployment", objects)["spec"]
    return spec["replicas"], spec["strategy"]["type"], spec.get("revisionHistoryLimit", 10)


def test_the_first_step_names_the_second_and_no_standbys(here):
    said = messages(here, [CLAIM, WITH_RISK])
    assert GETS_RECREATE in said and f"then inject {SECOND_STEP};" in said
    assert "--replicas 3" not in said and "--accept" not in said

    first = here.offline([CLAIM, WITH_RISK])
    assert mode_of(first) == (1, "Recreate", 0)
    assert mode_of(here.offline([CLAIM, WITH_RISK], *ONE_POD)) == mode_of(here.offline(first, *ONE_POD)) == (1, "Recreate", 10)
    assert "warning" not in messages(here, [CLAIM, WITH_RISK], *ONE_POD)


def test_the_messages_of_live_lead_to_the_end(here):
    inputs = [CLAIM, WITH_RISK]
    here.run(WITH_RISK)
    first, said = step(here, inputs)
    assert said[0].endswith(f"run this command again {SECOND_STEP}") and GETS_RECREATE in said[-1]
    assert "--replicas 3" not in str(said) and "--accept" not in str(said)

    here.run(of_kind("Deployment", first))
    for options in (ONE_POD, ("--replicas=1",), ()):  # later calls can omit the options
        output, said = step(here, inputs, *options)
        assert mode_of(output) == (1, "Recreate", 10) and said[0].endswith("no need to run this command again")
        here.run(of_kind("Deployment", output))


def test_a_forgotten_recreate_is_kept_beside_a_pod_without_the_lock(here):
    here.run_converted(WITH_CLAIM, *ONE_POD)
    here.server.add(pod_of(WITH_CLAIM))
    output, said = step(here, [CLAIM, WITH_CLAIM], "--replicas=1")
    assert "first step" in said[0] and mode_of(output)[:2] == (1, "Recreate")


@pytest.mark.parametrize("inputs", [[CLAIM, WITH_CLAIM], [WITH_CLAIM]], ids=["known", "unknown"])
@pytest.mark.parametrize("options", [(GOAL,), ("--recreate", "--replicas", "3"), ("--recreate=no", GOAL), ("--replicas=1",)])
def test_the_next_try_after_a_refusal_is_the_second_step(here, inputs, options):
    _, *words = shlex.split(messages(here, inputs, *options).splitlines()[-1])
    done = here.call(inputs, *words)
    assert done.returncode == 0 and mode_of(yaml.safe_load_all(done.stdout)) == (1, "Recreate", 10), done.stderr


def test_the_second_step_depends_on_what_is_known_of_the_claim(here):
    assert f"with --replicas 3 --shared-volumes if its claims are ReadWriteMany, or else {SECOND_STEP};" in messages(here, [WITH_CLAIM])
    for said in (messages(here, [claim("ReadWriteMany"), WITH_CLAIM]), messages(here, [CLAIM, WITH_CLAIM], "--shared-volumes")):
        assert "with --replicas 3 for standbys" in said and "ReadWriteOnce" not in said


def test_a_stateful_set_needs_no_second_step(here):
    inputs = [CLAIM, {**WITH_CLAIM, "kind": "StatefulSet"}]
    said = messages(here, inputs)
    assert "so web keeps one Pod: " in said and "then inject" not in said and "--accept" not in said
    assert "keep one replica and omit --replicas" in messages(here, inputs, GOAL)
