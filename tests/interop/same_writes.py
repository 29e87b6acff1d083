"""Writes at random by several managers, to `leasehold dev` and to a kube-apiserver: both must end with the same objects and owners.

Each object is applied, patched and replaced a few times; what both answer is compared after each write, until they differ. Empty maps
are left out: the real server takes one that two apply for a conflict.
"""
import contextlib
import json
import random

from interop.same_answers import dev, real
from interop.same_answers_judge import of_any
from interop.same_answers_requests import APPLY, JSON, MERGE, STRATEGIC, C, L, N

MANAGERS = "mno"


class Writer:
    """What one seed writes."""

    def __init__(self, seed):
        self.random = random.Random(seed)

    def some(self, keys, values):
        return {key: self.random.choice(values) for key in keys if self.random.random() < 0.5} or {keys[0]: values[0]}

    def meta(self, name):
        owners = [{"apiVersion": "v1", "kind": "Pod", "name": self.random.choice("pq"), "uid": uid} for uid in ("u1", "u2")]
        parts = {"labels": self.some("ab", "xy"), "annotations": self.some("ab", "12"),
                 "finalizers": self.random.sample(["example.com/a", "example.com/b"], self.random.randint(1, 2)),
                 "ownerReferences": owners[self.random.randint(0, 1):]}
        return {"name": name, **{key: part for key, part in parts.items() if self.random.random() < 0.3}}

    def body(self, name, is_lease):
        if is_lease:
            spec = {**self.some(["holderIdentity"], ["a", "b"]), **self.some(["leaseTransitions", "leaseDurationSeconds"], [1, 2, 3])}
            return {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": self.meta(name), "spec": spec}
        return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": self.meta(name), "data": self.some("klmn", "vw")}

    def write(self, name, is_lease):
        """(method, path, type, body). A PUT's body goes into the object that is there."""
        path, body = f"{L if is_lease else C}/{name}", self.body(name, is_lease)
        manager, kind = self.random.choice(MANAGERS), self.random.random()
        if kind < 0.7:
            return "PATCH", f"{path}?fieldManager={manager}&force={self.random.choice(['true', 'false'])}", APPLY, body
        if kind < 0.85:
            for part in (body.get("data"), body.get("spec"), body["metadata"].get("labels")):
                for key in [key for key in part or {} if self.random.random() < 0.2]:
                    part[key] = None
            body["metadata"] = {key: part for key, part in body["metadata"].items() if key not in ("finalizers", "ownerReferences")}
            return "PATCH", f"{path}?fieldManager=patch-{manager}", self.random.choice([MERGE, STRATEGIC]), body
        return "PUT", f"{path}?fieldManager=put-{manager}", JSON, body


class Server:
    def __init__(self, connect, token):
        self.connection = connect()
        self.headers = {"Authorization": f"Bearer {token}"} if token else {}

    def send(self, method, path, type=JSON, body=None):
        self.connection.request(method, path, None if body is None else json.dumps(body), {**self.headers, "Content-Type": type})
        answer = self.connection.getresponse()
        return answer.status, json.loads(answer.read())

    def write(self, method, path, type, body):
        code, there = self.send("GET", path.split("?")[0]) if method == "PUT" else (404, {})
        if code == 200:
            body = {**there, **body, "metadata": {**there["metadata"], **body["metadata"]}}
        code, answer = self.send(method, path, type, body)
        return code, of_any(answer)


def play(writer, servers, name):
    """The writes up to one that the servers answer differently, with both answers; None when there is none."""
    is_lease, done = writer.random.random() < 0.4, []
    for _ in range(writer.random.randint(2, 9)):
        write = writer.write(name, is_lease)
        done.append(write)
        ours, theirs = (server.write(*write) for server in servers)
        if ours != theirs:
            return done, ours, theirs
    return None


def test_the_same_objects_and_owners(pytestconfig):
    options = pytestconfig.option
    writer, failed = Writer(1 if options.random_seed is None else options.random_seed), 0
    with contextlib.ExitStack() as stack:
        servers = [Server(*stack.enter_context(start)) for start in (dev(), real())]
        for server in servers:
            server.send("POST", N, JSON, {"metadata": {"name": "answers"}})
        for number in range(options.objects):
            difference = play(writer, servers, f"object-{number}")
            if difference is None:
                continue
            failed += 1
            writes, ours, theirs = difference
            print(*(f"  {method} {path} {type}\n    {json.dumps(body)}" for method, path, type, body in writes), sep="\n")
            print(f"  ours:   {json.dumps(ours, sort_keys=True)}\n  theirs: {json.dumps(theirs, sort_keys=True)}\n", flush=True)
    assert not failed, f"{failed} of {options.objects} objects are not the same"
