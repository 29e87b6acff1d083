#!/usr/bin/env python3
"""Plays each program of the manual through planned handovers in the middle of a long step: `handover.py [WORD...]`. TEST_BUILD names the build.

The first program of each language also goes through the other cases of cases.py.
programs.py lists the programs; a WORD chooses those whose name contains it. If a tool is missing, the other programs are played."""
import concurrent.futures
import pathlib
import subprocess
import sys
import tempfile

from cases import AS_PID_1, CORES, STEP, Play
from compilers import Missing, build
from programs import PLAYED
from support.skips import SKIPPED, may_skip


def main(folder: pathlib.Path) -> int:
    chosen = [program for program in PLAYED if any(word in str(program) for word in sys.argv[1:] or [""])]
    if not chosen:
        sys.exit(f"no program has one of {sys.argv[1:]} in its name")
    with concurrent.futures.ThreadPoolExecutor(CORES) as pool:
        builds = {program: pool.submit(build, program, folder / str(number)) for number, program in enumerate(chosen)}

    plays, failed, skipped = [], [], []
    for program, built in builds.items():
        try:
            plays += [Play(program, built.result(), case) for case in program.cases]
        except Missing as missing:
            skipped.append((str(program), str(missing)))
        except AssertionError as error:
            failed.append(f"{program}: {error}")
    if subprocess.run([*AS_PID_1, "true"], check=False).returncode:
        skipped.append(("the cases as PID 1", "this user may not make a PID namespace"))
        plays = [play for play in plays if not play.case.prefix]

    step = folder / "step"
    step.write_text(STEP)
    step.chmod(0o755)
    with concurrent.futures.ThreadPoolExecutor(len(plays) or 1) as pool:
        failed += filter(None, pool.map(lambda play: play.failure(step), plays))
    failed += [f"{what}: not played" for what, reason in skipped if not may_skip(f"docs/handover.py: {what}", reason)]
    print(*(f"FAILED: {line}" for line in failed),
          f"{len(plays)} cases, {len(skipped)} skipped, {len(failed)} failures", sep="\n")
    if failed:
        return 1
    return 0 if plays else SKIPPED


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="leasehold-handover-") as scratch:
        sys.exit(main(pathlib.Path(scratch)))
