"""However a manifest is written and saved, kubectl reads the same objects from the input and the output of `leasehold inject`.

    tests/pytest tests/interop/inject_saved.py [--random-seed N]
"""
import json
import os
import random
import re
import subprocess

from support import LEASEHOLD

FILES = 300
WORDS = ["word", "two words", "key: value", "# no comment", "- item", "---", "...", "it's", '"', "\\", "%", "&a", "*a", "{}", "|", "a\tb", "end ",
         "\u00e9", "\u00a0", "\u0a0d\u0d00", "\U0001f600", "long " * 40]
ONLY_ESCAPED = ["\n", "\n", "\n\n", " ", "\t", "\r", "\r\n", "\0", "\x1b", "\x7f", "\x85", "\u2028", "\u2029", "\ufeff"]
TYPED = ["yes", "No", "on", "y", "~", "null", "0644", "0o17", "0x1F", "0b11", "1_000", "1e3", "1.10", ".5", "+1", "12:30", "2001-01-01", "=",
         "9007199254740993", "2001-01-01T00:00:00Z", "1.2.3", "!!binary aGk=", "!!str 5", "!!float 1", "[]", "{}", ""]
SPEC = {"selector": {"matchLabels": {"app": "a"}},
        "template": {"metadata": {"labels": {"app": "a"}}, "spec": {"containers": [{"name": "a", "image": "a", "command": ["a"]}]}}}
# Each ends where the random values begin.
HEADS = ["apiVersion: v1\nkind: ConfigMap\nmetadata: {name: NAME}\ndata:",
         "apiVersion: v1\nkind: Secret\nmetadata: {name: NAME}\nstringData:",
         f"apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: NAME}}\nspec: {json.dumps(SPEC)}\nunknown:"]


def block(rng):
    lines = [rng.choice(WORDS), *rng.choices([*WORDS, "", "", "  ", "  indented", "\ttab"], k=rng.randrange(4))]
    head = rng.choice("||>") + rng.choice(["", "", "+", "-", "2"]) + rng.choice(["", " # comment"])
    return "\n    ".join([head, *lines])


def escaped(rng):
    text = "".join(rng.choice(rng.choice([WORDS, ONLY_ESCAPED])) for _ in range(rng.randrange(5)))
    return '"' + "".join(f"\\U{ord(character):08x}" for character in text) + '"'


def quoted(rng):
    words = rng.choices(WORDS + TYPED, k=rng.choice([1, 1, 3]))
    return "'" + rng.choice(["\n    ", "\n\n    "]).join(words).replace("'", "''") + "'"


def plain(rng):
    return rng.choice([*TYPED, "one\n    line", "two\n\n    lines", "1\n    2", "word # comment"])


def write_yaml(rng, name):
    documents = []
    for head in rng.sample(HEADS, len(HEADS)):
        first, last = (style(rng) for style in rng.choices([block, block, escaped, quoted, plain], k=2))
        key = rng.choice(["last", "on", "'off'", "8080", "1.0"])
        documents.append(f"{head.replace('NAME', name)}\n  first: &first {first}\n  copy: *first\n  <<: {{merged: *first}}\n  {key}: {last}")
    separator = rng.choice(["\n---\n", "\n\n--- # next\n", "\n...\n---\n", "\n---\n# empty\n---\n", "\n---\n\ufeff"])
    return rng.choice(["", "---\n", "# title\n\n"]) + separator.join(documents) + rng.choice(["", "", "", "\n  ", "\n      ", "\n# end", "\n---", "\n..."])


def write_json(rng, objects):
    whole = [{"apiVersion": "v1", "kind": "List", "items": objects}]
    return "\n".join(json.dumps(one, indent=rng.choice([None, 2, "\t"])) for one in rng.choice([objects, whole]))


def save(rng, text):
    text += rng.choice(["", "", "\n", "\n\n"])
    text = text.replace("\n", rng.choice(["\n", "\n", "\r\n", "\r\r\n"]))  # the last: converted for Windows twice
    mark, encoding = rng.choice([("", "utf-8"), ("", "utf-8"), ("\ufeff", "utf-8"), ("\ufeff", "utf-16-le"), ("\ufeff", "utf-16-be")])
    return (mark + text).encode(encoding)


def read(kubectl, folder, files):
    """Returns the objects by name and kind. Each file has objects of its own name."""
    folder.mkdir()
    for name, content in files.items():
        (folder / f"{name}.yaml").write_bytes(content)
    done = subprocess.run([kubectl, f"--kubeconfig={os.devnull}", "patch", "--local", "--type=merge", "--patch={}", "-o", "json", "-f", folder],
                          capture_output=True, check=False)
    assert done.returncode == 0, done.stderr

    objects = {name: {} for name in files}
    for one in map(json.loads, re.findall(rb"^\{$.*?^\}$", done.stdout, re.MULTILINE | re.DOTALL)):
        if one["kind"] in ("ConfigMap", "Secret", "Deployment"):
            objects[one["metadata"]["name"]][one["kind"]] = one
    return objects


def inject(content):
    done = subprocess.run([LEASEHOLD, "inject", "--image=leasehold:test"], input=content, capture_output=True, check=False)
    assert done.returncode == 0, (done.stderr, content)
    return done.stdout


def unconverted(objects):
    """As text, since Python takes true for 1."""
    return json.dumps({kind: one["unknown"] if kind == "Deployment" else one for kind, one in objects.items()}, sort_keys=True)


def compare(kubectl, folder, files):
    folder.mkdir()
    before = read(kubectl, folder / "input", files)
    after = read(kubectl, folder / "output", {name: inject(content) for name, content in files.items()})
    assert all(len(objects) == len(HEADS) for objects in before.values())

    changed = [name for name in files if unconverted(after[name]) != unconverted(before[name])]
    for name in changed:
        assert unconverted(after[name]) == unconverted(before[name]), f"{len(changed)} files have changed, first {folder}/input/{name}.yaml"
    return before


def test_kubectl_reads_the_same_objects(kubectl, tmp_path, pytestconfig):
    rng = random.Random(pytestconfig.option.random_seed or 0)
    names = [f"file-{number}" for number in range(FILES)]
    objects = compare(kubectl, tmp_path / "yaml", {name: save(rng, write_yaml(rng, name)) for name in names})
    compare(kubectl, tmp_path / "json", {name: save(rng, write_json(rng, list(objects[name].values()))) for name in names[::3]})
