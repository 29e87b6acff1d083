"""The commands of docs/inject.md and operating.md, and the output that these pages show (`make node-test ONLY=guides`)."""
from collections.abc import Iterator

from application import Application, is_ready
from interop.realserver import REPOSITORY
from page import PATIENCE_S, Page
from place import Place, ensure
from support.process import wait_for


def await_only_ready_pods(place: Place, count: int) -> None:
    def is_settled() -> bool:
        return [is_ready(pod) and "deletionTimestamp" not in pod["metadata"] for pod in place.pods()] == [True] * count
    wait_for(is_settled, f"{count} ready Pods and no others", PATIENCE_S, 1)


def assert_removal_stops(page: Page, removal: str) -> None:
    """Nothing is deleted or applied if the Deployment has another name, or if its replacement is missing."""
    def state() -> str:
        return page.place.kubectl("get", "deployment/reports", "role/reports-leasehold", "lease/reports",
                                  "-o", "jsonpath={.items[*].metadata['uid', 'generation']}")

    before = state()
    done = page.run(removal.replace("deployment reports", "deployment other"))
    ensure(done.returncode != 0 and "(NotFound)" in done.stdout.splitlines()[-1], done.stdout)
    done = page.run(removal.replace("app.yaml", "missing.yaml").replace("./chart", "./missing"))
    ensure(done.returncode != 0 and "missing" in done.stdout.splitlines()[-1], done.stdout)
    ensure(state() == before, f"{before} has become {state()}")


def play_drill(page: Page) -> None:
    """The reader waits some minutes for restarts. These Pods have only the worker, so the test looks at once."""
    place = page.place
    transfer, pods = page.fences("End with a drill", "sh")
    names = place.names()
    former: set[str] = set()
    for standby in sorted(names - {place.holder()}):
        leader = place.holder()
        page.play_fence(transfer.replace("POD", standby), None)
        ensure(place.holder() == standby, f"{place.holder()} leads, not {standby}")
        wait_for(lambda pod=standby: place.workers() == {pod}, f"work only in {standby}", PATIENCE_S, 0.2)
        wait_for(lambda pod=leader: place.restarts(pod), f"{leader} to restart", PATIENCE_S, 0.5)
        former.add(leader)

    await_only_ready_pods(place, len(names))
    done = page.run(pods)
    ensure(done.returncode == 0, done.stdout)
    header, *rows = (line.split() for line in done.stdout.splitlines())
    restarts = {row[0]: row[header.index("RESTARTS")] for row in rows}
    ensure(restarts == {name: "2" if name in former else "1" for name in names}, done.stdout)


def guides(place: Place) -> Iterator[None]:
    inject, operating = Page(place, "docs/inject.md"), Page(place, "docs/operating.md")
    kubernetes, troubleshooting = Page(place, "docs/reference/kubernetes.md"), Page(place, "docs/troubleshooting.md")
    inject.write("app.yaml", inject.fences("Check first", "yaml")[0], place.add_stamps)
    place.kubectl("apply", "-f", inject.folder / "app.yaml")
    place.rolled_out(patience_s=PATIENCE_S)

    ensure(Page(place, "README.md").fences("Which way to choose", "sh") == inject.fences("Check first", "sh"), "the README shows another check")
    before = place.field("deployment/reports", "{.metadata.generation}")
    inject.play("Check first", None)
    ensure(place.field("deployment/reports", "{.metadata.generation}") == before, "the check has changed the Deployment")

    policy, command = inject.fences("Convert your Deployment", "sh")
    (inject.folder / "deploy").symlink_to(REPOSITORY / "deploy")
    inject.play_fence(policy, None)
    inject.play_fence(command, "first-step")
    await_only_ready_pods(place, 1)
    inject.play_fence(command, None)
    await_only_ready_pods(place, 3)
    place.ensure_safe_history()
    inject.play("Check the result", "status")
    play_drill(inject)
    operating.play_fence(operating.fences("Check the setup", "sh")[0], None)
    kubernetes.play("When something happens to the leader", "deleted")
    await_only_ready_pods(place, 3)

    operating.replace("app.yaml", "reports-worker:1.0", "reports-worker:1.1")
    operating.play("A good rollout", "good")
    await_only_ready_pods(place, 3)

    yield  # the old Pods stay only if the kubelet reports the failed trial in time
    good = place.names()
    operating.replace("app.yaml", "reports-worker:1.1", "reports-worker:1.2")
    broken, pods, status, undo = operating.fences("A broken rollout", "sh")
    operating.play_fence(broken, "broken")
    operating.play_fence(status, "failed")
    operating.play_fence(pods, "stuck")
    troubleshooting.play_fence("kubectl logs -c reports -l app=reports --tail=-1", "reason")
    operating.play_fence(undo, None)
    await_only_ready_pods(place, 3)
    ensure(place.names() == good, f"the Pods {good} were replaced by {place.names()}")

    inject.replace("app.yaml", "reports-worker:1.2", "reports-worker:1.1")
    assert_removal_stops(operating, *operating.fences("Remove Leasehold", "sh"))
    operating.play("Remove Leasehold", None)
    await_only_ready_pods(place, 1)
    Application(place).ensure_never_two()
