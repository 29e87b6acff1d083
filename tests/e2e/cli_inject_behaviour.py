"""`inject` keeps what the application's probes and replicas mean, and does not drop half of a request."""
import json
import os
import re
import subprocess

import pytest
from e2e.cli_inject import IMAGE, call, flat, inject, refusal
from e2e.cli_world import LEASEHOLD, PATIENCE, Workers


def deployment(name="app", replicas=1, **container):
    pod = {"containers": [{"name": "c", "image": "i", "command": ["entrypoint"], **container}]}
    return json.dumps({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": {
        "replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": {"metadata": {"labels": {"app": name}}, "spec": pod}}})


def probe(*command):
    return {"exec": {"command": command}, "periodSeconds": 1, "failureThreshold": 1, "timeoutSeconds": 600}


@pytest.mark.parametrize("kind", ["startup", "liveness", "readiness"])
def test_an_exec_probe_is_a_variable(kind):
    variable = f"name: LEASEHOLD_{kind.upper()}_PROBE"
    output = inject(text=deployment(**{f"{kind}Probe": probe("pgrep", "-f", "daemon$")}))
    assert re.search(variable + r' value: \S*"daemon\$\$"', flat(output))
    assert "-probe" not in output
    assert inject(text=output) == output

    replaced = inject(f'--{kind}-probe={{"tcpSocket":{{"port":1}}}}', text=output)
    assert "-probe" in replaced
    assert variable not in replaced


def test_a_second_pass_moves_a_probe_from_the_command_line():
    option = "--liveness-probe=" + json.dumps(probe("own"))
    output = inject(text=deployment(command=["/.leasehold/bin/leasehold", "run", "app", option, "--stop-signal=TERM", "--", "work", "--liveness-probe=its"]))
    assert "LEASEHOLD_LIVENESS_PROBE" in output
    assert re.findall("--liveness-probe.*", output) == ["--liveness-probe=its"]


@pytest.mark.parametrize(("command", "is_warned"), [
    (["pgrep", "-f", "kong"], True),  # the group
    (["pgrep", "-af", "celery worker"], True),
    (["/usr/bin/pgrep", "--full", "celery.*worker"], True),
    (["sh", "-c", "pgrep -f celery >/dev/null"], True),
    (["sh", "-c", 'pgrep -l -f "celery worker"'], True),
    (["sh", "-c", "ps aux | grep '[c]elery'"], True),
    (["sh", "-c", "pgrep -f $NAME"], True),
    (["pgrep", "-f", "kong start"], False),
    (["sh", "-c", "pgrep -f 'celery beat'"], False),
    (["pgrep", "-f", "^celery"], False),
    (["pgrep", "celery"], False),
    (["grep", "-q", "celery", "/status"], False),
    (["pgrep"], False),
])
def test_a_pattern_that_still_finds_leasehold_is_warned_of(command, is_warned):
    done = call(IMAGE, text=deployment("my-kong", command=["celery"], args=["worker"], livenessProbe=probe(*command)))
    assert (done.returncode, "livenessProbe may never fail" in done.stderr) == (0, is_warned), done.stderr


class Pgrep(Workers):
    def test_the_probe_fails_without_its_process(self):
        """Starts the command and the variables of the output, without the options that need a Pod."""
        output = inject(text=deployment(livenessProbe=probe("pgrep", "-f", f"daemon-{os.getpid()}-x")))
        options = re.findall(r"(--liveness-probe=\{.*\})", output)
        variables = dict(re.findall(r"name: (LEASEHOLD_LIVENESS_PROBE)\s+value: .(\{.*\})", output))
        done = subprocess.run([LEASEHOLD, "run", "app", *(option.replace('\\"', '"') for option in options), "--", "sleep", "1000"],
                              env={**self.environment, **{name: value.replace('\\"', '"') for name, value in variables.items()}},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("the liveness probe of the worker has failed", done.stderr)


def test_a_workload_that_is_switched_off_stays_so():
    off = inject("--replicas=3", text=deployment(replicas=0))
    assert off == inject("--replicas=3", text=deployment()).replace("replicas: 3", "replicas: 0")
    assert inject(text=off) == inject("--replicas=3", text=off) == off


def test_a_second_workload_needs_a_second_pass():
    text = deployment("a") + "\n" + deployment("b")
    assert "pipe the output" in refusal("--workload=a", "--workload=b", text=text)
    assert "--container is given more than once" in refusal("--workload=a", "--container=d", "--container=c", text=text)
    assert inject("--workload=b", text=inject("--workload=a", "--workload=a", text=text)).count("name: leasehold-install") == 2


def test_the_help_says_what_output_selects():
    assert "--output FORMAT format of Leasehold's log in the Pods" in flat(call("--help").stdout)
    assert "- --output=json" in inject("-o", "json")
