"""Why a Pod cannot be the worker, by the objects of its namespace. It does not share the product's code."""
from collections.abc import Callable
from typing import Any

from interop.controllers import options_of

Items = Callable[[str], list[Any]]  # lists the objects of a kind in one namespace


def runs(pod: Any) -> bool:
    return pod["status"]["phase"] == "Running" and "deletionTimestamp" not in pod["metadata"]


def rules_by_account(items: Items) -> dict[str, list[Any]]:
    """Reads the Roles, since the server's authorizer can still allow what was just withdrawn."""
    roles = {role["metadata"]["name"]: role["rules"] for role in items("Role")}
    rules: dict[str, list[Any]] = {account["metadata"]["name"]: [] for account in items("ServiceAccount")}
    for binding in items("RoleBinding"):
        for subject in binding["subjects"]:
            if subject["kind"] == "ServiceAccount" and subject["name"] in rules:
                rules[subject["name"]] += roles.get(binding["roleRef"]["name"], [])
    return rules


def allows(rules: list[Any], verb: str, resource: str, name: str) -> bool:
    return any(verb in rule["verbs"] and resource in rule["resources"] and name in rule.get("resourceNames", [name]) for rule in rules)


def obstacle_of(pod: Any, rules: list[Any], selector: dict[str, str]) -> str | None:
    """`rules` are those of the Pod's account, and `selector` is that of the Service."""
    if not runs(pod):
        return "it does not run"

    options, labels = options_of(pod), dict(pod["metadata"]["labels"])
    if options and not allows(rules, "update", f"{options['--lock']}s", options["--lock-name"]):
        return "its account may not renew its lock"

    if options.get("--label-pod") and allows(rules, "patch", "pods", pod["metadata"]["name"]):
        key, _, value = options["--label-pod"].partition("=")
        labels[key] = value
    return None if selector.items() <= labels.items() else "the Service selects a label that it would not set"


def obstacles(items: Items) -> dict[str, str | None]:
    """For each Pod of a namespace with one Service. A Pod that can be the worker has None."""
    rules, (service,) = rules_by_account(items), items("Service")
    return {pod["metadata"]["name"]: obstacle_of(pod, rules.get(pod["spec"].get("serviceAccountName", "default"), []), service["spec"]["selector"])
            for pod in items("Pod")}
