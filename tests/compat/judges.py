"""The judges see what they are there for: each break is reported, and what is only added is not."""
from __future__ import annotations

import pathlib
import subprocess
import tempfile
import unittest

from abi import HEADERS, LIBRARIES, differences
from shapes import Tree, lost, shape
from world import Version

HEADER = """#include <stddef.h>
struct leasehold_x {
    size_t size;
    int state; /* a comment; with a semicolon */
    unsigned count;
    void (*told)(void *user, const char *what);
    char name[64];
};
enum { LEASEHOLD_A = 1, LEASEHOLD_B };
#define LEASEHOLD_C 7
struct leasehold_hidden;
int leasehold_get(struct leasehold_hidden *h, struct leasehold_x *x);
int leasehold_put(struct leasehold_hidden *h, int value);
"""
SOURCE = """#include <leasehold/leasehold.h>
struct leasehold_hidden { int value; };
int leasehold_get(struct leasehold_hidden *h, struct leasehold_x *x) { return h->value + x->state; }
int leasehold_put(struct leasehold_hidden *h, int value) { return h->value = value; }
"""
RECORD: dict[str, Tree] = {"exit codes": {"status": 3}, "json": {"holder": ["string"], "reason": []}, "options": {"run": {"--once": ""}}}


class Abi(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory(prefix="leasehold-compat-")
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)
        self.old = self.version("old", HEADER, SOURCE)

    def version(self, name: str, header: str, source: str) -> Version:
        version = Version(name, self.folder / name, self.folder / name)
        (version.source / "include" / "leasehold").mkdir(parents=True)
        version.libraries.mkdir(parents=True)
        for part in HEADERS:
            (version.source / "include" / "leasehold" / f"{part}.h").write_text(f"#pragma once\n{header if part == 'leasehold' else ''}")
        (version.source / "library.c").write_text(source)
        for library in LIBRARIES:
            subprocess.run(["cc", "-g", "-shared", "-fPIC", "-I", version.source / "include", "-o", version.libraries / library, version.source / "library.c"],
                           check=True)
        return version

    def after(self, *changes: tuple[str, str]) -> str:
        """What is reported when each text is replaced, in the header and the source."""
        header, source = HEADER, SOURCE
        for before, now in changes:
            self.assertIn(before, header + source)
            header, source = header.replace(before, now), source.replace(before, now)
        return "\n".join(differences(self.old, self.version("new", header, source), self.folder))

    def test_the_same_is_good(self) -> None:
        self.assertEqual(self.after(), "")

    def test_more_is_good(self) -> None:
        self.assertEqual(self.after(("char name[64];\n", "char name[64];\n    long more;\n"), ("LEASEHOLD_B }", "LEASEHOLD_B, LEASEHOLD_D }"),
                                    ("int leasehold_put(struct leasehold_hidden *h, int value) {",
                                     "int leasehold_more(int value) { return value; }\nint leasehold_put(struct leasehold_hidden *h, int value) {"),
                                    ("{ int value; }", "{ long other; int value; }")), "")

    def test_a_function_that_is_gone(self) -> None:
        self.assertIn("leasehold_put", self.after(("leasehold_put", "leasehold_set")))

    def test_a_function_that_takes_another_type(self) -> None:
        self.assertIn("leasehold_put", self.after(("int value)", "long value)")))

    def test_members_in_another_order(self) -> None:
        said = self.after(("unsigned count;\n", ""), ("int state;", "unsigned count;\n    int state;"))
        self.assertIn("offsetof(struct leasehold_x, state) has changed", said)

    def test_a_member_that_grew_or_is_gone(self) -> None:
        self.assertIn("name) has changed", self.after(("char name[64]", "char name[65]")))

    def test_a_constant_of_another_value(self) -> None:
        said = self.after(("LEASEHOLD_A = 1", "LEASEHOLD_A = 2"), ("LEASEHOLD_C 7", "LEASEHOLD_C 8"))
        for name in "ABC":
            self.assertIn(f"LEASEHOLD_{name} has changed", said)


class Surface(unittest.TestCase):
    def test_the_same_and_more_are_good(self) -> None:
        self.assertEqual(lost(RECORD, RECORD), [])
        self.assertEqual(lost(RECORD, {**RECORD, "json": {"holder": [], "reason": ["string"], "more": ["number"]}, "http": {}}), [])

    def test_each_break_is_a_line(self) -> None:
        self.assertEqual(lost(RECORD, {"exit codes": {"status": 4}, "json": {"leader": ["string"], "reason": []}, "options": {"run": {}}}),
                         ["exit codes / status: was 3, is 4 now", "json / holder: is gone", "options / run / --once: is gone"])
        self.assertEqual(lost(RECORD["json"], {"holder": ["number"], "reason": []}), ["holder: was string, is number now"])

    def test_the_shape_of_an_object(self) -> None:
        self.assertEqual(shape({"a": None, "b": [{"c": True, "d": 1.5}], "e": []}),
                         {"a": [], "b": ["array"], "b[]": ["object"], "b[].c": ["boolean"], "b[].d": ["number"], "e": ["array"]})
