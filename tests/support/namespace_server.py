"""An API server on loopback for `inject --live` and `preflight --live`: it stores the objects of one namespace, and records each request.

It validates nothing and has no controllers. A new Pod ends at once with a log that passes the check. tests/interop has the real server.
"""
import contextlib
import dataclasses
import http.server
import itertools
import json
import threading
import urllib.parse
from collections.abc import Callable
from typing import Any

Object = dict[str, Any]
Answer = tuple[int, object]

CONTEXT, NAMESPACE = "dev", "shop"
PASSING_LOG = "ok    preflight: no check has failed\n"


@dataclasses.dataclass(frozen=True)
class Request:
    method: str
    resource: str  # like "pods"; "": the path is not in the namespace
    name: str  # "": the collection
    is_dry_run: bool
    body: Any

    def is_review(self) -> bool:
        return self.method == "POST" and self.body["kind"] == "SelfSubjectAccessReview"


@dataclasses.dataclass
class Rejection:
    status: int
    method: str
    resource: str
    times: float
    message: str


def resource_of(kind: str) -> str:
    return kind.lower()[:-1] + "ies" if kind.endswith("y") else kind.lower() + "s"


def failure(status: int, message: str) -> Answer:
    return status, {"apiVersion": "v1", "kind": "Status", "status": "Failure", "code": status, "message": message}


def kubeconfig_of(port: int, namespace: str = NAMESPACE) -> str:
    return json.dumps({"clusters": [{"name": "small", "cluster": {"server": f"http://127.0.0.1:{port}"}}], "current-context": CONTEXT,
                       "contexts": [{"name": CONTEXT, "context": {"cluster": "small", "namespace": namespace}}]})


class NamespaceServer(contextlib.AbstractContextManager["NamespaceServer"]):
    """Use it in a with statement. `parse` reads the YAML of a request, which the standard library cannot."""

    def __init__(self, parse: Callable[[bytes], Any]) -> None:
        self.objects: dict[tuple[str, str], Object] = {}  # by resource and name
        self.requests: list[Request] = []
        self.namespace = NAMESPACE
        self.version = "v1.34.3"
        self.review_allows = True  # the answer to a SelfSubjectAccessReview
        self.reviews: dict[str, Answer] = {}  # other answers, by the resource that the review asks about
        self.change_pod: Callable[[Object], object] = lambda spec: None  # as a LimitRange or a webhook does with a new Pod
        self.log_of: Callable[[str], Answer] = lambda container: (200, PASSING_LOG)
        self._parse = parse
        self._rejections: list[Rejection] = []
        self._uids = itertools.count(1)
        self._http = http.server.HTTPServer(("127.0.0.1", 0), handler_of(self))
        self.port = self._http.server_port
        threading.Thread(target=self._http.serve_forever, args=(0.01,), daemon=True).start()

    def __exit__(self, *unused: object) -> None:
        self._http.shutdown()
        self._http.server_close()

    def add(self, *objects: Object) -> None:
        """Stores copies, each with a new uid."""
        for one in objects:
            metadata = {**one["metadata"], "uid": f"uid-{next(self._uids)}"}
            self.objects[resource_of(one["kind"]), metadata["name"]] = json.loads(json.dumps({**one, "metadata": metadata}))

    def reject(self, status: int, method: str, resource: str, times: float = float("inf"), message: str = "rejected by the test") -> None:
        self._rejections.append(Rejection(status, method, resource, times, message))

    def answer(self, method: str, target: str, body: bytes) -> Answer:
        url = urllib.parse.urlsplit(target)
        resource, name, part, *_ = (*url.path.partition(f"/namespaces/{self.namespace}/")[2].split("/"), "", "")
        request = Request(method, resource, name, "dryRun=All" in url.query, self._parse(body) if body else None)
        self.requests.append(request)

        for rejection in self._rejections:
            if (rejection.method, rejection.resource) == (method, resource) and rejection.times > 0:
                rejection.times -= 1
                return failure(rejection.status, rejection.message)
        if url.path == "/version":
            return 200, {"gitVersion": self.version}
        if url.path.endswith("/selfsubjectaccessreviews"):
            return self.reviews.get(request.body["spec"]["resourceAttributes"]["resource"], (201, {"status": {"allowed": self.review_allows}}))
        if not resource or (name and (resource, name) not in self.objects):
            return failure(404, "not found")
        if part == "log":
            return self.log_of(urllib.parse.parse_qs(url.query)["container"][0])
        return self._read(request) if method == "GET" else self._write(request)

    def _read(self, request: Request) -> Answer:
        if request.name:
            return 200, self.objects[request.resource, request.name]
        return 200, {"items": [one for (resource, _), one in self.objects.items() if resource == request.resource]}

    def _write(self, request: Request) -> Answer:
        key = request.resource, request.name or request.body["metadata"]["name"]
        if request.method == "POST" and key in self.objects:
            return failure(409, "it exists already")
        if request.is_dry_run and isinstance(request.body, list):  # a JSON patch
            (change,) = request.body
            assert (change["op"], change["path"]) == ("replace", "/spec/template")
            return 200, {**self.objects[key], "spec": {**self.objects[key]["spec"], "template": change["value"]}}
        if request.is_dry_run:
            return 200, request.body
        if request.method == "DELETE":
            return 200, self.objects.pop(key)

        self.add(request.body)
        if request.resource == "pods":
            self.change_pod(self.objects[key]["spec"])
            ended = {"terminated": {"exitCode": 0, "containerID": "test://1"}}
            statuses = [{"name": container["name"], "state": ended} for container in request.body["spec"]["containers"]]
            self.objects[key]["status"] = {"phase": "Succeeded", "containerStatuses": statuses}
        return 200, self.objects[key]


def handler_of(server: NamespaceServer) -> type[http.server.BaseHTTPRequestHandler]:
    class Handler(http.server.BaseHTTPRequestHandler):
        def serve(self) -> None:
            status, value = server.answer(self.command, self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))))
            body = (value if isinstance(value, str) else json.dumps(value)).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = serve

        def log_message(self, *unused: object, **more: object) -> None:
            pass

    return Handler
