#!/usr/bin/env python3
"""Runs the tests of guest.py in a virtual machine with systemd and cgroup v2. Needs root on Debian for x86-64, but no KVM.

The guest has no network: the server and all candidates run inside. Its first serial port is the console, and the tests write to the second."""
import argparse
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
IMAGE = ROOT / "build/vm"
LIMIT_S = 1800  # for one part
# One instruction takes a nanosecond of the guest's time, however busy the host is.
COUNTED = ("-icount", "shift=0,sleep=off", "-rtc", "clock=vm")
# A part has a class in guest.py, and options for QEMU. While the guest does not run, its hardware clock has to follow the host.
PARTS = {
    "cpu": ("CpuLimit", COUNTED),
    "units": ("Units", COUNTED),
    "limits": ("Limits", COUNTED),
    "suspend": ("Suspend", ("-icount", "shift=0", "-rtc", "clock=host")),
    "pause": ("Pause", ("-rtc", "clock=host")),
}
SOURCES = ("tests/vm/guest.py", "tests/e2e/cli_world.py", "tests/e2e/cli_inherited.py", "docs/reference/worker.md",
           *(path.relative_to(ROOT) for path in ROOT.glob("tests/support/*.py")))
UNIT = """[Unit]
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
Environment=PYTHONPATH=/source/tests TEST_BUILD=/usr/local/bin
ExecStart=/bin/sh -c 'exec >/dev/ttyS1 2>&1; python3 /source/tests/vm/guest.py {tests} && echo HOST passed; sleep 1'
"""


def pack(folder: pathlib.Path, build: pathlib.Path, tests: str) -> pathlib.Path:
    """Returns an initramfs: the image, followed by our files."""
    files = {f"source/{name}": ROOT / name for name in SOURCES}
    files |= {f"usr/local/bin/{name}": build / name for name in ("leasehold", "stamper", "library_stamper", "observer")}
    files |= {f"usr/lib/{path.name}": path for path in build.glob("src/library/libleasehold.so.*")}
    files |= {f"etc/systemd/system/{path.name}": path for path in ROOT.glob("deploy/*.service")}
    root, initramfs = folder / "root", folder / "initramfs"
    for name, source in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, root / name)
    (root / "etc/systemd/system/tests.service").write_text(UNIT.format(tests=tests))

    shutil.copy(IMAGE / "root.cpio", initramfs)
    with initramfs.open("ab") as file:
        subprocess.run("chmod -R a+rX . && find . | cpio --quiet -o -H newc", shell=True, cwd=root, stdout=file, check=True)
    return initramfs


def pause(monitor: pathlib.Path, seconds: float) -> None:
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(str(monitor))
        connection.sendall(b"stop\n")
        time.sleep(seconds)
        connection.sendall(b"cont\ninfo status\n")
        next(line for line in connection.makefile("rb") if b"running" in line)


def play(part: str, build: pathlib.Path) -> bool:
    tests, options = PARTS[part]
    console, passed = IMAGE / f"{part}.console", False
    with tempfile.TemporaryDirectory(prefix="leasehold-vm-") as name:
        folder = pathlib.Path(name)
        command = ["timeout", "--foreground", str(LIMIT_S), "qemu-system-x86_64", "-accel", "tcg", "-m", "1024", "-nodefaults", "-display", "none",
                   "-no-reboot", "-kernel", str(IMAGE / "kernel"), "-initrd", str(pack(folder, build, tests)),
                   "-append", "console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests systemd.unit=tests.service systemd.journald.forward_to_console",
                   "-serial", f"file:{console}", "-serial", "stdio", "-monitor", f"unix:{folder}/monitor,server,nowait", *options]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, errors="replace") as qemu:
            assert qemu.stdout
            for line in qemu.stdout:
                if line.startswith("HOST pause"):
                    pause(folder / "monitor", float(line.split()[2]))
                elif line.startswith("HOST passed"):
                    passed = True
                else:
                    print(line, end="", flush=True)
    print(f"{part}: passed" if passed else f"{part}: FAILED; the guest's log is in {console}", flush=True)
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--only", default=",".join(PARTS), help="some of %(default)s")
    arguments = parser.parse_args()
    parts = arguments.only.split(",")
    if not set(parts) <= set(PARTS):
        parser.error(f"--only '{arguments.only}' must name some of {','.join(PARTS)}")
    if os.getuid() != 0 or os.uname().machine != "x86_64":
        parser.error("needs root on x86-64")

    recipe, image = ROOT / "tests/vm/image.sh", IMAGE / "root.cpio"
    if not image.exists() or image.stat().st_mtime < recipe.stat().st_mtime:
        print(f"building the guest in {IMAGE}", flush=True)
        subprocess.run([recipe, IMAGE], check=True)
    failed = [part for part in parts if not play(part, arguments.build)]
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
