"""The judges see what they are there for: each break is reported, and what is only added is not."""
import pathlib
import subprocess
import tempfile
import unittest

from abi import HEADERS, LIBRARIES, differences
from breaks import judge, upgrade_steps
from shapes import Tree, lost, settled, shape, unrecorded
from surface import defaults_in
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
CHANGELOG = """# Changes
## 0.2.10
- A change.
### Upgrade from 0.2.9
- Test for
  status 4.
### Fixes
- A fix.
## 0.2.1
### Upgrade from 0.2.0
- An old step.
"""
HELP = """Options, with their defaults in brackets:
  -n, --namespace NAME        namespace [from the context]
      --lease-duration DURATION
                              whole seconds [15s;
                              with --lock configmap: 20s]
      --run-as USER[:GROUP]
      --once                  exit
  -o, --output FORMAT         text or json
                              [text]
"""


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

    def test_a_new_option_or_command_is_unrecorded(self) -> None:
        self.assertEqual(unrecorded(RECORD, {"options": {"run": {}}}), [])
        self.assertEqual(unrecorded(RECORD, {"options": {"run": {"--once": "", "--twice": ""}, "walk": {}}}), ["options / run / --twice", "options / walk"])

    def test_the_defaults_of_a_help(self) -> None:
        self.assertEqual(defaults_in(HELP), {"--lease-duration": "15s", "--output": "text"})

    def test_settling_applies_only_the_breaks(self) -> None:
        now: Tree = {"exit codes": {"status": 4}, "json": {"holder": [], "reason": [], "more": []}, "options": {"run": {}}}
        self.assertEqual(settled(RECORD, now), {"exit codes": {"status": 4}, "json": RECORD["json"], "options": {"run": {}}})


class Breaks(unittest.TestCase):
    FINDING, STEP = "exit codes / status: was 3, is 4 now", "Test for status 4."

    def judged(self, status: int, breaks: dict[str, str]) -> list[str]:
        return judge(lost(RECORD, {**RECORD, "exit codes": {"status": status}}), breaks, upgrade_steps(CHANGELOG, "0.2.10"))

    def test_a_listed_break_with_its_step_is_good(self) -> None:
        self.assertEqual(self.judged(4, {self.FINDING: self.STEP}), [])

    def test_a_break_that_is_not_listed(self) -> None:
        self.assertEqual(self.judged(4, {}), [self.FINDING])

    def test_a_listed_break_that_is_not_broken(self) -> None:
        said, = self.judged(3, {self.FINDING: self.STEP})
        self.assertIn("this version does not have it", said)

    def test_a_line_allows_only_the_value_that_it_names(self) -> None:
        self.assertIn("exit codes / status: was 3, is 5 now", self.judged(5, {self.FINDING: self.STEP}))

    def test_a_step_that_is_not_among_those_of_this_version(self) -> None:
        for step in ("Do something else.", "An old step.", "A change.", "A fix.", "", " "):
            said, = self.judged(4, {self.FINDING: step})
            self.assertIn("CHANGELOG.md", said)

    def test_the_steps_of_each_version(self) -> None:
        self.assertEqual([upgrade_steps(CHANGELOG, version) for version in ("0.2.1", "0.2.11")], ["- An old step.", ""])

    def test_a_star_stands_for_one_name(self) -> None:
        others = ["options / run / --other: is gone", "options / a / b / --once: is gone"]
        findings = ["options / run / --once: is gone", "options / doctor / --once: is gone", *others]
        self.assertEqual(judge(findings, {"options / * / --once: is gone": self.STEP}, self.STEP), others)
