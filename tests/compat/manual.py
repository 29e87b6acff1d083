"""The programs in the manual of the last release still hand over their work, with today's library, packages and binary.

The test docs/handover plays each program of today's manual. So this file plays only those that the manual has since changed or dropped.

Usage: manual.py BUILD OLD [WORD...]    with a WORD: the programs whose names hold it, changed or not
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
# Prints what tests/docs/programs.py of one version plays, with the whole source of each program as its frame.
LIST = """if True:
    import json, programs
    print(json.dumps([{**vars(program), "edits": [], "frame": program.source()} for program in programs.PLAYED]))"""


def programs_of(source: pathlib.Path) -> list[dict]:
    done = subprocess.run([source / "tests/python", "-c", LIST], cwd=source / "tests/docs", stdout=subprocess.PIPE, check=True)
    return json.loads(done.stdout)


def main() -> int:
    build, old, *words = sys.argv[1:]
    source = pathlib.Path(old).resolve() / "source"
    before, todays = programs_of(source), {program["frame"] for program in programs_of(HERE.parents[1])}
    chosen = [program for program in before if words or program["frame"] not in todays]
    if not words:
        print(f"manual: today's manual still has {len(before) - len(chosen)} of the {len(before)} programs, and docs/handover plays these", flush=True)
    if not chosen:
        return 0 if before else 1

    # These modules read TEST_BUILD when they are imported, and this folder has others of the same names.
    os.environ["TEST_BUILD"] = build
    sys.path[0] = str(HERE.parent / "docs")
    import handover
    import programs

    class OldProgram(programs.Program):
        def source(self) -> str:
            return self.frame

    handover.PLAYED = [OldProgram(**{**program, "file": str(source / program["file"]), "edits": (), "cases": tuple(program["cases"])})
                       for program in chosen]
    sys.argv[1:] = words
    with tempfile.TemporaryDirectory(prefix="leasehold-compat-") as scratch:
        return handover.main(pathlib.Path(scratch))


if __name__ == "__main__":
    sys.exit(main())
