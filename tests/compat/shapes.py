"""Trees of names: what the last release offered, and which of it is missing now.

Not here: where the names come from (surface.py, features.py, packages.py).
"""
from typing import Any

# A tree of names. Its leaves are a value that has to stay, or a list: the types of a field of JSON, null left out.
type Tree = dict[str, Tree] | list[str] | str | int


def lost(recorded: Tree, now: Tree, path: str = "") -> list[str]:
    """One sentence for each promise that is not kept."""
    if isinstance(recorded, dict):
        if not isinstance(now, dict):
            return [f"{path}: is {now!r} now"]
        return [line for key, value in recorded.items()
                for line in (lost(value, now[key], f"{path} / {key}".lstrip(" /")) if key in now else [f"{path} / {key}: is gone".lstrip(" /")])]
    if isinstance(recorded, list) and isinstance(now, list):
        return [] if not recorded or set(now) <= set(recorded) else [f"{path}: was {' or '.join(recorded)}, is {' or '.join(now)} now"]
    return [] if recorded == now else [f"{path}: was {recorded!r}, is {now!r} now"]


def extend(recorded: dict[str, Tree], more: dict[str, Tree]) -> None:
    """Adds names, and the type of a field that has only been null. No promise changes."""
    for key, value in more.items():
        before = recorded.get(key, [])
        if before == []:
            recorded[key] = value
        elif isinstance(before, dict) and isinstance(value, dict):
            extend(before, value)


def unrecorded(recorded: Tree, now: Tree, path: str = "") -> list[str]:
    """The paths that only `now` has."""
    if not isinstance(recorded, dict) or not isinstance(now, dict):
        return []
    paths = {key: f"{path} / {key}".lstrip(" /") for key in now}
    return [line for key, value in now.items() for line in (unrecorded(recorded[key], value, paths[key]) if key in recorded else [paths[key]])]


def settled(recorded: Tree, now: Tree) -> Tree:
    """The record without the names that are gone, and with today's value for each one that has changed."""
    if isinstance(recorded, dict) and isinstance(now, dict):
        return {key: settled(value, now[key]) for key, value in recorded.items() if key in now}
    return now if lost(recorded, now) else recorded


def shape(value: Any, path: str = "") -> dict[str, Tree]:
    """{"members[].name": ["string"], ...} of one object of JSON."""
    names = {str: "string", bool: "boolean", int: "number", float: "number", type(None): None, dict: "object", list: "array"}
    kind = names[type(value)]
    result: dict[str, Tree] = {path: [kind] if kind else []} if path else {}
    if isinstance(value, dict):
        for key, part in value.items():
            result |= shape(part, f"{path}.{key}".lstrip("."))
    elif isinstance(value, list) and value:
        result |= shape(value[0], f"{path}[]")
    return result


def merge(known: dict[str, Tree], more: dict[str, Tree]) -> None:
    """A field may be null in one object and have a type in another."""
    for key, types in more.items():
        before = known.get(key, [])
        assert isinstance(before, list) and isinstance(types, list)
        known[key] = sorted(set(before) | set(types))
