"""nginx behind a Service, installed by Helm, and a client that asks this Service through kube-proxy."""
import concurrent.futures
import contextlib
import http.client
import itertools
import threading
from collections.abc import Iterator
from typing import NamedTuple

from application import NAME, Release
from images import WEBSITE_VERSIONS
from node import NODE
from place import PATIENCE_S, Place, now
from support.process import wait_for

EVERY_S = 0.1
LIMIT_S = 1
STEADY_S = 3
# conntrack remembers a dead endpoint for two minutes, so each request has another source port. The kernel chooses its own ports above these.
PORTS = itertools.cycle(range(12000, 32768))


class Request(NamedTuple):
    sent: float
    version: str  # of the page, empty if the request has failed
    error: str


class Client:
    """Sends ten requests a second, each on a new connection."""

    def __init__(self, address: str, limit_s: float = LIMIT_S) -> None:
        self.address, self.limit_s = address, limit_s
        self.done: list[Request] = []
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.keep_asking, daemon=True)
        self.thread.start()

    def finish(self) -> None:
        """Stops asking, and waits until each request has succeeded or failed."""
        self.ended.set()
        self.thread.join()

    def keep_asking(self) -> None:
        with concurrent.futures.ThreadPoolExecutor(2 * round(LIMIT_S / EVERY_S)) as pool:
            while not self.ended.wait(EVERY_S):
                pool.submit(self.ask, now())

    def ask(self, sent: float) -> None:
        connection = http.client.HTTPConnection(self.address, timeout=self.limit_s, source_address=(NODE, next(PORTS)))
        try:
            connection.request("GET", "/")
            answer = connection.getresponse()
            version, error = (answer.read().decode(), "") if answer.status == 200 else ("", f"status {answer.status}")
        except (OSError, http.client.HTTPException) as cause:
            version, error = "", repr(cause)
        connection.close()
        self.done.append(Request(sent, version, error))

    def requests(self, since: float) -> list[Request]:
        """Without the newest ones, among which the failures would still be missing."""
        until = now() - LIMIT_S - EVERY_S
        return sorted(request for request in self.done if since <= request.sent < until)

    def failed_s(self, since: float) -> float:
        """A failed request counts until the next one."""
        return sum(after.sent - request.sent for request, after in itertools.pairwise(self.requests(since)) if not request.version)

    def last_failure_s(self, since: float) -> float:
        return max((request.sent - since for request in self.requests(since) if not request.version), default=0)

    def await_only(self, version: str, steady_s: float = STEADY_S, patience_s: float = PATIENCE_S) -> None:
        """Waits until this version has answered all requests for some time."""
        began = now()

        def answers() -> set[str]:
            return {request.version for request in self.requests(now() - steady_s - LIMIT_S)}
        wait_for(lambda: now() - began > steady_s + LIMIT_S and answers() == {version}, lambda: f"only {version!r} to answer, not {answers()}", patience_s, 0.5)


class SerialClient(Client):
    """Waits for each answer before it asks again.

    BusyBox's httpd queues only a few connections. On a busy node, parallel requests overflow that queue, and some of them time out.
    """

    def keep_asking(self) -> None:
        while not self.ended.wait(EVERY_S):
            self.ask(now())


class Website(Release):
    """The chart has a readiness probe and no other. Unlike that of `helm create`, it can add containers and set the strategy."""
    program = "website"

    options: tuple[str, ...] = ("--stop-timeout=4s",)  # of `inject`. This one keeps the lease at 15 s

    def __init__(self, place: Place, wrapped: bool) -> None:
        super().__init__(place, 3, wrapped)
        self.site = self.home / "site"
        for version in WEBSITE_VERSIONS:
            (self.site / version).mkdir(parents=True)
            (self.site / version / "startups").touch()
            self.repair(version)
        self.values.update(service={"port": 80}, livenessProbe=None, readinessProbe={"periodSeconds": 1, "timeoutSeconds": 3},
                           volumes=[{"name": "site", "hostPath": {"path": str(self.site)}}], volumeMounts=[{"name": "site", "mountPath": "/site"}])

        template = self.home / NAME / "templates/deployment.yaml"
        volumes = "      {{- with .Values.volumes }}\n"
        more = ("          {{- with .Values.startupProbe }}\n          startupProbe: {{ toJson . }}\n          {{- end }}\n"
                "        {{- range .Values.containers }}\n        - {{ toJson . }}\n        {{- end }}\n")
        strategy = "  {{- with .Values.strategy }}\n  strategy: {{ toJson . }}\n  {{- end }}\n"
        template.write_text(template.read_text().replace(volumes, more + volumes).replace("\nspec:\n", f"\nspec:\n{strategy}"))

    def install(self) -> None:
        """Installs version 1, and lets the client ask."""
        self.upgrade("1", *self.usual_flags())
        self.client = Client(self.place.get("api/v1", f"services/{NAME}")["spec"]["clusterIP"])

    @contextlib.contextmanager
    def in_use(self) -> Iterator[None]:
        self.install()
        try:
            self.await_version("1")
            yield
        finally:
            self.client.ended.set()

    def usual_flags(self) -> list[str]:
        return self.post_renderer(f"--replicas={self.replicas}", f"--container={NAME}", *self.options) if self.wrapped else []

    def await_version(self, version: str) -> None:
        """Waits until its Pods are available, all others have gone, and it answers."""
        def complete() -> bool:
            available = self.place.get("apis/apps/v1", f"deployments/{NAME}")["status"].get("availableReplicas")
            return available == self.replicas == len(self.pods_of(version)) == len(self.place.pods())
        wait_for(complete, f"only available Pods of version {version}", 2 * PATIENCE_S, 0.5)
        self.client.await_only(version)

    def spoil(self, version: str) -> None:
        """Its nginx still runs, but answers the probe and the client with 403."""
        (self.site / version / "index.html").unlink()

    def repair(self, version: str) -> None:
        (self.site / version / "index.html").write_text(version)

    def started_in(self, version: str) -> list[str]:
        """The Pod of each startup of its nginx."""
        return (self.site / version / "startups").read_text().split()
