"""What deployment and backup tools do to a Lease, on `leasehold dev` and on a kube-apiserver: both must name the expected author."""
from collections.abc import Iterator
from typing import Any

import pytest
from interop.same_answers import dev, real
from interop.same_answers_requests import APPLY, JSON, MERGE, L, N
from interop.same_writes import Server

API = "coordination.k8s.io/v1"
FIRST_LIST = [{"manager": "leasehold", "operation": "Update", "apiVersion": API, "fieldsType": "FieldsV1", "fieldsV1": {}}]
# The steps, and the managers that own spec.renewTime after them. None: there are no managedFields.
STORIES: dict[str, list[str] | None] = {
    "create:empty renew": None,
    "apply:empty apply:empty renew": None,
    "create:empty patch:label renew": None,
    "create:label": [],
    "apply:label renew": ["elector"],
    "create:empty renew:first_list renew": ["elector"],
    "create:empty renew apply:empty": ["before-first-apply"],
    "create:label renew replace:empty renew": None,
    "create:label renew replace:label": [],
    "create:label renew patch:no_list renew": None,
    "create:empty renew save renew replace:backup": None,
    "create:empty renew save create:backup": ["tool"],
    "create:label renew save renew replace:backup": ["tool"],
    "create:label renew save renew replace:backup_with_list": ["tool"],
    "create:label renew save create:backup_with_list": ["tool"],
    "create:label renew save create:backup patch:saved_list": ["elector"],  # Velero
}


def authors_after(server: Server, name: str, story: str) -> list[str] | None:
    path = f"{L}/{name}"
    lease: dict[str, Any] = {}
    saved_spec, saved_list = {}, None
    for second, step in enumerate(story.split()):
        verb, _, content = step.partition(":")
        if verb == "save":
            saved_spec, saved_list = lease["spec"], lease["metadata"].get("managedFields")
            continue
        lists = {"first_list": FIRST_LIST, "no_list": [], "backup_with_list": saved_list, "saved_list": saved_list}
        metadata: dict[str, Any] = {"name": name}
        body: dict[str, Any] = {"apiVersion": API, "kind": "Lease", "metadata": metadata}
        if content in lists:
            metadata["managedFields"] = lists[content]
        if content == "label":
            metadata["labels"] = {"app": name}
        if content.startswith("backup"):
            body["spec"] = saved_spec
        if verb == "renew":
            body["spec"] = {"renewTime": f"2026-01-01T00:00:{second:02}.000000Z"}
            metadata["labels"] = lease["metadata"].get("labels")

        query = "?fieldManager=" + ("elector" if verb == "renew" else "tool")
        if verb == "create":
            server.send("DELETE", path)
            code, lease = server.send("POST", L + query, JSON, body)
        elif verb in ("apply", "patch"):
            code, lease = server.send("PATCH", path + query, APPLY if verb == "apply" else MERGE, body)
        else:
            metadata["resourceVersion"] = lease["metadata"]["resourceVersion"]
            code, lease = server.send("PUT", path + query, JSON, body)
        assert code in (200, 201), (story, step, lease)
    entries = lease["metadata"].get("managedFields")
    return entries and [entry["manager"] for entry in entries if "f:renewTime" in entry["fieldsV1"].get("f:spec", {})]


@pytest.fixture(scope="module")
def servers() -> Iterator[tuple[Server, Server]]:
    with dev() as ours, real() as theirs:
        both = Server(*ours), Server(*theirs)
        for server in both:
            server.send("POST", N, JSON, {"metadata": {"name": "answers"}})
        yield both


@pytest.mark.parametrize("story", STORIES)
def test_the_author(servers: tuple[Server, Server], story: str) -> None:
    ours, theirs = (authors_after(server, f"lease-{list(STORIES).index(story)}", story) for server in servers)
    assert ours == theirs == STORIES[story], f"expected {STORIES[story]}, ours {ours}, theirs {theirs}"
