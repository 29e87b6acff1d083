"""examples/celery with real Celery and Redis, as docs/celery-beat.md converts it (`make node-test ONLY=celery`).

The Pods get this machine's Python, and the Celery and Redis of build-node.sh, as volumes. The node has no DNS, so they find Redis in /etc/hosts.
"""
import itertools
import json
import re
import shlex

from guides import await_only_ready_pods
from interop.realserver import REPOSITORY
from page import PATIENCE_S, Page
from place import Object, Place, container_of, ensure, pod_of
from support.process import wait_for

EXAMPLE = REPOSITORY / "examples/celery"
OTHER_PODS = 2  # Redis, and Celery's worker
ALL_PODS = OTHER_PODS + 3
COUNT_RUNS = "import shelve; print(shelve.open('copy/beat', 'r')['entries']['report'].total_run_count)"


def as_in_image(place: Place, redis: str, deployment: Object) -> None:
    tools = place.node.tools
    mounts = [str(path) for path in (EXAMPLE, tools / "celery", tools / "redis", "/usr/bin", "/usr/lib")]
    variables = {"PATH": f"/bin:{tools}/celery/bin:{tools}/redis/bin", "PYTHONPATH": str(EXAMPLE)}
    pod_of(deployment).update(volumes=[{"name": f"host-{number}", "hostPath": {"path": path}} for number, path in enumerate(mounts)],
                              hostAliases=[{"ip": redis, "hostnames": ["redis"]}])
    container_of(deployment).update(env=[{"name": name, "value": value} for name, value in variables.items()],
                                    volumeMounts=[{"name": f"host-{number}", "mountPath": path, "readOnly": True} for number, path in enumerate(mounts)])


def write_manifests(page: Page) -> None:
    """Redis starts first, since the other Pods need its address."""
    place, others = page.place, (EXAMPLE / "others.yaml").read_text()

    def only_redis(deployment: Object) -> None:
        as_in_image(place, "127.0.0.1", deployment)
        deployment["spec"]["replicas"] = int(deployment["metadata"]["name"] == "redis")

    page.write("others.yaml", others, only_redis)
    place.kubectl("apply", "-f", page.folder / "others.yaml")
    await_only_ready_pods(place, 1)
    address = place.pods()[0]["status"]["podIP"]

    def with_redis(deployment: Object) -> None:
        as_in_image(place, "127.0.0.1" if deployment["metadata"]["name"] == "redis" else address, deployment)

    page.write("others.yaml", others, with_redis)
    page.write("beat.yaml", (EXAMPLE / "beat.yaml").read_text(), with_redis)


def senders(place: Place) -> list[str]:
    """The Pod that has sent each task, in the order in which Celery's worker has run them."""
    return re.findall(r"report, sent by (\S+)", place.kubectl("logs", "deployment/celery-worker"))


def await_task_of_leader(place: Place) -> str:
    def sending() -> str:
        leader = place.holder("beat")
        return leader if senders(place)[-1:] == [leader] else ""
    return wait_for(sending, lambda: f"a task of the leader, after {senders(place)}", PATIENCE_S, 3)


def hand_over(page: Page, output: str | None = None) -> tuple[str, str]:
    """The leader releases the lock. Returns it and the next leader, when each has sent a task. On a busy machine, they may be the same Pod."""
    place = page.place
    old, lease = await_task_of_leader(place), place.lease("beat")
    page.play_fence(page.fences("Hand over", "sh")[0], output)
    place.node.assert_released(lease)
    return old, await_task_of_leader(place)


def lead_again(page: Page, former: str) -> None:
    """The former leader gets a new container, without the schedule of its term. `transfer` waits for that container."""
    place = page.place
    if place.holder("beat") == former:
        return
    wait_for(lambda: place.restarts(former), "the former leader to restart", PATIENCE_S, 0.5)
    log = place.kubectl("logs", "--previous", former, "-c", "beat")
    ensure("files of this container are out of date" in log, log)
    files = place.kubectl("exec", former, "-c", "beat", "--", "ls")
    ensure("celerybeat-schedule" not in files, files)

    page.play_fence(f"leasehold transfer beat --to {former}", None)
    ensure(await_task_of_leader(place) == former and place.restarts(former) == 1, place.kubectl("get", "pods"))
    files = place.kubectl("exec", former, "-c", "beat", "--", "ls")
    ensure("celerybeat-schedule" in files, files)


def share_schedule(page: Page) -> None:
    """The file counts the tasks of two leaders."""
    place, heading = page.place, "Share the schedule"
    folder = page.folder / "schedule"
    folder.mkdir()
    volume = {"accessModes": ["ReadWriteMany"], "capacity": {"storage": "1Gi"}, "hostPath": {"path": str(folder)},
              "claimRef": {"namespace": place.name, "name": "beat-schedule"}}
    place.kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": place.name}, "spec": volume}))

    part, claim = page.fences(heading, "yaml")
    page.merge("beat.yaml", part)
    with open(page.folder / "beat.yaml", "a") as file:
        file.write(claim)
    page.play(heading, None)
    await_only_ready_pods(place, ALL_PODS)
    leaders = hand_over(page)
    sent = sum(pod in leaders for pod in senders(place))
    page.play_fence("leasehold resign beat", None)  # Debian's Python writes the file only when beat closes it

    def counts_both() -> bool:
        counted = page.run(f"cp -rT schedule copy && {place.node.tools}/celery/bin/python -c {shlex.quote(COUNT_RUNS)}")  # beat may lock its file
        return counted.returncode == 0 and int(counted.stdout) >= sent
    wait_for(counts_both, "the file to count the tasks of both leaders", PATIENCE_S, 3)


def ensure_never_two(place: Place, since: int) -> int:
    """The tasks of two beats would alternate. So do those of three handovers in a row, so call this after two of them.

    `since` is the result of the last call, the number of tasks that it has checked."""
    sent = senders(place)
    turns = [pod for pod, _ in itertools.groupby(sent[since:])]
    ensure(not any(turns[at:at + 2] == turns[at + 2:at + 4] for at in range(len(turns))), f"two beats have sent tasks: {turns}")
    return len(sent)


def celery_beat(place: Place) -> None:
    page = Page(place, "docs/celery-beat.md")
    ensure(page.fences("The application", "yaml") == [(EXAMPLE / "beat.yaml").read_text().replace("REGISTRY/", "")], "the page shows another beat.yaml")
    write_manifests(page)
    page.play("Start it", None, "plain")

    page.play("Convert it", "first-step")
    page.play("Convert it", None)
    await_only_ready_pods(place, ALL_PODS)
    page.play("Check the result", "pods", "status", "log")

    former, _ = hand_over(page, "resign")
    page.play_fence(page.fences("Hand over", "sh")[1], "tasks")
    lead_again(page, former)
    checked = ensure_never_two(place, 0)

    page.replace("beat.yaml", "tasks:1.0", "tasks:1.1")
    page.play("Roll out a new version", "rollout")
    await_only_ready_pods(place, ALL_PODS)
    share_schedule(page)
    checked = ensure_never_two(place, checked)

    page.play("Remove Leasehold", None)
    await_only_ready_pods(place, OTHER_PODS + 1)
    wait_for(lambda: senders(place)[-1] in place.names(), "a task of the plain beat", PATIENCE_S, 3)
    left = place.kubectl("get", "serviceaccounts,roles,rolebindings,leases", "-o", "name")
    ensure(left.split() == ["serviceaccount/default"], left)
    ensure_never_two(place, checked)
