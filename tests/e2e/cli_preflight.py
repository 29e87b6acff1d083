"""What `leasehold preflight` prints, and what the command of its Pod finds. tests/node/preflight.py runs that Pod on a node."""
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import socket
import struct
import subprocess
import tempfile
import time

import pytest
from support import LEASEHOLD
from support.process import alone
from support.proxy import Proxy
from support.server import DevServer, free_port

PROBE = {"httpGet": {"path": "/", "port": 80}}
CONTAINER = {"name": "web", "image": "web:1", "command": ["web"], "args": ["--port=80"], "ports": [{"containerPort": 80, "hostPort": 80}],
             "readinessProbe": PROBE, "lifecycle": {"preStop": {"exec": {"command": ["drain"]}}},
             "resources": {"limits": {"memory": "1Gi", "example.com/gpu": 1}, "claims": [{"name": "gpu"}]},
             "volumeDevices": [{"name": "block", "devicePath": "/dev/data"}],
             "volumeMounts": [{"name": name, "mountPath": f"/{name}"} for name in ("data", "scratch", "settings", "disk")]}
TERM = {"topologyKey": "zone", "labelSelector": {"matchLabels": {"app": "web"}}}
POD = {"containers": [CONTAINER, {"name": "proxy", "image": "proxy:1"}], "initContainers": [{"name": "migrate", "image": "web:1"}],
       "priorityClassName": "high", "priority": 1000, "hostname": "web", "subdomain": "web", "nodeSelector": {"pool": "good"},
       "imagePullSecrets": [{"name": "registry"}], "securityContext": {"runAsUser": 1000},
       "resourceClaims": [{"name": "gpu", "resourceClaimName": "gpu"}], "readinessGates": [{"conditionType": "balancer"}],
       "topologySpreadConstraints": [{"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule", **TERM}],
       "affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [TERM]}, "nodeAffinity": {}},
       "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}, {"name": "scratch", "emptyDir": {}},
                   {"name": "settings", "configMap": {"name": "settings"}}, {"name": "disk", "iscsi": {"lun": 0}},
                   {"name": "block", "ephemeral": {"volumeClaimTemplate": {}}}]}


def manifests(**pod: object) -> str:
    labels = {"app": "web"}
    metadata = {"name": "web", "namespace": "shop", "labels": labels}
    template = {"metadata": {"labels": labels, "annotations": {"prometheus.io/scrape": "true"}}, "spec": POD | pod}
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": [
        {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"selector": labels, "ports": [{"port": 80}]}},
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata | {"annotations": {"leasehold.dev/accept": "pre-stop"}},
         "spec": {"selector": {"matchLabels": labels}, "template": template}}]})


def call(command: str, text: str, *options: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([LEASEHOLD, command, "--image=leasehold:1", "--container=web", *options], input=text, capture_output=True, text=True, check=False)


def printed(command: str, text: str, *options: str) -> dict[str, str]:
    """The YAML of each kind."""
    done = call(command, text, *options)
    assert done.returncode == 0, done.stderr
    return {re.search(r"(?m)^kind: (\w+)", document)[1]: document for document in done.stdout.split("\n---\n")}


@pytest.mark.parametrize("is_converted", [False, True])
def test_the_objects_are_its_own(is_converted: bool) -> None:
    objects = printed("preflight", call("inject", manifests()).stdout if is_converted else manifests())
    assert list(objects) == ["ServiceAccount", "Role", "RoleBinding", "Pod"]
    for text in objects.values():
        assert 'metadata:\n  name: web-leasehold-preflight\n  namespace: shop\n  labels:\n    leasehold.dev/preflight: "yes"\n' in text + "\n"
        assert not re.search(r"(?m)app: web|web-leasehold$|prometheus|argocd", text)


@pytest.mark.parametrize("word", ["proxy", "migrate", "preStop", "priority", "ports:", "hostPort", "Claim", "claims", "iscsi", "volumeDevices", "gpu", "podAffinity",
                                  "podAntiAffinity", "topologySpread", "readinessGates", "hostname:", "subdomain", "mountPath: /data", "- run\n"])
def test_the_pod_has_nothing_that_could_disturb(word: str) -> None:
    assert word not in printed("preflight", manifests())["Pod"], f"the Pod has {word!r}"


def test_the_pod_keeps_what_decides_whether_it_can_run() -> None:
    pod = printed("preflight", manifests(), "--lease-duration=20s")["Pod"]
    for word in ("pool: good", "nodeAffinity", "name: registry", "runAsUser: 1000", "memory: 1Gi", "configMap", "image: leasehold:1", "leasehold-release",
                 "--lease-duration=20s", "restartPolicy: Never", "value: /data:/scratch:/disk\n"):
        assert word in pod
    assert pod.count("Probe:") == pod.count("initialDelaySeconds: 600") == 2


@pytest.mark.parametrize("is_converted", [False, True])
def test_the_installer_starts_no_entrypoint(is_converted: bool) -> None:
    lines = r" +command:\n +- leasehold\n +env:\n +- name: PATH\n +value: /:/usr/local/bin:/usr/bin:/bin\n"
    text = call("inject", manifests()).stdout if is_converted else manifests()
    assert re.search(lines, printed("preflight", text)["Pod"])


def test_the_role_has_the_rules_of_the_conversion() -> None:
    def rules(text: str) -> str:
        return re.search(r"(?s)\nrules:\n.*?(?=\n---)", text)[0]
    converted = call("inject", "\n---\n".join(map(json.dumps, json.loads(manifests())["items"])), "--slots=2").stdout
    assert rules(call("preflight", manifests(), "--slots=2").stdout) == rules(converted)


def test_the_account_of_the_application_is_used_and_not_replaced() -> None:
    objects = printed("preflight", manifests(serviceAccountName="shop"))
    assert "ServiceAccount" not in objects
    assert "serviceAccountName: shop\n" in objects["Pod"] and objects["RoleBinding"].endswith("- kind: ServiceAccount\n  name: shop")


def test_it_refuses_what_inject_refuses() -> None:
    done = call("preflight", manifests(), "--replicas=3", "--http=localhost:1")
    assert (done.returncode, done.stdout) == (1, "")
    assert done.stderr.startswith("leasehold preflight: ") and "  leasehold preflight --image" in done.stderr


def test_it_names_only_the_steps_that_the_check_needs() -> None:
    assert "next step" not in call("preflight", manifests()).stderr
    said = call("preflight", manifests(), "--outlive=1h", "--outlive-key-file=/.leasehold/outlive/key").stderr
    assert said.count("next step") == 1 and "kubectl create secret generic web-outlive" in said


@pytest.mark.parametrize("field", ["subPath", "subPathExpr"])
def test_no_part_of_an_emptydir_is_mounted(field: str) -> None:
    mounts = [{"name": "scratch", "mountPath": "/etc/copy", field: "copy"}, {"name": "scratch", "mountPath": "/whole", field: ""},
              {"name": "settings", "mountPath": "/etc/settings", field: "settings"}]
    pod = printed("preflight", manifests(containers=[CONTAINER | {"volumeMounts": mounts}]))["Pod"]
    assert re.findall(r"mountPath: (/(?!var/run/secrets)\w.*)", pod) == ["/whole", "/etc/settings"]
    assert "value: /etc/copy:/whole\n" in pod


def test_only_preflight_names_a_new_account() -> None:
    done, converted = call("preflight", manifests()), call("inject", manifests())
    assert done.returncode == 0
    assert re.search(r"warning: .* new service account web-leasehold: .* login first.* all Pods of that account get Leasehold's Role\n", done.stderr)
    assert "account" not in converted.stderr
    for text in converted.stdout, manifests(serviceAccountName="shop"), manifests(serviceAccountName="default"):
        assert "new service account" not in call("preflight", text).stderr


@pytest.mark.parametrize("command", ["preflight", "inject"])
def test_a_port_of_the_node_is_named_unless_the_user_has_chosen_it(command: str) -> None:
    done = call(command, manifests(hostNetwork=True))
    assert done.returncode == 0 and "warning: with hostNetwork, the Pods need port 14040" in done.stderr
    assert "hostNetwork" not in call(command, manifests(hostNetwork=True), "--http=:14041").stderr
    assert "hostNetwork" not in call(command, manifests(hostNetwork=False)).stderr


# ---- in the Pod ----


@pytest.fixture(scope="module")
def server():
    with DevServer(LEASEHOLD) as dev:
        yield dev.url


def check(url: str, *words: str, command: str = "__preflight", folder: object = "/", **variables: str) -> tuple[int, str]:
    done = subprocess.run([LEASEHOLD, command, "web", f"--server={url}", "--timeout=60s", *words], cwd=folder, env={"PATH": os.environ["PATH"], **variables},
                          capture_output=True, text=True, check=False)
    return done.returncode, done.stdout + done.stderr


def test_cmd_is_found_and_not_started(server: str, tmp_path: pathlib.Path) -> None:
    code, said = check(server, "--", "touch", str(tmp_path / "started"))
    assert code == 0 and re.search(r"ok    command: /\S+/touch can be executed\nok    preflight: no check has failed\n$", said), said
    assert not (tmp_path / "started").exists()
    assert subprocess.run([LEASEHOLD, "status", "web", f"--server={server}"], capture_output=True, check=False).returncode == 4  # no lock


def test_it_warns_if_no_stop_signal_is_known(server: str) -> None:
    assert "warn  stop: the Pod has not learned" in check(server, "--", "true")[1]
    for code, said in (check(server, "--stop-signal=TERM", "--", "true"), check(server, "--", "true", LEASEHOLD_STOP_SIGNAL="INT"),
                       check(server, "--", "true", command="doctor")):
        assert code == 0 and " stop: " not in said, said


@pytest.mark.parametrize(("words", "reason"), [(("--", "no-such-program"), "no-such-program is in no directory of PATH"),
                                               (("--", "/etc/passwd"), "/etc/passwd cannot be executed"),
                                               (("--run-as=no-such-user", "--", "true"), "--run-as: ")])
def test_what_run_would_refuse_fails_the_preflight_and_makes_doctor_warn(server: str, words: tuple[str, ...], reason: str) -> None:
    code, said = check(server, *words)
    assert code == 1 and f"fail  command: {reason}" in said and "fail  preflight: " in said, said
    code, said = check(server, *words, command="doctor")
    assert code == 0 and f"warn  command: {reason}" in said and "preflight" not in said, said


@pytest.mark.parametrize(("cmd", "folder", "path", "may_be_there"), [
    ("/usr/lib/web", "/", "/bin", True), ("./web", "/usr/lib", "/bin", True), ("usr/lib/web", "/", "/bin", True), ("web", "/", "/bin:/data/bin", True),
    ("/.venv/bin/web", "/", "/bin", True), ("../lib/web", "/usr/bin", "/bin", True), (".usr/lib/web", "/", "/bin", False),
    ("/usr/libexec/web", "/", "/bin", False), ("./web", "/usr", "/bin", False), ("web", "/usr/lib", "/bin", False),
    ("../sbin/web", "/usr/bin", "/bin", False), ("/../usr/.//lib/web", "/", "/bin", True), ("web", "/usr/lib", "/bin:", True)])
def test_cmd_on_a_volume_is_no_fault(server: str, cmd: str, folder: str, path: str, may_be_there: bool) -> None:
    _, said = check(server, "--", cmd, folder=folder, PATH=path, _LEASEHOLD_MISSING_FOLDERS="/data/:/usr/lib:/.venv")
    assert (f"warn  command: {cmd} is not checked" in said, "fail  command" in said) == (may_be_there, not may_be_there), said


@pytest.mark.parametrize(("cmd", "mount", "may_be_there"), [
    ("web", "bin/web", True), ("web", "bin/website", False),  # a volume of one file
    ("absolute", "data", True), ("relative", "data", True), ("./current/web", "data", True), ("./data/web", "current", True),
    ("broken", "bin", True), ("broken", "data", False), ("loop", "data", False)])
def test_links_are_followed_to_a_volume(server: str, tmp_path: pathlib.Path, cmd: str, mount: str, may_be_there: bool) -> None:
    (tmp_path / "bin").mkdir()
    links = {"bin/absolute": tmp_path / "data/web", "bin/relative": "../current/web", "current": "data", "bin/broken": "/missing", "bin/loop": "loop"}
    for link, target in links.items():
        (tmp_path / link).symlink_to(target)
    _, said = check(server, "--", cmd, folder=tmp_path, PATH=str(tmp_path / "bin"),
                    _LEASEHOLD_MISSING_FOLDERS=str(tmp_path / mount))
    assert (f"warn  command: {cmd} is not checked" in said, "fail  command" in said) == (may_be_there, not may_be_there), said


def test_a_server_out_of_reach_fails_the_check_after_20_s() -> None:
    def fails(port: int) -> None:
        began = time.monotonic()
        code, said = check(f"http://127.0.0.1:{port}", "--timeout=200ms", "--", "true")
        assert code == 1 and "fail  preflight: " in said, said
        assert re.search(r"fail .* allow egress .* the application's Pods, and also .* label leasehold.dev/preflight\n", said), said
        assert time.monotonic() - began >= 20

    with socket.create_server(("127.0.0.1", 0)) as silent, concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(fails, (free_port(), silent.getsockname()[1])))
    code, said = check(f"http://127.0.0.1:{free_port()}", "--", "true", command="doctor")
    assert code == 1 and "preflight" not in said, said


def test_the_check_waits_for_a_late_network(server: str) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener, concurrent.futures.ThreadPoolExecutor() as pool:
        checked = pool.submit(check, f"http://127.0.0.1:{listener.getsockname()[1]}", "--lease-duration=10m", "--", "true")
        listener.settimeout(60)
        listener.accept()[0].close()
        with Proxy(int(server.rpartition(":")[2]), listener.dup()):
            code, said = checked.result()
    assert code == 0 and "egress" not in said, said


@pytest.mark.parametrize(("command", "status", "expected"), [("__preflight", 503, 0), ("__preflight", 401, 1), ("doctor", 503, 1)])
def test_only_the_check_retries_and_only_what_can_pass(command: str, status: int, expected: int) -> None:
    with DevServer(LEASEHOLD, "--enable-faults") as dev:
        dev.fault(action="refuse", code=status, count=2)
        code, said = check(dev.url, "--lease-duration=10m", "--", "true", command=command)
    assert (code, "fail  server: " in said) == (expected, bool(expected)), said


def test_a_dead_webhook_fails_the_check() -> None:
    with DevServer(LEASEHOLD, "--enable-faults") as dev:
        dev.fault(action="refuse", code=500, verb="create", resource="leases")
        code, said = check(dev.url, "--lease-duration=10m", "--", "true")
    assert code == 1 and "fail  write: " in said and "fail  preflight: " in said, said


def test_a_healthy_check_warns_only_of_the_node_even_with_an_old_server() -> None:
    with DevServer(LEASEHOLD, "--enable-faults") as dev:
        dev.fault(action="refuse", code=404, skip=1, count=1)  # the SelfSubjectReview, which follows /version
        code, said = check(dev.url, "--lease-duration=10m", "--stop-signal=TERM", "--", "true")
    assert "  identity: " not in said, said
    assert code == 0 and set(re.findall(r"(?m)^warn  (\w+)", said)) <= {"memory", "priority", "freezer"}, said


NOBODY = ("--reuid=65534", "--regid=65534", "--clear-groups")
AS_PID_1 = (*alone(), "setpriv")


@pytest.mark.skipif(os.geteuid() != 0 or not alone(), reason="needs root, and namespaces")
@pytest.mark.parametrize(("container", "options", "advice"), [
    (NOBODY, (), "give --allow-new-privs"), (NOBODY, ("--allow-new-privs",), None), ((), ("--run-as=65534:65534",), "give --allow-new-privs"),
    (("--no-new-privs",), (), None),
    ((*NOBODY, "--no-new-privs"), (), "give --allow-new-privs, and also set allowPrivilegeEscalation: true"),
    ((*AS_PID_1, *NOBODY), (), None), ((*AS_PID_1, *NOBODY, "--no-new-privs"), (), "set allowPrivilegeEscalation: true")])
def test_file_capabilities_are_named_if_run_loses_them(container: tuple[str, ...], options: tuple[str, ...], advice: str | None) -> None:
    with DevServer(LEASEHOLD) as dev, tempfile.TemporaryDirectory() as folder:  # other users cannot reach tmp_path
        os.chmod(folder, 0o755)
        leasehold, grep = shutil.copy(LEASEHOLD, folder), shutil.copy(shutil.which("grep"), folder)
        os.setxattr(grep, "security.capability", struct.pack("<5I", 0x2000001, 1 << 10, 0, 0, 0))  # cap_net_bind_service=ep
        checked, worked = (subprocess.run(["setpriv", *container, leasehold, command, "web", f"--server={dev.url}", "--lease-duration=10m", *options,
                                           "--", grep, "CapEff", "/proc/self/status"], cwd="/", env={"PATH": os.environ["PATH"]},
                                          capture_output=True, text=True, check=True).stdout for command in ("__preflight", "run"))
    assert re.findall(r"warn  command: .* file capabilities; .*if it needs them, (.*)", checked) == ([advice] if advice else []), checked
    assert (int(worked.split()[1], 16) == 0) == bool(advice), worked
