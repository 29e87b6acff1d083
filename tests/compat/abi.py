#!/usr/bin/env python3
"""Programs compiled against the old version of the library find the same functions, types and constants in today's.

 - abidiff compares the functions that the libraries export, and all types that these take and return.
 - Public structs begin with their size and may grow at the end. abidiff 2.2 can allow that only by passing over such a struct as a whole,
   so their members are compared here, and with them the constants, which no library contains.
 - Old sources still compile with today's headers.
 - A function that is newer than the last release has a new symbol version, so a program that uses it does not start with an old library.

Usage: abi.py BUILD OLD
"""
import pathlib
import re
import subprocess
import sys
import tempfile

from world import Version, versions

HEADERS = ("leasehold", "errors", "cluster", "testing")
LIBRARIES = ("libleasehold.so", "libleasehold-testing.so")
# These say which release it is.
MAY_CHANGE = re.compile("LEASEHOLD_VERSION_|LEASEHOLD_EXPORT$|LEASEHOLD_.*_?H$")
# Files of the old version.
SOURCES = ("examples/only_one_works.c", "examples/own_loop.c", "examples/observer.c", "examples/cluster.c", "examples/scoped.cpp",
           "examples/test_my_program.c", "tests/consumer/consumer.c", "tests/consumer/consumer.cpp", "tests/consumer/consumer_testing.c",
           "tests/e2e/library_stamper.c", "tests/e2e/many_writers.c", "tests/e2e/balanced_pod.c", "examples/pausing.c", "examples/service-c/reports.c",
           "examples/shards.c", "examples/service-c/main.c", "examples/service-cpp/main.cpp",
           "tests/unit/library/test_cpp.cpp", "tests/unit/library/test_cpp_part.cpp", "tests/unit/library/no_exceptions.cpp")


def structs(text: str) -> dict[str, list[str]]:
    """{struct: its members} of the public ones, all of which have a size."""
    text = re.sub(r"/\*.*?\*/", "", text, flags=re.S)
    result = {}
    for name, body in re.findall(r"^struct (\w+) \{(.*?)^\};", text, re.S | re.M):
        members = []
        for line in [part.strip() for part in body.split(";") if part.strip()]:
            member = re.search(r"\(\*(\w+)\)\(", line) or re.search(r"(\w+)(?:\[\w+( \+ 1)?\])?$", line)
            if not member:
                raise ValueError(f"struct {name}: {line!r} is no member that this file understands")
            members.append(member[1])
        result[name] = members
    return result


def constants(text: str) -> list[str]:
    text = re.sub(r"/\*.*?\*/", "", text, flags=re.S)
    enumerators = [name for body in re.findall(r"^enum \{(.*?)\};", text, re.S | re.M) for name in re.findall(r"(LEASEHOLD_\w+)", body)]
    defined = re.findall(r"^#define (LEASEHOLD_\w+) \S", text, re.M)
    return [name for name in dict.fromkeys(enumerators + defined) if not MAY_CHANGE.match(name)]


def compile_c(version: Version, source: pathlib.Path, *more: str) -> subprocess.CompletedProcess[str]:
    words = [*(["c++", "-std=c++23"] if source.suffix == ".cpp" else ["cc"]), "-D_GNU_SOURCE", "-I", str(version.source / "include"), str(source), *more]
    return subprocess.run(words, capture_output=True, text=True)


def header_text(version: Version) -> str:
    return "".join((version.source / "include" / "leasehold" / f"{name}.h").read_text() for name in HEADERS)


def assertions(old: Version, folder: pathlib.Path) -> str:
    """A source of what holds in the old headers."""
    text = header_text(old)
    includes = "#include <stddef.h>\n" + "".join(f"#include <leasehold/{name}.h>\n" for name in HEADERS)
    lines = []
    for struct, members in structs(text).items():
        for member in members:
            for what in (f"offsetof(struct {struct}, {member})", f"sizeof(((struct {struct} *)0)->{member})"):
                lines.append(f'printf("_Static_assert({what} == %zu, \\"{what} has changed\\");\\n", {what});')
    lines += [f'printf("_Static_assert({name} == %lldLL, \\"{name} has changed\\");\\n", (long long){name});' for name in constants(text)]
    source, program = folder / "print.c", folder / "print"
    source.write_text(f"#include <stdio.h>\n{includes}int main(void)\n{{\n" + "\n".join(lines) + "\nreturn 0;\n}\n")
    made = compile_c(old, source, "-o", str(program))
    if made.returncode != 0:
        raise ValueError(made.stderr)
    return includes + subprocess.run([program], capture_output=True, text=True, check=True).stdout


def errors_of(result: subprocess.CompletedProcess[str]) -> list[str]:
    if result.returncode == 0:
        return []
    return [line.partition("error: ")[2] for line in result.stderr.splitlines() if "error: " in line] or [result.stderr]


def differences(old: Version, new: Version, folder: pathlib.Path) -> list[str]:
    """What a program that was compiled against the old version would miss, one sentence each."""
    source, rules = folder / "layout.c", folder / "suppressions"
    source.write_text(assertions(old, folder))
    result = errors_of(compile_c(new, source, "-fsyntax-only"))
    rules.write_text("".join(f"[suppress_type]\nname = {struct}\ntype_kind = struct\nhas_data_member_inserted_at = end\n" for struct in structs(header_text(old))))
    for library in LIBRARIES:
        compared = subprocess.run(["abidiff", "--no-added-syms", "--suppressions", rules, "--headers-dir1", old.source / "include", "--headers-dir2",
                                   new.source / "include", old.libraries / library, new.libraries / library], capture_output=True, text=True)
        if compared.returncode != 0:
            result.append(f"{library}: abidiff ends with {compared.returncode}\n{compared.stdout}{compared.stderr}")
    return result


def exported(library: pathlib.Path) -> dict[str, str]:
    """{function: its symbol version}"""
    listed = subprocess.run(["nm", "-D", "--defined-only", library], capture_output=True, text=True, check=True).stdout
    return dict(re.findall(r" T (\w+)@@(\S+)", listed))


def added_to_old_versions(old: Version, new: Version) -> list[str]:
    result = []
    for library in LIBRARIES:
        before, now = exported(old.libraries / library), exported(new.libraries / library)
        result += [f"{library}: {name} is new, but has the released version {now[name]}: add it to src/library/leasehold.map"
                   for name in sorted(now.keys() - before.keys()) if now[name] in before.values()]
    return result


def main() -> int:
    old, new = versions(*sys.argv[1:3])
    found, names = structs(header_text(old)), constants(header_text(old))
    if len(found) < 4 or len(names) < 40:
        sys.exit(f"abi: the old headers have {len(found)} structs and {len(names)} constants, fewer than there were")
    with tempfile.TemporaryDirectory(prefix="leasehold-compat-") as name:
        failures = differences(old, new, pathlib.Path(name))
    failures += added_to_old_versions(old, new)
    for example in SOURCES:
        failures += [f"{example}: {error}" for error in errors_of(compile_c(new, old.source / example, "-fsyntax-only"))]
    for failure in failures:
        print(f"abi: {failure}")
    if not failures:
        print("abi: functions, types and constants are those of the old version, or more")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
