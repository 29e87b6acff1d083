"""The tests that run.py starts in its virtual machine. They suspend the machine and change its units, so they run nowhere else."""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
import unittest

from e2e.cli_inherited import Comparison
from e2e.cli_world import LEASEHOLD, STAMPER, Workers
from support.process import is_alive, name_of, tree_of, wait_for

CGROUPS = pathlib.Path("/sys/fs/cgroup")
AS_NOBODY = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups")
UNIT, CANDIDATE = "leasehold@backup.service", "candidate@backup.service"
GROUP = "backup"  # the units have one name for the lock and the user; every Debian has this user
PROGRAM = pathlib.Path("/usr/local/bin", GROUP)  # of the unit CANDIDATE
AWAY_S = 20  # longer than the lease
HARDENING = """SystemCallFilter=@system-service
SystemCallFilter=~@resources @privileged @memlock
SystemCallArchitectures=native
CapabilityBoundingSet=
NoNewPrivileges=yes
MemoryDenyWriteExecute=yes
LockPersonality=yes
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6
PrivateDevices=yes
ProtectClock=yes
ProtectControlGroups=yes
ProtectKernelTunables=yes
ProtectProc=invisible
ProtectSystem=strict
ReadWritePaths=/tmp
"""


def boot_ns() -> int:
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


def systemctl(*words: str) -> str:
    return subprocess.run(["systemctl", *words], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


class Guest(Workers):
    """Candidate a is tested, and b is its rival. Both have the default durations."""

    is_timed = True

    def setUp(self) -> None:
        super().setUp()
        self.folder.chmod(0o777)
        self.kubeconfig.chmod(0o644)
        self.worker = f"{STAMPER} {self.folder}/a.stamps"
        self.program = f"library_stamper {self.folder}/a.stamps {GROUP} --user-agent tested --local-lock /run/candidate-{GROUP}/lock"

    def start_unit(self, command: str, *settings: str, unit: str = UNIT, more: str = "") -> None:
        """Starts a unit of deploy/ as candidate a. `more` is added to its section [Service]."""
        variables = (f"COMMAND={command}", f"KUBECONFIG={self.kubeconfig}", "LEASEHOLD_IDENTITY=a", "LEASEHOLD_USER_AGENT=tested",
                     "LEASEHOLD_DRAIN_TIMEOUT=4s", *settings)
        for name, text in ((f"/etc/leasehold/{GROUP}.env", "\n".join(variables)), (f"/run/systemd/system/{unit}.d/test.conf", f"[Service]\n{more}")):
            path = pathlib.Path(name)
            path.parent.mkdir(parents=True)
            self.addCleanup(shutil.rmtree, path.parent)
            path.write_text(text + "\n")
        systemctl("daemon-reload")
        self.addCleanup(systemctl, "stop", unit)
        systemctl("start", unit)

    def start_rival(self) -> None:
        self.spawn(LEASEHOLD, "run", GROUP, "--identity", "b", "--", STAMPER, self.folder / "b.stamps", stderr=subprocess.DEVNULL)

    def cut_off(self) -> None:
        for action in ("hang", "mute_watch"):
            self.fault(action=action, user_agent="tested")

    def last_stamp(self) -> int:
        return max(self.stamps("a"))[0]

    def assert_below(self, what: str, duration_ns: int, limit_ms: int) -> None:
        print(f"{what}: {duration_ns / 1e6:.0f} ms", flush=True)
        self.assertLess(duration_ns / 1e6, limit_ms, what)


class CpuLimit(Guest):
    """As in a Pod: Leasehold shares a tenth of a processor with a busy worker, and has neither a higher priority nor a cgroup for the worker."""

    def play(self, on_outage: str, processes: int) -> None:
        (CGROUPS / "cgroup.subtree_control").write_text("+cpu")
        pod = CGROUPS / self.id()
        pod.mkdir()
        script = f"echo ready; read go; exec {self.worker} --busy --ignore-term --children {processes - 1}"
        leader = self.spawn(*AS_NOBODY, LEASEHOLD, "run", GROUP, "--user-agent", "tested", "--on-outage", on_outage,
                            "--stop-timeout=4s", "--", "sh", "-c", script,
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, preexec_fn=lambda: (pod / "cgroup.procs").write_text("0"))
        self.addCleanup((pod / "cgroup.kill").write_text, "1")
        leader.stdout.readline()
        self.start_rival()
        time.sleep(3)
        (pod / "cpu.max").write_text("10000 100000")
        leader.stdin.close()
        time.sleep(10)

        self.cut_off()
        first = self.works("b")[0]
        time.sleep(10)
        self.assert_below("last write of a, after the first of b", self.last_stamp() - first, -500)  # --kill-margin

    def test_pause_128(self) -> None:
        self.play("pause", 128)

    def test_pause_256(self) -> None:
        self.play("pause", 256)

    def test_stop_256(self) -> None:
        self.play("stop", 256)


class Limits(Guest, Comparison):
    """The worker's cgroup does not show the limits of the unit."""

    def warnings(self) -> list[str]:
        return re.findall(r"does not show the limits that apply to it \((.*?)\)", (self.folder / "log").read_text())

    def start_limited(self, limits: str, *settings: str, command: str = "") -> None:
        self.start_unit(command or self.worker, *settings, more=f"StandardError=append:{self.folder}/log\n{limits}")
        self.works("a")

    def test_one_warning_names_the_limits(self) -> None:
        self.start_limited("MemoryMax=512M\nMemoryHigh=256M\nCPUQuota=200%", "LEASEHOLD_CLEANUP=true")  # the cleanup gets a cgroup, too
        self.assertEqual(self.warnings(), ["memory.max=536870912, memory.high=268435456, cpu.max=200000 100000"])

    def test_no_warning_without_limits(self) -> None:
        self.start_limited("")
        self.assertEqual(self.warnings(), [])

    def test_no_warning_without_a_cgroup(self) -> None:
        self.start_limited("MemoryMax=512M\nProtectControlGroups=yes")
        self.assertEqual(self.warnings(), [])

    def test_a_hidden_limit_applies(self) -> None:
        script = self.folder / "worker"
        script.write_text(f"python3 -c 'b\"x\" * (128 << 20)'; echo $? >{self.folder}/status; exec {self.worker}")
        self.start_limited("MemoryMax=64M", command=f"sh {script}")
        self.assertEqual((self.folder / "status").read_text(), "137\n")
        self.assertEqual(self.warnings(), ["memory.max=67108864"])

    def test_the_reference_lists_each_difference(self) -> None:
        (CGROUPS / "cgroup.subtree_control").write_text("+cpu +memory")
        limited = CGROUPS / "limited"
        limited.mkdir()
        (limited / "memory.max").write_text("512M")
        (limited / "cpu.max").write_text("200000 100000")
        self.assertIn("limits of the cgroup", self.compare(preexec_fn=lambda: (limited / "cgroup.procs").write_text("0")))
        self.assertEqual(set(self.warnings()), {"memory.max=536870912, cpu.max=200000 100000"})


class Pause(Guest):
    def pause(self) -> int:
        """Lets the hypervisor pause this machine. Returns the time at which it continued."""
        clock = pathlib.Path("/sys/class/rtc/rtc0/since_epoch")
        before = int(clock.read_text())
        print(f"\nHOST pause {AWAY_S}", flush=True)
        wait_for(lambda: int(clock.read_text()) >= before + AWAY_S, "the end of the pause")
        return boot_ns()

    def test_the_work_continues_only_if_the_lease_is_renewed(self) -> None:
        self.start_unit(f"{self.worker} --ignore-term")
        worker = self.works("a")[1]
        self.pause()
        time.sleep(5)
        self.assertTrue(is_alive(worker))

        self.cut_off()
        continued = self.pause()
        wait_for(lambda: not is_alive(worker), "the end of the worker")
        self.assert_below("work after the pause", self.last_stamp() - continued, 5000)  # 2.5 s, and time for a busy host


class Suspend(Guest):
    def test_the_worker_is_killed_when_the_machine_wakes(self) -> None:
        self.start_unit(f"{self.worker} --ignore-term --children 4")
        self.works("a")
        self.cut_off()
        expired = boot_ns() + 15 * 10**9
        subprocess.run(["rtcwake", "--mode", "mem", "--seconds", str(AWAY_S)], check=True, capture_output=True)
        self.assertGreater(boot_ns(), expired)

        time.sleep(5)
        late = [at for at, _ in self.stamps("a") if at > expired]
        self.assert_below(f"{len(late)} writes after the suspend", max(late) - min(late) if late else 0, 50)


class Units(Guest):
    def test_the_worker_has_a_cgroup_and_the_keeper_has_priority(self) -> None:
        self.start_unit(self.worker)
        worker = self.works("a")[1]
        self.assertIn("leasehold-run-", pathlib.Path(f"/proc/{worker}/cgroup").read_text())
        keeper = next(pid for pid in tree_of(int(systemctl("show", "-P", "MainPID", UNIT))) if name_of(pid) == "keeper")
        self.assertEqual([os.getpriority(os.PRIO_PROCESS, pid) for pid in (keeper, worker)], [-20, 0])

    def reload(self, unit: str) -> None:
        script = self.folder / "worker"
        script.write_text(f"trap 'touch {self.folder}/reloaded' HUP; {self.worker} & while :; do wait; done")
        self.start_unit(f"sh {script}", unit=unit)
        self.works("a")
        systemctl("reload", unit)
        wait_for((self.folder / "reloaded").exists, "HUP")

    def test_reload_reaches_the_worker(self) -> None:
        self.reload(UNIT)

    def test_reload_reaches_a_candidate(self) -> None:
        self.reload(CANDIDATE)

    def stop_standby(self, command: str, unit: str) -> None:
        self.start_rival()
        self.works("b")
        self.start_unit(command, unit=unit)
        time.sleep(2)
        self.cut_off()
        began = boot_ns()
        systemctl("stop", unit)
        self.assert_below("systemctl stop", boot_ns() - began, 3000)

    def test_a_standby_stops_soon_in_an_outage(self) -> None:
        self.stop_standby(self.worker, UNIT)

    def test_a_candidate_on_standby_stops_soon_in_an_outage(self) -> None:
        self.stop_standby(self.program, CANDIDATE)

    def kill_leader(self, command: str, unit: str, signal: str) -> None:
        self.start_unit(command, unit=unit, more="Restart=no")
        self.works("a")
        self.start_rival()
        systemctl("kill", "--signal", signal, unit)
        self.assert_below("time without a worker", self.works("b")[0] - self.last_stamp(), 3000)
        self.assert_no_overlap("a", "b")

    def test_the_lease_of_a_killed_run_is_released(self) -> None:
        self.kill_leader(self.worker, UNIT, "KILL")

    def test_the_lease_of_a_killed_candidate_is_released(self) -> None:
        self.kill_leader(self.program, CANDIDATE, "KILL")

    def test_also_if_systemd_takes_its_death_for_a_success(self) -> None:
        self.kill_leader(self.program, CANDIDATE, "HUP")

    def test_a_frozen_unit_has_no_worker_when_another_leads(self) -> None:
        self.start_unit(f"{self.worker} --children 4")
        self.works("a")
        self.start_rival()
        time.sleep(1)
        freezer = CGROUPS / systemctl("show", "-P", "ControlGroup", UNIT).lstrip("/") / "cgroup.freeze"  # `systemctl freeze` needs D-Bus
        freezer.write_text("1")
        self.addCleanup(freezer.write_text, "0")
        self.works("b")
        self.assertEqual({pid for _, pid in self.stamps("a") if is_alive(pid)}, set())

    def test_a_hardened_unit_works_and_stops_in_time(self) -> None:
        self.start_unit(self.worker, "LEASEHOLD_ON_OUTAGE=pause", more=HARDENING)
        self.works("a")
        self.start_rival()
        self.cut_off()
        self.works("b")
        self.assert_no_overlap("a", "b")

    def test_type_notify_times_out_as_the_manual_says(self) -> None:
        with self.assertRaises(subprocess.CalledProcessError):
            self.start_unit(self.worker, more="Type=notify\nTimeoutStartSec=3\nRestart=no")
        self.assertEqual(systemctl("show", "-P", "Result", UNIT), "timeout")


if __name__ == "__main__":
    if "systemd.unit=tests.service" not in pathlib.Path("/proc/cmdline").read_text():
        sys.exit("guest.py runs only in the virtual machine of `make vm-test`")
    PROGRAM.write_text("#!/bin/sh\nexec $COMMAND\n")
    PROGRAM.chmod(0o755)
    unittest.main(verbosity=2)
