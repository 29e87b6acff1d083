"""deploy/leasehold-in-docker.sh, installed as in docs/reference/install.md (`make node-test ONLY=laptop`)."""
import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import urllib.parse
from collections.abc import Iterator

from guides import await_only_ready_pods, guides
from images import STATIC
from interop.realserver import REPOSITORY
from live_pod import DEPLOYMENT, LABEL, finish
from page import PATIENCE_S, Page
from place import Place, ensure
from podman import install_docker
from support.process import wait_for

IMAGE = f"--image={STATIC}"
COMMAND = re.compile(r"(?m)(?:^|[(|] ?|&& +|^ +)leasehold [a-z]")
# The sections that have a command of Leasehold, by the test that runs them.
CAMPAIGNING = {"README.md": {"Leasehold"}, "docs/install.md": {"With a compiler"}}
OF_GUIDES = {"README.md": {"Which way to choose"},
             "docs/inject.md": {"Check first", "Convert your Deployment", "Check the result", "End with a drill"},
             "docs/operating.md": {"A good rollout", "A broken rollout"}}
OF_COMMANDS = {"docs/inject.md": {"A container without a command"}, "docs/operating.md": {"See who leads", "Read the log", "Hand over before maintenance"}}


class Laptop:
    """All pages of the place find the wrapper in ~/bin."""

    def __init__(self, place: Place) -> None:
        self.place, self.page = place, Page(place, "docs/reference/install.md")
        self.home = self.page.folder
        (self.home / "deploy").symlink_to(REPOSITORY / "deploy")
        self.run("set -e\n" + self.page.fences("On a Mac", "sh")[0])
        (self.home / "deploy").unlink()
        (self.home / "bin/kubectl").symlink_to(place.node.programs / "kubectl")
        install_docker(place.node, self.home / "engine", self.home / "bin/docker")

    def run(self, script: str, status: int = 0) -> str:
        done = self.page.run(script)
        ensure(done.returncode == status, f"{script}: {done.returncode}: {done.stdout}")
        return done.stdout

    def calls(self) -> list[str]:
        return (self.home / "engine/calls").read_text().splitlines()

    @contextlib.contextmanager
    def job(self, script: str) -> Iterator[subprocess.Popen[str]]:
        """It has a process group, as in a terminal."""
        environment = {"PATH": f"{self.home}/bin:{os.environ['PATH']}", "HOME": str(self.home), "KUBECONFIG": str(self.place.node.kubeconfig()),
                       "LEASEHOLD_NAMESPACE": self.place.name}
        with subprocess.Popen(["env", "--default-signal", "bash", "-c", f"exec {script}"], cwd=self.home, env=environment, start_new_session=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            try:
                yield process
            finally:
                if process.poll() is None:
                    os.killpg(process.pid, signal.SIGINT)

    def await_kubeconfig(self) -> str:
        """That of the running container."""
        def found() -> list[str]:
            return [text for file in self.home.glob(".leasehold.*/[0-9]*") if "server:" in (text := file.read_text())]
        wait_for(found, "the container's kubeconfig", PATIENCE_S, 0.2)
        return found()[0]

    def await_cleanup(self, kubeconfig: str = "") -> None:
        wait_for(lambda: not list(self.home.glob(".leasehold.*")), "the copies to go", PATIENCE_S, 0.2)
        if kubeconfig:
            wait_for(lambda: not is_open(proxy_of(kubeconfig).port), "the proxy to end", PATIENCE_S, 0.2)


def proxy_of(kubeconfig: str) -> urllib.parse.SplitResult:
    return urllib.parse.urlsplit(re.findall(r'server: "(.*)"', kubeconfig)[0])


def is_open(port: int | None) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def laptop_guides(place: Place) -> Iterator[None]:
    laptop = Laptop(place)
    yield from guides(place)
    for words in "preflight --live app.yaml", "inject --live app.yaml", "status reports", "transfer reports":
        ensure(any(f"{STATIC} {words}" in call for call in laptop.calls()), f"`{words}` has not used the wrapper")
    laptop.await_cleanup()


# ---- without a cluster ----


def commands_of(name: str) -> dict[str, list[str]]:
    """The fences that call Leasehold, by their heading."""
    parts = re.split(r"(?m)^#+ (.*)\n", (REPOSITORY / name).read_text())
    fences = {heading: [one for one in re.findall(r"(?s)```sh\n(.*?)```", text) if COMMAND.search(one)] for heading, text in zip(parts[1::2], parts[2::2], strict=True)}
    return {heading: found for heading, found in fences.items() if found}


def laptop_offline(place: Place) -> None:
    laptop = Laptop(place)
    for name in "README.md", "docs/install.md", "docs/inject.md", "docs/operating.md":
        tested = {heading for test in (CAMPAIGNING, OF_GUIDES, OF_COMMANDS) for heading in test.get(name, ())}
        ensure(set(commands_of(name)) == tested, f"{name} has commands in {set(commands_of(name))}, but the tests run {tested}")
    campaigning = [fence for name, headings in CAMPAIGNING.items() for heading in headings for fence in commands_of(name)[heading]]
    for script in *campaigning, "leasehold candidate reports", "leasehold sidecar reports":
        ensure("this wrapper cannot run" in laptop.run(script, 2), script)

    (laptop.home / "bin/kubectl").unlink()
    (laptop.home / "bin/kubectl").symlink_to(shutil.which("false") or "")
    (laptop.home / "folder").mkdir()
    for file in "app.yaml", 'a, "b" *.yaml':
        (laptop.home / file).write_text(DEPLOYMENT)
        (laptop.home / file).chmod(0o600)
    for script in (f"leasehold inject {IMAGE} <app.yaml",
                   f"leasehold inject {IMAGE} a,*.yaml",
                   f"cd folder; leasehold inject ../app.yaml {IMAGE}",
                   f"leasehold inject folder/../app.yaml {IMAGE}",
                   f"mkdir -p folder/deeper; leasehold inject $PWD/folder/deeper/../../app.yaml {IMAGE}",
                   f"echo next | {{ leasehold inject ~/app.yaml {IMAGE}; cat; }}",
                   f"leasehold preflight {IMAGE} -- worker --live <app.yaml",
                   "leasehold status --help"):
        assert_like_binary(laptop, script)
    assert_like_binary(laptop, f"leasehold inject missing.yaml {IMAGE}", 1)
    assert_like_binary(laptop, "leasehold inject --unknown", 2)
    laptop.run(f"bash --posix bin/leasehold inject app.yaml {IMAGE} && bash --posix bin/leasehold version")
    ensure(all("--network=none" in call for call in laptop.calls()), laptop.calls())
    laptop.await_cleanup()


def assert_like_binary(laptop: Laptop, script: str, status: int = 0) -> str:
    script = f"({script}) 2>errors; status=$?; cat errors; exit $status"  # an engine does not keep the order of stdout and stderr
    wrapped = laptop.run(script, status)
    direct = laptop.run(f"PATH={laptop.place.node.leasehold.resolve().parent}:$PATH\n{script}", status)
    ensure(wrapped == direct, f"{script}: the wrapper prints\n{wrapped}\nbut the binary\n{direct}")
    return wrapped


# ---- with a cluster ----


def laptop_commands(place: Place) -> None:
    """The commands of the pages that laptop_guides leaves out, and Helm."""
    laptop, inject, operating = Laptop(place), Page(place, "docs/inject.md"), Page(place, "docs/operating.md")
    (laptop.home / "app.yaml").write_text(DEPLOYMENT)
    [without_command] = inject.fences("A container without a command", "sh")
    laptop.run(f"leasehold inject app.yaml {IMAGE} --replicas 2 | kubectl apply -f -")
    await_only_ready_pods(place, 2)
    laptop.run(without_command.replace("kubectl apply", "kubectl apply --dry-run=server"))  # the image has no nginx

    ensure(place.holder() in laptop.run(*operating.fences("See who leads", "sh")), "status names no leader")
    laptop.run(operating.fences("Read the log", "sh")[-1].replace(" --follow", ""))
    [standby] = place.names() - {place.holder()}
    [transfer] = operating.fences("Hand over before maintenance", "sh")
    printed = laptop.run(re.sub(r"--to \S+", f"--to {standby}", transfer))  # a slow handover adds a line on stderr
    ensure(any(line.startswith(standby) for line in printed.splitlines()), f"transfer names another leader: {printed}")
    laptop.run("leasehold resign reports")
    findings = laptop.run("leasehold doctor reports")
    ensure("ok    tls" in findings, findings)
    assert_like_binary(laptop, "leasehold status missing", 4)
    assert_like_binary(laptop, "echo next | { leasehold status -o name; cat; }")
    laptop.run("http_proxy=http://127.0.0.1:1 HTTP_PROXY=http://127.0.0.1:1 no_proxy=other bash --posix bin/leasehold status reports")

    (laptop.home / "chart/templates").mkdir(parents=True)
    (laptop.home / "chart/Chart.yaml").write_text("{apiVersion: v2, name: reports, version: 1.0.0}")
    (laptop.home / "chart/templates/app.yaml").write_text(DEPLOYMENT)
    uid = place.field("deployment/reports", "{.metadata.uid}")  # only --live prints it
    arguments = " ".join(f"'--post-renderer-args={word}'" for word in ("--live", f"--namespace={place.name}", IMAGE, "--", "two words"))
    for helm in ("helm3 template chart --post-renderer=leasehold --post-renderer-args=inject",
                 f"helm4 plugin install {REPOSITORY}/deploy/helm-plugin; helm4 template chart --post-renderer=leasehold"):
        output = laptop.run(f"PATH=$PATH:{place.node.tools}/bin; {helm} {arguments}")
        ensure(uid in output and "two words" in output, output)
    laptop.await_cleanup()


def laptop_contexts(place: Place) -> None:
    """The printed commands name the user's files, context and namespace."""
    laptop = Laptop(place)
    (laptop.home / "my app.yaml").write_text(DEPLOYMENT)
    laptop.run("kubectl apply -f 'my app.yaml'")
    place.rolled_out(patience_s=PATIENCE_S)
    config = json.loads(laptop.run("kubectl config view --raw -o json"))
    config["contexts"].append({"name": "arn:a/b c", "context": config["contexts"][0]["context"] | {"namespace": place.name}})
    (laptop.home / "my config").write_text(json.dumps(config))

    inject = f"leasehold inject --live 'my app.yaml' {IMAGE}"
    for script in (f"unset KUBECONFIG LEASEHOLD_NAMESPACE; {inject} --kubeconfig 'my config' --context 'arn:a/b c'",
                   f"unset LEASEHOLD_NAMESPACE; KUBECONFIG='my config' {inject} --conte='arn:a/b c'",
                   f"LEASEHOLD_KUBECONFIG=~/'my config' LEASEHOLD_CONTEXT='arn:a/b c' {inject}",
                   f"unset LEASEHOLD_NAMESPACE; leasehold inject --live {IMAGE} -n {place.name} <'my app.yaml'"):
        ensure(f"namespace {place.name}: first step" in assert_like_binary(laptop, script), script)
    ensure("missing" in laptop.run("leasehold status --context missing", 1), "the error does not name the context")

    clean = "unset KUBECONFIG LEASEHOLD_NAMESPACE; unset -f kubectl\n"
    findings = laptop.run(f"{clean}leasehold preflight --live 'my app.yaml' {IMAGE} --kubeconfig='my config' --context='arn:a/b c'")
    printed = re.findall(r"leasehold inject --live [^`\n]*", findings)
    ensure(printed and "kubectl" in printed[-1], findings)
    laptop.run(clean + printed[-1])
    ensure("leasehold" in place.field("deployment/reports", "{.spec.template.spec.containers[*].command}"), f"{printed[-1]} has not converted")
    laptop.await_cleanup()


def assert_proxy_refuses(place: Place, kubeconfig: str) -> None:
    proxy, here = proxy_of(kubeconfig), f"/api/v1/namespaces/{place.name}"

    def answer(method: str, path: str, host: str = proxy.netloc) -> tuple[int, str]:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", proxy.port, timeout=PATIENCE_S)) as connection:
            connection.request(method, path, headers={"Host": host})
            response = connection.getresponse()
            return response.status, response.read().decode().strip()

    refusal = 403, "Forbidden"  # the API server would answer with JSON
    for path in f"{here}/pods", "/api/v1/namespaces/secrets/pods":
        ensure(answer("GET", proxy.path + path)[0] == 200, f"the proxy refuses {path}")
    for path in (f"{here}/secrets", f"{here}/secrets/a", "/api/v1/secrets", f"/api/v1/watch/namespaces/{place.name}/secrets?timeoutSeconds=1",
                 f"{here}/serviceaccounts/default/token", f"{here}/pods/a/exec", f"{here}/pods/a/attach", f"{here}/pods/a/portforward",
                 "/api/v1/nodes/a/proxy/exec"):
        for method in "GET", "POST":
            ensure(answer(method, proxy.path + path) == refusal, f"the proxy passes {method} {path}")
    ensure(answer("GET", f"{here}/pods")[0] == 404, "the proxy answers without its path")
    ensure(answer("GET", f"{proxy.path}{here}/pods", "other.example.com") == refusal, "the proxy answers for another host")


def laptop_proxy(place: Place) -> None:
    """The proxy lives as long as the command, and so lets the check remove its objects after Ctrl-C, or when the terminal closes."""
    def objects() -> str:
        return place.kubectl("get", "pods,roles,rolebindings,serviceaccounts", "-l", LABEL, "-o", "name")

    laptop = Laptop(place)
    (laptop.home / "app.yaml").write_text(DEPLOYMENT + "      schedulerName: absent\n")
    for number in signal.SIGINT, signal.SIGHUP:
        with laptop.job(f"leasehold preflight --live app.yaml {IMAGE}") as check:
            kubeconfig = laptop.await_kubeconfig()
            wait_for(lambda: "pod/" in objects(), "the Pod of the check", PATIENCE_S, 0.3)
            os.killpg(check.pid, number)
            finish(check, 128 + number)
        ensure(not objects(), f"{number.name} has left {objects()}")
        laptop.await_cleanup(kubeconfig)

    with laptop.job(f"leasehold watch reports --kubeconfig {place.node.kubeconfig()}") as watch:
        kubeconfig = laptop.await_kubeconfig()
        assert_proxy_refuses(place, kubeconfig)
        ensure(watch.stdout and watch.stdout.readline(), "watch has printed nothing")
        [folder] = laptop.home.glob(".leasehold.*")
        ensure(folder.stat().st_mode & 0o077 == 0, "other accounts can read the copies")
        ensure([file.read_text() for file in folder.glob("[0-9]*")] == [kubeconfig] and "user" not in kubeconfig, "the container gets credentials")
        ensure(proxy_of(kubeconfig).path not in "".join(laptop.calls()), "the arguments of Docker have the path")
        watch.terminate()
        watch.communicate(timeout=PATIENCE_S)
    laptop.await_cleanup(kubeconfig)


def laptop_ends(place: Place) -> None:
    """Container and proxy end with the command, however that ends. kubectl is a launcher that waits for the real one."""
    laptop = Laptop(place)
    (laptop.home / "bin/kubectl").unlink()
    (laptop.home / "bin/kubectl").write_text(f'#!/bin/sh\n{place.node.programs}/kubectl "$@"\nexit $?\n')
    (laptop.home / "bin/kubectl").chmod(0o755)
    mark = {"holder": "a", "nonce": "00000000000a0000", "transitions": 0, "leaseDurationMs": 3600000, "released": False, "token": "1"}
    (laptop.home / "lease.json").write_text(json.dumps({
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "reports", "annotations": {"leasehold.dev/term": json.dumps(mark)}},
        "spec": {"holderIdentity": "a", "leaseDurationSeconds": 3600, "leaseTransitions": 0, "renewTime": "2020-01-01T00:00:00.000000Z"}}))
    laptop.run("kubectl create -f lease.json --field-manager=leasehold")

    with laptop.job("leasehold release reports --holder-is-dead a") as release:
        kubeconfig = laptop.await_kubeconfig()
        ensure(release.stdout and "is declared dead" in release.stdout.readline(), "release has not warned")
        os.killpg(release.pid, signal.SIGINT)
        release.communicate(timeout=PATIENCE_S)
    ensure(place.holder() == "a", "the lease was released after Ctrl-C")
    laptop.await_cleanup(kubeconfig)

    # Docker's client dies of a broken pipe, and tells the container nothing. Podman's does the same when it is killed.
    with laptop.job("leasehold watch reports") as watch:
        kubeconfig = laptop.await_kubeconfig()
        ensure(watch.stdout and watch.stdout.readline(), "watch has printed nothing")
        watch.kill()
    wait_for(lambda: not laptop.run("docker ps --quiet").strip(), "the container to end", PATIENCE_S, 0.5)
    laptop.await_cleanup(kubeconfig)


TESTS = laptop_guides, laptop_commands, laptop_contexts, laptop_proxy, laptop_ends, laptop_offline
