"""A large input costs `inject` neither quadratic time, nor more memory than its limits allow. bench/inject_growth.py measures it."""
import json
import resource
import subprocess

import pytest
from e2e.cli_world import SANITIZED
from e2e.live_world import IMAGE, SERVICE, WEB, open_namespace, thing, workload
from support import LEASEHOLD

MIB = 2**20
CPU_S = 60  # the inputs need a few seconds, or with quadratic growth minutes
SERVICES = [thing("Service", f"web-{i}", spec=SERVICE["spec"]) for i in range(10_000)]


def limit():
    resource.setrlimit(resource.RLIMIT_CPU, (CPU_S, CPU_S))
    if not SANITIZED:  # a sanitizer reserves terabytes
        resource.setrlimit(resource.RLIMIT_AS, (512 * MIB, 512 * MIB))


def inject(text):
    return subprocess.run([LEASEHOLD, "inject", IMAGE], input=text, capture_output=True, text=True, check=False, preexec_fn=limit)


@pytest.mark.parametrize(("before", "piece", "after"), [("[", "{},", "{}]"), ("[", "[[[]]],", "0]"), ('{"a": ["\\"", ', "0,", "0]}"), ("", "{}", "")])
def test_json_past_the_limit_of_values(before, piece, after):
    done = inject(before + piece * (31 * MIB // len(piece)) + after)
    assert done.returncode == 1 and "more than 1000000 values" in done.stderr


@pytest.mark.parametrize("form", ['{"kind": "ConfigMap", "data": {"a": "\\"%s"}}', "{kind: ConfigMap, data: {a: '%s'}}", "kind: ConfigMap\n# %s"])
def test_punctuation_in_a_text_is_no_value(form):
    done = inject(form % (",:[{" * MIB))
    assert "the input has no Deployment or StatefulSet, only ConfigMap" in done.stderr


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
def test_many_services(kind):
    done = inject("\n".join(map(json.dumps, [workload(kind), *SERVICES])))
    assert done.returncode == 0 and done.stdout.count("leasehold.dev/leader: ") == len(SERVICES)


def test_many_services_in_the_input_and_in_the_cluster(tmp_path):
    others = [thing("Service", f"other-{i}", spec={"selector": {"app": "other"}}) for i in range(5_000)]
    with open_namespace(tmp_path) as here:
        here.run(WEB)
        here.server.add(*others)
        here.wrapper = ["prlimit", f"--cpu={CPU_S}"]
        assert here.live("preflight", [WEB, *others]).returncode == 0


def test_many_risks_in_a_workload_and_in_the_cluster(tmp_path):
    count = 5_000
    one = workload()
    one["spec"]["template"]["spec"]["containers"] += [{"name": f"c{i}", "image": "web", "ports": [{"containerPort": 81}]} for i in range(count)]
    with open_namespace(tmp_path) as here:
        here.run(WEB)
        here.server.add(*SERVICES[:count])
        here.wrapper = ["prlimit", f"--cpu={CPU_S}"]
        done = here.live("inject", [one], "--container=web", "--replicas=3")
        assert "--accept=other-containers" in done.stderr and "--accept=missing-service" in done.stderr
