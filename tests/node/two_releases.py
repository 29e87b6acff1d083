"""Upgrades of workloads that the last release has converted, and the way back (`make node-test ONLY=upgrade`)."""
import json
import pathlib
import subprocess
import time

import last_release
from application import NAME, Application, Release
from applied import LABELS, SERVICE
from images import STATIC, WEB_APP_VERSIONS
from outlive import await_heirs
from place import PATIENCE_S, Object, Place, ensure, now
from support.process import wait_for
from support.version import VERSION

REPLICAS = 2
OUTAGE_S = 20  # the last release stops its worker after 10 s
OPTIONS = f"--replicas={REPLICAS}", "--healthy-after=1s"


def original(place: Place) -> str:
    container = {"name": NAME, "image": last_release.WEB_APP, "command": ["web-app"], "resources": {"requests": {"cpu": "10m"}},
                 "readinessProbe": {"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 1, "timeoutSeconds": 5},
                 "volumeMounts": [{"name": "data", "mountPath": "/data"}],
                 "env": [dict(zip(("name", "value"), one.split("="), strict=True)) for one in WEB_APP_VERSIONS["1"]]}
    pod = {"containers": [container], "volumes": [{"name": "data", "hostPath": {"path": str(place.data)}}]}
    workload = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": NAME},
                "spec": {"selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": pod}}}
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": [SERVICE, workload]})


def live(place: Place) -> tuple[str, ...]:
    return "--live", f"--namespace={place.name}", f"--kubeconfig={place.node.kubeconfig()}"


def output_of(leasehold: pathlib.Path, text: str, *options: str) -> str:
    done = subprocess.run([leasehold, "inject", "-", *OPTIONS, *options], input=text, capture_output=True, text=True, check=False)
    ensure(done.returncode == 0, done.stderr)
    return done.stdout


def spec_of(place: Place) -> Object:
    return dict(place.get("apis/apps/v1", f"deployments/{NAME}")["spec"])


def strategy(place: Place) -> Object:
    return dict(spec_of(place)["strategy"])


def await_version(app: Application, version: str) -> None:
    """Afterwards the Service reaches the worker, and this version supervises it."""
    place = app.place
    place.rolled_out(NAME, 2 * PATIENCE_S)
    leader = app.settled(REPLICAS)
    found = last_release.version_of(f"/proc/{place.processes(leader, NAME)[0]}/exe")
    ensure(found == version, f"{leader} runs {found}, not {version}")


def await_release(place: Place, lease: Object) -> None:
    """The next term must follow a release. This follows the renewals, since the server forgets a version of the Lease in a slow rollout."""
    def has_ended() -> bool:
        nonlocal lease
        later = place.lease(NAME)
        if any(later["spec"].get(field) != lease["spec"][field] for field in ("holderIdentity", "acquireTime")):
            return True
        lease = later
        return False
    wait_for(has_ended, "the term to end", 2 * PATIENCE_S, 1)
    place.node.assert_released(lease)


def roll_out(app: Application, stage: str, text: str, version: str) -> None:
    """No Pod waits for a lease to expire."""
    place = app.place
    since, template, lease = now(), spec_of(place)["template"], place.lease(NAME)
    place.kubectl("apply", "-f", "-", stdin=text)
    if spec_of(place)["template"] != template:  # both versions may write the same Pod
        await_release(place, lease)
    await_version(app, version)
    app.ensure_never_two()
    print(f"     {place.name}, {stage}: {len(app.startups(since))} started, {place.gap(since):.1f} s without a worker", flush=True)


def outlives(app: Application) -> bool:
    """Plays an outage for the Pods of this application. Returns whether its worker has gone on."""
    place, worker = app.place, app.workers()[-1]
    with place.outage():
        time.sleep(OUTAGE_S)
        has_gone_on = app.workers()[-1].first == worker.first and bool(place.work(now() - OUTAGE_S / 4))
    app.settled(REPLICAS)
    app.ensure_never_two()
    return has_gone_on


def upgrade_and_back(place: Place) -> None:
    """By second passes, which need no --accept for a workload that has standbys. New output and the new image bring the default of --outlive."""
    app, new, old = Application(place), place.node.leasehold, last_release.LEASEHOLD
    old_image, old_version = last_release.import_images(place.node), last_release.version_of(old)
    first = output_of(old, original(place), f"--image={old_image}", "--accept=host-path")
    place.kubectl("apply", "-f", "-", stdin=first)
    await_version(app, old_version)

    kept_image = output_of(new, first)
    roll_out(app, "new output with the old image", kept_image, old_version)
    app.kill_leader()  # the old releaser must work with the new output, too

    roll_out(app, "the new image", output_of(new, kept_image, f"--image={STATIC}"), VERSION)
    await_heirs(place, NAME, REPLICAS)
    ensure(outlives(app), f"an outage has stopped the worker: {app.workers()}")

    roll_out(app, "back", first, old_version)
    ensure(not outlives(app), "the worker of the last release outlives an outage, so the outage proves nothing")


def upgrade_with_helm(place: Place) -> None:
    """With --live, a release that has standbys needs no --accept. It keeps its rolling updates, and can return."""
    release, old = Release(place, 3, True), last_release.LEASEHOLD
    old_image, old_version = last_release.import_images(place.node), last_release.version_of(old)

    def upgrade(leasehold: pathlib.Path, *options: str) -> None:
        words = "inject", *OPTIONS, *options, "--", release.program
        release.begin_upgrade(last_release.TAG, f"--post-renderer={leasehold}", *(f"--post-renderer-args={word}" for word in words))

    upgrade(old, f"--image={old_image}", "--accept=host-path")
    await_version(release, old_version)

    before, lease = strategy(place), place.lease(NAME)
    upgrade(place.node.leasehold, f"--image={STATIC}", *live(place))
    await_release(place, lease)
    await_version(release, VERSION)
    await_heirs(place, NAME, REPLICAS)
    ensure(strategy(place) == before, f"{before} has become {strategy(place)}")

    lease = place.lease(NAME)
    release.helm("rollback", NAME)
    await_release(place, lease)
    await_version(release, old_version)
    release.ensure_never_two()


TESTS = upgrade_and_back, upgrade_with_helm
