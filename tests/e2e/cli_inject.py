"""`leasehold inject` as a command: its options, and what follows from those of `run`. tests/unit/inject has the manifests."""
import os
import pathlib
import pty
import re
import subprocess

import pytest
from support import BUILD
from support.version import VERSION

ROOT = pathlib.Path(__file__).resolve().parents[2]
APP = (ROOT / "deploy/app.yaml").read_text()
KEY_FILE = "--outlive-key-file=/.leasehold/outlive/key"
IMAGE = f"--image=REGISTRY/leasehold:{VERSION}"


def call(*words, text=APP, **variables):
    return subprocess.run([BUILD / "leasehold", "inject", *words], input=text, capture_output=True, text=True, check=False,
                          env={**os.environ, **variables})


def inject(*words, **more):
    done = call(IMAGE, *words, **more)
    assert done.returncode == 0, done.stderr
    return done.stdout


def refusal(*words, **more):
    done = call(IMAGE, *words, **more)
    assert done.returncode in (1, 2)
    assert done.stdout == ""
    return done.stderr


def flat(text):
    return " ".join(word for word in text.split() if word != "-")


def test_the_example_is_current():
    output = inject(ROOT / "deploy/app.yaml", text="")
    manual = (ROOT / "docs/inject.md").read_text()
    example = manual.partition("```yaml\n")[2].partition("```")[0]
    assert output == inject("-") == (ROOT / "deploy/app-injected.yaml").read_text()
    assert example == APP.partition("\n")[2]
    assert inject(text=example) == output
    assert "](../deploy/app-injected.yaml)" in manual


def test_this_machine_does_not_count():
    assert inject(LEASEHOLD_LOCK="configmap", LEASEHOLD_SLOTS="2", LEASEHOLD_CONFIG="/missing", KUBECONFIG="/missing") == inject()


@pytest.mark.parametrize(("options", "parts"), [
    ("--slots 2", ["resourceNames: reports reports-0 reports-1 verbs", "release reports-0 reports-1 --keep-running"]),
    ("--one-of a,b --selector app=reports", ["run --selector", "resourceNames: a b verbs", "pods verbs: list watch", "release a b --"]),
    ("--lock configmap", ["configmaps resourceNames: leaders verbs", "--keep-running --lock=configmap"]),
    ("--lock-name other", ["leases resourceNames: other verbs", "--keep-running --lock-name=other"]),
    ("--kubernetes-events --label-pod role=leader", ["events verbs: create", "pods verbs: patch"]),
    ("--drain-timeout 1m --cleanup /in/the/pod", ["terminationGracePeriodSeconds: 132"]),
    ("--http :9000 -vv --warm", ["containerPort: 9000", " -vv ", " --warm "]),
    ("--warm --warm-announces -- work --warm-announces", ['LEASEHOLD_WARM_ANNOUNCES value: "yes"', "-- work --warm-announces"]),
    ("--outlive 1h", ["--outlive=1h", "verbs: create"]),
    ("--outlive 0s", ["--outlive=0s"]),
    (f"--outlive 1h {KEY_FILE}", [KEY_FILE, "--outlive-address=:14040", "secretName: reports-outlive", "watch update ---"]),
    ("-- other 1", ['-- other "1" volumeMounts']),
])
def test_options_of_run(options, parts):
    output = inject(*options.split())
    for part in parts:
        assert part in flat(output)
    assert inject(text=output) == inject(*options.split(), text=output) == output


def test_an_option_replaces_the_source_of_its_variable():
    text = APP + "        env: [{name: LEASEHOLD_WARM_ANNOUNCES, valueFrom: {configMapKeyRef: {name: settings, key: announces}}}]\n"
    output = inject("--warm", "--warm-announces", text=text)
    assert "configMapKeyRef" not in output  # the API server rejects a variable with both a value and a source


def test_the_sidecar_gets_the_files_of_its_options():
    text = APP + "        volumeMounts: [{name: ca, mountPath: /ca}, {name: data, mountPath: /data}]\n"
    sidecar = inject("--certificate-authority=/ca/crt", text=text).partition("leasehold-release")[2]
    assert "mountPath: /ca" in sidecar
    assert "/data" not in sidecar


def test_a_second_pass_changes_only_what_is_given():
    first = inject("--warm", "--lease-duration=30s")
    assert inject("--replicas=3", text=first) == inject("--replicas=3", "--warm", "--lease-duration=30s")
    assert inject("--warm=no", "--image=new", text=first) == inject("--lease-duration=30s", "--image=new")
    announcing = inject("--warm-announces", text=first)
    assert "--warm-announces" not in announcing
    assert inject("--warm-announces=no", text=announcing) == first
    assert "different locks" in refusal("--lock-name=other", text=first)
    assert "Service" in refusal("--label-pod=c=d", text=inject("--label-pod=a=b"))


def readiness(text):
    """The path of the probe, minReadySeconds and --healthy-after."""
    found = (re.search(pattern, text) for pattern in (r"path: (/readyz.*)", r"minReadySeconds: (.*)", r"--healthy-after=(.*)"))
    return tuple(match and match[1] for match in found)


@pytest.mark.parametrize(("own", "options", "min_ready", "healthy_after"), [
    (0, "", "10", None),
    (0, "--healthy-after=200ms", "6", "200ms"),
    (3, "", "10", None),
    (10, "", "15", "10s"),
    (60, "--healthy-after=2s", "65", "2s"),
    (60, "--healthy-after=2m", "125", "2m"),
])
def test_old_pods_stay_until_the_proof(own, options, min_ready, healthy_after):
    three = inject("--replicas=3", *options.split(), text=APP + f"  minReadySeconds: {own}\n")
    assert readiness(three) == ("/readyz?worker", min_ready, healthy_after)
    assert inject(text=three) == inject("--replicas=3", *options.split(), text=three) == three

    one = inject("--replicas=1", text=three)
    assert readiness(one) == ("/readyz", str(int(min_ready) - 5), healthy_after)
    assert inject("--replicas=3", text=one) == three


@pytest.mark.parametrize(("own", "options"), [(0, ""), (60, ""), (0, "--healthy-after=1m"), (0, "--outlive=1h")])
def test_the_second_step_keeps_the_pod_of_the_first(own, options):
    def template(text):
        return re.search(r"(?m)^  template:\n(    .*\n)+", text)[0]
    original = APP + f"  minReadySeconds: {own}\n"
    first = inject(*options.split(), text=original)
    for text in original, first:
        assert template(inject("--replicas=3", *options.split(), text=text)) == template(first)


STRANDED = 'name: LEASEHOLD_UNREADY_IF_STRANDED value: "yes"'


@pytest.mark.parametrize("step", [(), ("--replicas=1",), ("--replicas=3",)])
def test_only_a_deployment_without_warm_reports_a_stranded_leader(step):
    assert flat(inject(*step)).count(STRANDED) == 1
    assert "--unready-if-stranded" not in inject(*step)
    assert "STRANDED" not in inject(*step, "--warm")
    assert "STRANDED" not in inject(*step, "--accept=stateful-set", text=APP.replace("kind: Deployment", "kind: StatefulSet"))


def test_a_second_pass_decides_again_about_a_stranded_leader():
    first = inject()
    assert "STRANDED" not in inject(text=first.replace("kind: Deployment", "kind: StatefulSet"))
    assert "STRANDED" not in inject("--warm", text=first)
    assert inject("--warm=no", text=inject("--warm", text=first)) == first


def test_the_user_can_keep_a_stranded_leader_ready():
    output = inject(text=APP + '        env: [{name: LEASEHOLD_UNREADY_IF_STRANDED, value: "no"}]\n')
    assert re.findall(r"STRANDED value: (\S+)", flat(output)) == ['"no"']
    assert "as a variable" in refusal("--unready-if-stranded")


def test_min_ready_seconds_follow_later_changes():
    three = inject("--replicas=3")
    assert readiness(inject("--healthy-after=1m", text=three)) == ("/readyz?worker", "65", "1m")
    assert readiness(inject(text=three.replace("minReadySeconds: 10", "minReadySeconds: 30"))) == ("/readyz?worker", "30", "25s")
    assert inject(text=three.replace("minReadySeconds: 10", "minReadySeconds: 0")) == three


@pytest.mark.parametrize(("options", "remedy"), [
    ("--image=", "needs --image"), ("a b", "one FILE"), ("/missing", "cannot read"), ("--replicas=0", "from 1 to"),
    ("-n x", "kubectl or Helm"), ("--context=x", "kubectl or Helm"), ("--token=x", "mount a Secret"), ("--config=/missing", "as options"),
    ("--identity=x", "omit it"), ("--http=127.0.0.1:1", "write :PORT"),
    ("--slots=2 --one-of=a", "cannot be used with"), ("--stop-signal=x", "not a signal"), ("--label-pod=app=x", "another key"),
    ("--outlive=1s", "at least"), ("--outlive=1h --lock=configmap", "needs a Lease"), ("--outlive-address=127.0.0.1:1", "write :PORT"),
    ("-- \udcff", "UTF-8"),
])
def test_bad_options(options, remedy):
    assert remedy in refusal(*options.split())


def commands(*words, **more):
    return [line.strip() for line in call(IMAGE, "--outlive=1h", KEY_FILE, *words, **more).stderr.splitlines() if line.startswith("  ")]


def test_outlive_needs_no_manual_step():
    done = call(IMAGE, "--replicas=3", "--outlive=1h")
    assert "kubectl create" not in done.stderr
    assert "secret:" not in done.stdout.lower()


def test_a_key_file_prints_the_commands_of_the_manual():
    key, lease = commands()
    assert f"{key}\n{lease}\n" in (ROOT / "docs/reference/outlive.md").read_text()
    assert commands("--outlive-key-file=/own") == [lease]
    assert commands("--slots=2") == [key, *(lease.replace("reports", name) for name in ("reports", "reports-0", "reports-1"))]
    assert commands(text=APP.replace("metadata:", "metadata:\n  namespace: ${LATER}", 1)) == [key, lease]
    key, lease = commands(text=APP.replace("metadata:", "metadata:\n  namespace: default", 1))
    assert f"#   {key}\n#   {lease}\n" in (ROOT / "deploy/outlive.yaml").read_text()
    assert "cannot name a Secret" in refusal("--outlive=1h", KEY_FILE, "--one-of=a", text=APP.replace("reports", "a b", 1))


@pytest.mark.parametrize(("kind", "name"), [("Lease", "reports"), ("Secret", "reports-outlive")])
def test_a_key_file_leaves_no_lease_or_key_to_a_tool(kind, name):
    assert f"kind: {kind}" not in inject("--outlive=1h", KEY_FILE) + (ROOT / "deploy/outlive.yaml").read_text()
    assert "pruning" in refusal("--outlive=1h", KEY_FILE, text=f"{APP}---\nkind: {kind}\nmetadata: {{name: {name}}}\n")


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
def test_a_key_file_warns_if_the_old_pod_ends_first(kind):
    original = APP.replace("Deployment", kind)
    for text in original, inject(text=original):
        assert "no worker runs" in call(IMAGE, "--outlive=1h", KEY_FILE, text=text).stderr
        assert "no worker runs" not in call(IMAGE, "--outlive=1h", KEY_FILE, "--replicas=3", text=text).stderr
        assert "no worker runs" not in call(IMAGE, "--outlive=1h", text=text).stderr


def lines_of(text):
    return sorted(text.splitlines())


def test_outlive_is_switched_on_and_off():
    off = inject("--replicas=3", "--outlive=0s")
    on = inject("--outlive=1h", KEY_FILE, text=off)
    assert lines_of(on) == lines_of(inject("--replicas=3", "--outlive=1h", KEY_FILE))
    assert inject("--outlive=0s", text=on) == inject(text=off) == off


def test_a_second_pass_keeps_the_key_file_unless_it_is_emptied():
    on = inject("--replicas=3", "--outlive=1h", KEY_FILE)
    assert inject("--outlive=2h", text=on) == on.replace("--outlive=1h", "--outlive=2h")
    assert "secretName" not in inject("--outlive-key-file=/own", text=on)

    without = inject("--outlive-key-file=", text=on)
    assert "--outlive=1h" in without and "key-file" not in without and "secretName" not in without
    assert "verbs: create" in flat(without)


def sync_options(text):
    """Those of the account, the Role and its binding."""
    return re.findall(r"sync-options: (.*)", text.partition("kind: Deployment")[0])


def test_argo_prunes_the_permissions_last():
    assert sync_options(inject()) == ["PruneLast=true"] * 3
    assert sync_options(inject(text=inject().replace("PruneLast", "Replace"))) == ["Replace=true,PruneLast=true"] * 3

    on = inject("--outlive=1h")
    assert sync_options(on) == ["PruneLast=true,Prune=false,Delete=false"] * 3
    earlier = on.replace("PruneLast=true,", "")
    assert sync_options(inject(text=earlier)) == ["Prune=false,Delete=false,PruneLast=true"] * 3
    for text in on, earlier, inject(text=earlier):
        assert sync_options(inject("--outlive=0s", text=text)) == ["PruneLast=true"] * 3


KEPT = "helm.sh/resource-policy: keep", "kustomize.toolkit.fluxcd.io/prune: disabled", "Prune=false,Delete=false"


def kept(text):
    return [re.search(r"^kind: (\w+)", document, re.MULTILINE)[1] for document in text.split("---\n") if all(mark in document for mark in KEPT)]


def test_outlive_keeps_the_permissions():
    done = call(IMAGE, "--outlive=1h")
    assert kept(done.stdout) == kept((ROOT / "deploy/outlive.yaml").read_text()) == ["ServiceAccount", "Role", "RoleBinding"]
    assert kept(inject()) == []


def test_outlive_keeps_the_account_of_the_application():
    app = APP + "      serviceAccountName: own\n"
    assert "own is not in the input" in call(IMAGE, "--outlive=1h", text=app).stderr

    account = "---\nkind: ServiceAccount\nmetadata: {name: %s, annotations: {argocd.argoproj.io/sync-options: Replace=true}}\n"
    on = inject("--outlive=1h", text=app + account % "own" + account % "other")
    own, other = map(flat, on.split("---\n")[-2:])
    assert "Replace=true,Prune=false,Delete=false helm.sh/resource-policy: keep" in own
    assert "keep" not in other
    assert inject(text=on) == on
    assert inject("--outlive=0s", text=on).count("resource-policy") == 1


def test_a_service_announces_a_rollout_that_the_policy_may_reject():
    text = APP + "---\nkind: Service\nmetadata: {name: s}\nspec: {selector: {app: reports}}\n"
    first = inject(text=text)
    assert "leasehold.dev/rollout" not in first
    assert "leasehold.dev/rollout: reports/RollingUpdate/3" in inject("--replicas=3", text=first)
    assert "leasehold.dev/rollout: reports/Recreate/2" in inject(text=text.replace("replicas: 1", "replicas: 2"))


def test_an_option_replaces_a_probe_that_run_rejects():
    text = APP + "        livenessProbe: {grpc: {port: 80}}\n"
    assert "use tcpSocket" in refusal(text=text)
    assert "grpc" not in inject('--liveness-probe={"tcpSocket":{"port":80}}', text=text).replace("grpc: null", "")


def test_limits():
    def with_probe(size):
        return APP + "        livenessProbe: {exec: {command: [" + "x" * (size - len('{"exec":{"command":[""]}}')) + "]}}\n"

    def with_ports(count):
        return APP + f"        args: ['{list(range(14040, 14040 + count))}']\n"

    inject(text=APP.replace("reports", "x" * 243, 1))
    assert "at most 243" in refusal(text=APP.replace("reports", "x" * 244, 1))
    inject(text=with_probe(32768))
    assert "to a script" in refusal(text=with_probe(32769))
    inject(text=with_ports(99))
    assert "--http=:PORT" in refusal(text=with_ports(100))


def test_the_plugin_reports_although_helm_discards_its_stderr():
    helm = ["sh", "-c", 'sh -c \'exec sh "$0" --image=i 2>/dev/null\' "$0"; exit $?', ROOT / "deploy/helm-plugin/inject.sh"]
    done = subprocess.run(helm, input=APP, capture_output=True, text=True, check=True, env={**os.environ, "PATH": f"{BUILD}:{os.defpath}"})
    assert done.stdout == inject("--image=i")
    assert "next step" in done.stderr


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_without_proc_the_plugin_reports_to_the_terminal(tmp_path):
    """A Mac has no /proc. A script replaces Leasehold here, because a build with a sanitizer needs /proc."""
    (tmp_path / "leasehold").write_text("#!/bin/sh\necho the reason >&2\n")
    (tmp_path / "leasehold").chmod(0o755)
    ours, theirs = pty.openpty()
    helm = ["setsid", "--wait", "--ctty", "unshare", "--mount", "sh", "-c", 'mount -t tmpfs none /proc && sh "$0" 2>/dev/null', ROOT / "deploy/helm-plugin/inject.sh"]
    subprocess.run(helm, stdin=theirs, check=True, env={"PATH": f"{tmp_path}:{os.environ['PATH']}"})
    os.write(theirs, b"end\n")
    with open(ours) as terminal, open(theirs):
        assert terminal.readline() == "the reason\n"
