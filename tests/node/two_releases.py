"""The upgrade of a converted workload from the last release to this version, and back (`make node-test ONLY=upgrade`)."""
from __future__ import annotations

import json
import pathlib
import subprocess

import last_release
from application import NAME, Application
from applied import LABELS, SERVICE
from images import STATIC
from place import PATIENCE_S, Place, ensure, now
from support.version import VERSION

REPLICAS = 2


def original(place: Place) -> str:
    container = {"name": NAME, "image": last_release.WEB_APP, "command": ["web-app"], "resources": {"requests": {"cpu": "10m"}},
                 "readinessProbe": {"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 1, "timeoutSeconds": 5},
                 "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    pod = {"containers": [container], "volumes": [{"name": "data", "hostPath": {"path": str(place.data)}}]}
    workload = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": NAME},
                "spec": {"selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": pod}}}
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": [SERVICE, workload]})


def output_of(leasehold: pathlib.Path, text: str, *options: str) -> str:
    done = subprocess.run([leasehold, "inject", "-", f"--replicas={REPLICAS}", "--healthy-after=1s", *options], input=text, capture_output=True, text=True,
                          check=False)
    ensure(done.returncode == 0, done.stderr)
    return done.stdout


def install(app: Application, text: str, version: str) -> None:
    """Afterwards the Service reaches the worker, and this version supervises it."""
    place = app.place
    place.kubectl("apply", "-f", "-", stdin=text)
    place.rolled_out(NAME, 2 * PATIENCE_S)
    leader = app.settled(REPLICAS)
    found = last_release.version_of(f"/proc/{place.processes(leader, NAME)[0]}/exe")
    ensure(found == version, f"{leader} runs {found}, not {version}")


def roll_out(app: Application, stage: str, text: str, version: str) -> None:
    """No Pod waits for a lease to expire."""
    place = app.place
    since, lease = now(), place.lease(NAME)
    install(app, text, version)
    if app.startups(since):  # both versions may write the same Pod
        place.node.assert_released(lease)
    app.ensure_never_two()
    print(f"     {place.name}, {stage}: {len(app.startups(since))} started, {place.gap(since):.1f} s without a worker", flush=True)


def upgrade_and_back(place: Place) -> None:
    app, new, old = Application(place), place.node.leasehold, last_release.LEASEHOLD
    old_image, old_version = last_release.import_images(place.node), last_release.version_of(old)
    first = output_of(old, original(place), f"--image={old_image}")
    install(app, first, old_version)

    kept_image = output_of(new, first)
    roll_out(app, "new output with the old image", kept_image, old_version)
    app.kill_leader()  # the old releaser must work with the new output, too

    roll_out(app, "the new image", output_of(new, kept_image, f"--image={STATIC}"), VERSION)
    roll_out(app, "back", first, old_version)
