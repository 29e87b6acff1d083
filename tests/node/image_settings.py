"""What only a kubelet shows of an image: its STOPSIGNAL, and the search for a program in it (`make node-test ONLY=image`)."""
import concurrent.futures
import contextlib
import http.client
import socket
import subprocess

from images import STATIC
from installer import OLD, Workload
from live_pod import DEPLOYMENT, User
from node import command
from place import PATIENCE_S, Place, ensure
from support.process import wait_for

FINDINGS = {"reports-worker:1.0": "--stop-signal=TERM", "stops:winch": "--stop-signal=WINCH", "stops:systemd": "stop signal: 37",
            "stops:kill": "--stop-signal=TERM"}
DOWNLOAD_SIZE = 64 << 20  # more than the buffers of a connection hold


def findings_on_stop(user: User, image: str, *options: str) -> list[str]:
    user.file.write_text(DEPLOYMENT.replace("reports-worker:1.0", image))
    return [line for line in user.check(0, options=options).splitlines() if " stop: " in line]


def image_stop_signal(place: Place) -> None:
    """`preflight --live` names the signal, without a warning."""
    user = User(place)
    for image, text in FINDINGS.items():
        found = findings_on_stop(user, image)
        ensure(len(found) == 1 and found[0].startswith("ok") and text in found[0], f"for {image}, the check says {found}")
    user.assert_harmless()


def image_with_chosen_stop_signal(place: Place) -> None:
    """By an option, or by a variable of the image."""
    user = User(place)
    found = findings_on_stop(user, "stops:int", "--stop-signal=TERM") + findings_on_stop(user, "stops:chosen")
    ensure(not found, found)


def listens(address: str) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((address, 80)) == 0


def image_of_nginx(place: Place) -> None:
    """With QUIT in its image and no option, nginx finishes a download in a handover. TERM would cut it."""
    site = place.node.folder / f"site-{place.name}"
    (site / "1").mkdir(parents=True)
    with open(site / "1/download", "wb") as download:
        download.truncate(DOWNLOAD_SIZE)
    original = DEPLOYMENT.replace("reports-worker:1.0", "website:quit").replace('[sleep, "9999"]', "[website]").replace("Seconds: 1", "Seconds: 60")
    original += f"""        volumeMounts: [{{name: site, mountPath: /site}}]
        readinessProbe: {{tcpSocket: {{port: 80}}, periodSeconds: 1}}
      volumes: [{{name: site, hostPath: {{path: {site}}}}}]
"""
    words = [place.node.leasehold, "inject", f"--image={STATIC}", "--healthy-after=1s", "--replicas=2", "--accept=host-path"]
    place.kubectl("apply", "-f", "-", stdin=subprocess.run(words, input=original, capture_output=True, text=True, check=True).stdout)
    place.rolled_out()
    for pod in place.names():
        ensure((place.restarts(pod), place.releaser_restarts(pod)) == (0, 1), place.kubectl("get", "pods"))
        log = place.kubectl("logs", pod, "-c", "leasehold-release")
        ensure("--stop-signal=QUIT" in log, log)

    leader = place.holder()
    connection = http.client.HTTPConnection(place.field(f"pod/{leader}", "{.status.podIP}"), timeout=PATIENCE_S)
    connection.request("GET", "/download")
    answer = connection.getresponse()
    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.closing(connection):
        resigned = pool.submit(command, place.node.leasehold, "resign", "reports", f"--namespace={place.name}", f"--kubeconfig={place.node.kubeconfig()}")
        wait_for(lambda: not listens(connection.host), "nginx to stop listening", PATIENCE_S, 0.2)
        ensure(place.holder() == leader, "the lease has moved during the download")
        ensure(len(answer.read()) == DOWNLOAD_SIZE, "the download is cut")
    resigned.result()
    wait_for(lambda: len(set((site / "1/startups").read_text().split())) == 2, "nginx in the other Pod", PATIENCE_S, 0.2)


def image_with_another_path(place: Place) -> None:
    """`kubectl set env` also replaces the PATH of the installer."""
    app, path = Workload(place, "Deployment"), "/opt/venv/bin:/usr/local/bin:/usr/bin:/bin"
    former = app.deploy(1)
    place.kubectl("set", "env", app.name, f"PATH={path}")
    leader = app.runs(OLD, 1)
    ensure(leader != former and place.field(f"pod/{leader}", "{.spec.initContainers[0].env[0].value}") == path, place.pods())


TESTS = (image_stop_signal, image_of_nginx, image_with_another_path, image_with_chosen_stop_signal)
