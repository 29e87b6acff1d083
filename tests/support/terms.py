"""How a term ended, as the versions of its lock show it. This tells a release from an expiry without a clock."""
import json
from collections.abc import Iterable
from typing import Any


def mark_of(lock: Any, group: str) -> Any:
    if lock["kind"] == "ConfigMap":
        return json.loads(lock["data"][f"leasehold.term.{group}"])
    return json.loads(lock["metadata"]["annotations"]["leasehold.dev/term"])


def watch_after(lock: Any) -> str:
    """The path of a watch that reports each later version of this Lease or ConfigMap."""
    metadata = lock["metadata"]
    api, resource = ("api/v1", "configmaps") if lock["kind"] == "ConfigMap" else ("apis/coordination.k8s.io/v1", "leases")
    return (f"/{api}/namespaces/{metadata['namespace']}/{resource}?watch=true&timeoutSeconds=90"
            f"&fieldSelector=metadata.name={metadata['name']}&resourceVersion={metadata['resourceVersion']}")


def assert_released(lock: Any, group: str, watch: Iterable[bytes]) -> None:
    """The term in `lock` is released before the next one begins. `watch` has the lines of the answer to watch_after(lock)."""
    first = last = mark_of(lock, group)
    assert not first.get("released"), f"no term is running: {first}"
    for line in watch:
        event = json.loads(line)
        assert event["type"] == "MODIFIED", event
        mark = mark_of(event["object"], group)
        has_ended = mark["holder"] != first["holder"] or last.get("released")  # a leader that has resigned may lead again
        if has_ended and not mark.get("released"):
            assert last.get("released"), f"the term {mark} began without a release of {last}"
            return
        last = mark
    raise AssertionError(f"no term began after {last}")
