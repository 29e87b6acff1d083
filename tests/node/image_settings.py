"""What only a kubelet shows of an image: its STOPSIGNAL, and the search for a program in it (`make node-test ONLY=image`)."""
from __future__ import annotations

from collections.abc import Iterator

from installer import OLD, Workload
from live_pod import DEPLOYMENT, User
from place import Place, ensure

TRIES = 4  # the check waits only 5 s, and a busy kubelet can stop the releaser later
FINDINGS = {"reports-worker:1.0": "ok    stop: Kubernetes stops the image reports-worker:1.0 with TERM, too",
            "stops:int": "with signal INT, but Leasehold stops the worker with TERM; give --stop-signal=INT if",
            "stops:quit": "give --stop-signal=QUIT if",
            "stops:winch": "give --stop-signal=WINCH if",
            "stops:systemd": "with signal 37, but Leasehold stops the worker with TERM; Leasehold cannot use that signal"}


def findings_on_stop(user: User, image: str, *options: str) -> list[str]:
    user.file.write_text(DEPLOYMENT.replace("reports-worker:1.0", image))
    return [line for line in user.check(0, options=("-v", *options)).splitlines() if " stop: " in line]


def image_stop_signal(place: Place) -> Iterator[None]:
    """`preflight --live` learns the signal with the rights of the namespace's admin, and does not fail."""
    user = User(place)
    yield  # until the node is quiet
    for image, text in FINDINGS.items():
        tries = (findings_on_stop(user, image) for _ in range(TRIES))
        found = next((line for lines in tries for line in lines if "Kubernetes stops" in line), "")
        ensure(text in found and found.startswith("warn") == image.startswith("stops:"), f"for {image}, the check says {found!r}")
    user.assert_harmless()


def image_with_chosen_stop_signal(place: Place) -> None:
    """By an option, or by a variable of the image. The check then does not ask for the releaser's log."""
    user = User(place)
    found = findings_on_stop(user, "stops:int", "--stop-signal=TERM") + findings_on_stop(user, "stops:chosen")
    ensure(not found, found)
    user.assert_harmless()
    ensure(not [one for one in user.requests() if "container=leasehold-release" in one["requestURI"]], "the check has waited for the releaser")


def image_with_another_path(place: Place) -> None:
    """`kubectl set env` also replaces the PATH of the installer."""
    app, path = Workload(place, "Deployment"), "/opt/venv/bin:/usr/local/bin:/usr/bin:/bin"
    former = app.deploy(1)
    place.kubectl("set", "env", app.name, f"PATH={path}")
    leader = app.runs(OLD, 1)
    ensure(leader != former and place.field(f"pod/{leader}", "{.spec.initContainers[0].env[0].value}") == path, place.pods())


TESTS = (image_stop_signal, image_with_another_path, image_with_chosen_stop_signal)
