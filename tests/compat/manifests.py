#!/usr/bin/env python3
"""The manifests of each version's `inject` work with the other version's binary, since a user can change the tool and the image separately.
A second pass of today's `inject` over old output gives Pods that replace the old ones, and can be rolled back.
The containers of a Pod run as processes here, with the command lines, variables and permissions that the manifests give them.

Usage: manifests.py BUILD OLD
"""
import concurrent.futures
import re
import subprocess
import sys
import time
from typing import Any

from injected import application, inject, pod_of
from routes import get
from support.overlap import Stamps, overlap
from support.process import alone, kill_at_one_blow, wait_for
from support.server import free_port
from world import Version, World, versions, world

ALWAYS = ("--replicas=3", "--renew-interval=1s", "--healthy-after=200ms")
# This lease never expires here, so only the sidecar can end the term of a killed leader. It switches the default of --outlive off.
LEASE = "--lease-duration=10m"
KEY_FILE = "--outlive-key-file=/.leasehold/outlive/key"
CASES = (("Deployment",), ("Deployment", "--outlive=0s"), ("Deployment", LEASE), ("Deployment", LEASE, "--outlive=1h", KEY_FILE),
         ("Deployment", LEASE, "--lock=configmap", "--kubernetes-events"), ("StatefulSet", LEASE, "--slots=1", "--accept=stateful-set"),
         ("Deployment", LEASE, "--label-pod="))
RESOURCES = ("leases", "configmaps", "pods", "events")
VERBS = ("get", "list", "watch", "create", "update", "patch")


class Pod:
    """Does the work of the kubelet. Each volume is a folder, and each port is a free one on loopback."""

    def __init__(self, w: World, spec: Any, name: str, image: Version) -> None:
        self.w, self.name, self.port, self.folder = w, name, free_port(), w.folder / name
        for volume in spec["volumes"]:
            (self.folder / volume["name"]).mkdir(parents=True)
            if "secret" in volume:
                (self.folder / volume["name"] / "key").write_text("0123456789abcdef")
        self.stamps_file = w.folder / f"{name}.stamps"
        self.stamps = Stamps(self.stamps_file)
        self.earlier: list[Any] = []
        w.put_pod(name)

        installer, sidecar = spec["initContainers"]
        self.install(installer, image)
        self.sidecar = self.start_sidecar(sidecar)
        self.container, = spec["containers"]
        self.run = self.start_container()

    def start_container(self) -> subprocess.Popen[bytes]:
        run = self.start(self.container, *alone())  # as PID 1, so that the sidecar knows that the worker ends with it
        self.w.ends.callback(run.kill)  # unshare ignores TERM
        return run

    def has_worked_twice(self) -> bool:
        """A former leader exits before it leads again, to get a new container."""
        if self.run.poll() is not None:
            self.earlier += self.stamps.read()  # the next worker can have the same pid, so it needs a new file
            self.stamps_file.unlink(missing_ok=True)
            self.stamps, self.run = Stamps(self.stamps_file), self.start_container()
        return len(self.work()) == 2

    def work(self) -> list[Any]:
        return [*self.earlier, *self.stamps.read()]

    def install(self, installer: Any, image: Version) -> None:
        """The image has the binary as /leasehold, which is its ENTRYPOINT. A `command` is searched in the container's PATH, and is argv[0]."""
        root = self.folder / "image"
        root.mkdir()
        (root / "leasehold").symlink_to(image.leasehold)
        folders = "".join(variable["value"] for variable in installer.get("env", []) if variable["name"] == "PATH").split(":")
        path = {"name": "PATH", "value": ":".join(f"{root}{folder}" for folder in folders)}
        assert self.start({"command": [str(root / "leasehold")], **installer, "env": [path]}).wait(60) == 0, "the installer has failed"

    def start_sidecar(self, sidecar: Any) -> subprocess.Popen[bytes]:
        """Its postStart hook may fail once."""
        hook = sidecar.get("lifecycle", {}).get("postStart")
        for _ in range(2):
            process = self.start(sidecar)
            if not hook or self.start({**sidecar, **hook["exec"]}).wait(60) == 0:
                return process
            process.terminate()
            process.wait(60)
        raise AssertionError("the sidecar's hook fails again and again")

    def value_of(self, variable: Any) -> str:
        """Each Pod has a revision of its own."""
        if "valueFrom" not in variable:
            return str(variable["value"])
        return {"metadata.name": self.name, "metadata.namespace": "default", "metadata.uid": f"uid-of-{self.name}", "status.podIP": "127.0.0.1",
                "metadata.labels['pod-template-hash']": self.name,
                "metadata.labels['controller-revision-hash']": self.name}[variable["valueFrom"]["fieldRef"]["fieldPath"]]

    def start(self, container: Any, *before: str) -> subprocess.Popen[bytes]:
        variables = {variable["name"]: self.value_of(variable) for variable in container.get("env", [])}

        def expand(word: str) -> str:
            for mount in container["volumeMounts"]:
                word = word.replace(mount["mountPath"], str(self.folder / mount["name"]))
            word = re.sub(r"(--outlive-address)=:\d+$", r"\1=127.0.0.1:0", word)  # free_port() reserves no port for UDP
            word = re.sub(r"=:\d+$", f"=127.0.0.1:{self.port}", word)
            return re.sub(r"\$\((\w+)\)", lambda name: variables[name[1]], word)
        return self.w.spawn(*before, *map(expand, container["command"] + container.get("args", [])), environment=variables)

    def passes(self, probe: str) -> bool:
        return get(f"http://127.0.0.1:{self.port}{self.container[probe]['httpGet']['path']}")[0] == 200

    def outlives(self) -> bool:
        return "leasehold_outlive_seconds" in get(f"http://127.0.0.1:{self.port}/metrics")[2]

    def serves(self, service: Any) -> None:
        def is_selected() -> bool:
            labels = self.w.request("GET", f"/api/v1/namespaces/default/pods/{self.name}")["metadata"]["labels"]
            return bool(service["spec"]["selector"].items() <= labels.items())
        wait_for(lambda: self.passes("livenessProbe") and self.passes("readinessProbe") and is_selected(), f"{self.name} to serve")
        wait_for(lambda: get(f"http://127.0.0.1:{self.port}/readyz")[0] == 200, f"the proof of {self.name}")  # in place of minReadySeconds


def enforce(w: World, role: Any) -> None:
    """The server forbids Leasehold each verb that the Role does not grant."""
    granted = {(resource, verb) for rule in role["rules"] for resource in rule["resources"] for verb in rule["verbs"]}
    for resource in RESOURCES:
        for verb in VERBS:
            if (resource, verb) not in granted:
                w.server.fault(action="refuse", code=403, resource=resource, verb=verb, user_agent="leasehold/")


def play(new: Version, tool: Version, image: Version, converts_again: bool, kind: str, *options: str) -> None:
    """A rollout changes the image, and with `converts_again` also the manifest. The new Pod proves itself and is killed, and its sidecar lets
    the old Pod lead again."""
    with world(new) as w:
        text, objects = inject(w, tool.leasehold, application(w, kind, new.build / "stamper", w.folder / "$(POD_NAME).stamps"), *ALWAYS, *options)
        again = inject(w, new.leasehold, text)[1] if converts_again else objects
        assert again.keys() == objects.keys(), f"a second pass of today's inject makes {list(again)} of {list(objects)}"
        assert again["Role/app-leasehold"]["rules"] == objects["Role/app-leasehold"]["rules"], "a second pass changes the permissions"
        if KEY_FILE in options:  # on an empty Lease, the first worker would wait for a lease duration
            assert w.run(tool.leasehold, "run", "app", "--", "true").returncode == 0
        enforce(w, objects["Role/app-leasehold"])

        is_off = LEASE in options or ("--outlive=0s" in options and tool == new)  # the old tool leaves that option out of its output
        pods = []
        for name, version, applied, writer in (("before", tool, objects, tool), ("after", image, again, new if converts_again else tool)):
            pods.append(Pod(w, pod_of(applied[f"{kind}/app"]), name, version))
            pods[-1].serves(applied["Service/app"])
            has_default = not is_off and version == writer == new
            assert pods[-1].outlives() == (has_default or KEY_FILE in options), f"the Pod {name} the rollout has the wrong --outlive"
        kill_at_one_blow(pods[1].run.pid)
        wait_for(pods[0].has_worked_twice, "the first Pod to work again")
        pods[0].serves(objects["Service/app"])

        assert all(pod.sidecar.poll() is None for pod in pods), "a sidecar has ended"
        assert overlap([(first, last) for pod in pods for _, first, last, _ in pod.work()]) == 0.0, "two workers lived at once"
        complaints = re.findall(r".*(?:forbid|LEASEHOLD_).*", (w.folder / "log").read_text())
        assert not complaints, complaints


def play_check(new: Version, tool: Version, image: Version) -> None:
    """The Pod of `preflight` passes, unless CMD is missing."""
    for program, status in (("true", 0), ("no-such-program", 1)):
        with world(new) as w:
            objects = inject(w, tool.leasehold, application(w, "Deployment", program), *ALWAYS, command="preflight")[1]
            enforce(w, objects["Role/app-leasehold-preflight"])
            found = Pod(w, objects["Pod/app-leasehold-preflight"]["spec"], "check", image).run.wait(60)
            assert found == status, f"the check of {program} ends with status {found}"


def play_refusal(new: Version, old: Version) -> None:
    """An intended break: the old image needs a key file for a chosen --outlive. It says so, and starts no worker."""
    with world(new) as w:
        objects = inject(w, new.leasehold, application(w, "Deployment", "true"), *ALWAYS, "--outlive=1h")[1]
        assert Pod(w, pod_of(objects["Deployment/app"]), "refused", old).run.wait(60) != 0, "the worker has run"
        assert "needs outlive-key-file" in w.last_words(), "the message does not name the key file"


def main() -> int:
    old, new = versions(*sys.argv[1:3])
    if not alone():
        sys.exit("manifests: a PID namespace is needed and cannot be made here; run as root")

    begin = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(len(CASES)) as pool:
        plays = {f"{' '.join(case)}, written by {tool.name}, with the image of {image.name}": pool.submit(play, new, tool, image, False, *case)
                 for tool, image in ((old, new), (new, old)) for case in CASES}
        plays |= {f"{' '.join(case)}, after a second pass": pool.submit(play, new, old, new, True, *case) for case in CASES}
        plays |= {f"the check, written by {tool.name}, with the image of {image.name}": pool.submit(play_check, new, tool, image)
                  for tool, image in ((old, new), (new, old))}
        plays["--outlive without a key file, with the image of old"] = pool.submit(play_refusal, new, old)
    failures = [f"{name}: {future.exception()}" for name, future in plays.items() if future.exception()]
    for failure in failures:
        print(f"manifests: {failure}")
    print(f"manifests: {len(plays) - len(failures)} of {len(plays)} work with the other version's binary ({time.monotonic() - begin:.0f} s)")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
