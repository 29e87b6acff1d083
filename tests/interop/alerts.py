"""The alerts and the dashboard of deploy/ on the metrics of real candidates.

Each story has its own server, and all play at once. We scrape their candidates for some seconds, and promtool repeats these seconds for
longer than any rule waits. A stall of the machine is a real incident, so a story with an unexpected result is scraped again.
"""
import concurrent.futures
import contextlib
import json
import re
import signal
import threading
import time
import urllib.request

import pytest
from e2e.cli_world import clean_environment
from interop.prometheus import METRIC, promtool, questions
from interop.realserver import REPOSITORY
from support import LEASEHOLD
from support.candidate import Candidate
from support.process import signal_all, tree_of, wait_for
from support.server import DevServer

RULES = REPOSITORY / "deploy" / "prometheus-rules.yml"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
RECORD_S, SCRAPE_S = 10, 2.5
STEPS, STEP_S = 24, 30
PATIENCE_S = 180
SHORT = ("--lease-duration", "5s")
SHORT_TRIAL = ("--trial-timeout", "30s")
NEVER_READY = ("--readiness-probe", json.dumps({"exec": {"command": ["false"]}, "periodSeconds": 2, "failureThreshold": 1}))
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Group(contextlib.ExitStack):
    def __init__(self, folder):
        super().__init__()
        self.folder, self.candidates = folder, []
        self.is_injected = False
        self.environment = clean_environment(HOME=str(folder), KUBECONFIG=str(folder / "kubeconfig"))
        self.server = self.enter_context(DevServer(LEASEHOLD, "--enable-faults", kubeconfig=folder / "kubeconfig"))

    def spawn(self, name, *words):
        uid = {"LEASEHOLD_UID_OF_POD": f"uid-of-{name}"} if self.is_injected else {}
        candidate = Candidate(name, self.folder, (LEASEHOLD, *words), env=self.environment | uid)
        self.callback(candidate.close)
        return candidate

    def start(self, *flags, count=1, command=("run", "g"), worker=("--", "sleep", "1000")):
        for _ in range(count):
            name = f"pod-{len(self.candidates)}"
            self.candidates.append(self.spawn(name, *command, "--identity", name, "--user-agent", name, "--http", "127.0.0.1:0", *flags, *worker))
        return self.candidates[-1]

    def key_file(self, duration):
        key = self.folder / "key"
        key.write_text("sixteen and more characters")
        return "--outlive", duration, "--outlive-key-file", key, "--outlive-address", "127.0.0.1:0"

    def outlive(self, duration):
        lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "g", "labels": {"app": "g"}}}
        self.server.request("POST", LEASES, lease)
        return self.key_file(duration)

    def injected(self):
        """Its candidates get the default of --outlive."""
        self.is_injected = True
        return "--outlive-address", "127.0.0.1:0"

    def fast(self):
        return *SHORT, *self.outlive("1m")

    def throttle(self, candidate, frozen_s):
        ended = threading.Event()

        def repeat():
            pids = tree_of(candidate.process.pid)
            while not ended.wait(0.3):
                signal_all(pids, signal.SIGSTOP)
                thaw_at = time.monotonic() + frozen_s
                frozen, pids = pids, tree_of(candidate.process.pid)  # on a busy machine this takes long
                ended.wait(thaw_at - time.monotonic())
                signal_all(reversed(frozen), signal.SIGCONT)

        thread = threading.Thread(target=repeat)
        thread.start()
        self.callback(thread.join)
        self.callback(ended.set)


# ---- stories ----

def lead(group, *flags, standbys=1):
    leader = group.start(*flags)
    leader.says("started the worker")
    for _ in range(standbys):
        group.start(*flags).says("standing by")
    return leader


def roll_out(group, *flags):
    group.start("--revision", "old", "--healthy-after", "1s").says("is proven")
    return group.start("--revision", "new", *flags)


def fail_trial(group, *flags, count=1):
    for _ in range(count):
        group.start(*flags, "--revision", "old", "--healthy-after", "1s").says("is proven")
    group.start(*flags, "--revision", "new", worker=("--", "false")).wait()
    restarted = group.start(*flags, "--revision", "new")
    restarted.says("its trial has failed")
    return restarted


def roll_back(group):
    fail_trial(group).close()
    group.start("--revision", "old").says("is proven")


def cut_off(group, *flags, standbys=1):
    lead(group, *flags, standbys=standbys)
    for action in "hang", "mute_watch":
        group.server.fault(action=action, user_agent="pod-1")


def slow_server(group, *flags, ms):
    """The promises of heirs arrive before the answers of this server."""
    leader = lead(group, *flags, standbys=2)
    group.server.fault(action="delay", ms=ms)
    return leader


def lead_injected(group, *flags, standbys):
    """Waits for the heirs."""
    leader = lead(group, *group.injected(), *flags, standbys=standbys)
    wait_for(lambda: group.server.request("GET", f"{LEASES}/g")["spec"]["leaseDurationSeconds"] > 120, "the long lease", every_s=0.5)
    return leader


def block_udp(group):
    """The standby signs with another key, so the leader drops its messages."""
    leader = lead_injected(group, standbys=0)
    group.start(*group.key_file("2m"))
    leader.says("allow UDP")


def vanish(group):
    """The only Pod was its own heir. Its long lease lasts until the test has ended."""
    lead_injected(group, "--outlive", "1h", standbys=0).crash()
    group.start(*group.injected()).says("waiting for the long lease")


def two_leaders(group):
    return [lead(group, "-n", namespace, standbys=0) for namespace in ("default", "kube-system")]


# Each story and its alerts. OnOneMachine is true of all heirs here. "Dashboard" means that its panel for health shows a 0.
STORIES = {
    "defaults": (lead, ""),
    "long_lease": (lambda g: lead(g, "--lease-duration", "60s"), ""),
    "short_lease": (lambda g: lead(g, *SHORT), ""),
    "pause": (lambda g: lead(g, "--on-outage", "pause"), ""),
    "warm": (lambda g: g.start("--warm", count=2, worker=("--", "sh", "-c", '"$0" wait-turn && exec sleep 1000', LEASEHOLD)), ""),
    "configmap": (lambda g: lead(g, "--lock", "configmap"), ""),
    "outlive": (lambda g: g.start(*g.outlive("1h"), count=4), "OnOneMachine"),
    "injected": (lambda g: lead_injected(g, standbys=3), ""),
    "injected_alone": (lambda g: lead_injected(g, standbys=0), ""),
    "injected_without_udp": (block_udp, ""),
    "outlive_without_key_file": (lambda g: lead(g, "--outlive", "1h", "--outlive-address", "127.0.0.1:0", standbys=2), "OnOneMachine"),
    "fast_failover": (lambda g: g.start(*g.fast(), count=3), "OnOneMachine"),
    "distant_server": (lambda g: slow_server(g, *g.fast(), ms=300), "OnOneMachine"),
    "sidecar": (lambda g: g.start(count=2, command=("sidecar", "g"), worker=()), ""),
    "fast_sidecar": (lambda g: g.start(*g.fast(), count=3, command=("sidecar", "g"), worker=()), "OnOneMachine"),
    "slots": (lambda g: g.start("--slots", "2", "--revision", "a", count=3), ""),
    "shards": (lambda g: g.start(count=3, command=("run", "--one-of", "g,h")), ""),
    "good_rollout": (lambda g: roll_out(g).says("is proven"), ""),
    "long_trial": (lambda g: roll_out(g, "--healthy-after", "1h").says("started the worker"), ""),
    "rollback": (roll_back, ""),

    "failed_trial": (fail_trial, "RolloutStuck Dashboard"),
    "failed_trial_of_slots": (lambda g: fail_trial(g, "--slots", "2", count=2), "RolloutStuck Dashboard"),
    "unready_in_trial": (lambda g: roll_out(g, *SHORT_TRIAL, *NEVER_READY), "RolloutStuck Dashboard"),
    "unready_in_first_trial": (lambda g: g.start("--revision", "a", *SHORT_TRIAL, *NEVER_READY), "RolloutStuck WorkerNotReady Dashboard"),
    "failed_check": (lambda g: roll_out(g, "--check", "false", "--check-interval", "2s", "--check-failures", "1"), "RolloutStuck Dashboard"),
    "unready_worker": (lambda g: lead(g, *NEVER_READY), "WorkerNotReady Dashboard"),
    "cut_off": (cut_off, "StandbyCutOff Dashboard"),
    "cut_off_with_outlive": (lambda g: cut_off(g, *SHORT, *g.outlive("1h"), standbys=3), "StandbyCutOff OnOneMachine"),
    "throttled": (lambda g: g.throttle(lead(g, "--stop-timeout", "4s", standbys=0), 7.5), "LittleSlack"),
    "throttled_short_lease": (lambda g: g.throttle(lead(g, *SHORT, "--stop-timeout", "1s", standbys=0), 2), "LittleSlack"),
    "throttled_fast_failover": (lambda g: g.throttle(slow_server(g, *g.fast(), ms=100), 2), "LittleSlack OnOneMachine"),
    "slow_server": (lambda g: slow_server(g, *g.fast(), ms=1000), "LittleSlack OnOneMachine"),
    "vanished": (vanish, "WaitsForLongLease NobodyLeads"),
    "two_leaders": (two_leaders, "TwoLeaders"),
}


# ---- from scrapes to alerts ----

def scrape(candidate):
    port = wait_for(lambda: re.search(r"serving on port (\d+)\D", candidate.text()), candidate.tell)[1]
    with DIRECT.open(f"http://127.0.0.1:{port}/metrics", timeout=PATIENCE_S) as answer:
        samples = re.findall(r"^(\w+)\{(.*)\} (\S+)$", answer.read().decode(), re.MULTILINE)
    return {(metric, labels): float(value) for metric, labels, value in samples}


def record(story, candidate):
    """Series for promtool: gauges repeat their values, and counters keep their speed."""
    scrapes, began = [scrape(candidate)], time.monotonic()
    while time.monotonic() - began < RECORD_S:
        time.sleep(SCRAPE_S)
        scrapes.append(scrape(candidate))
    steps_recorded = (time.monotonic() - began) / STEP_S

    series, used = [], re.findall(METRIC, RULES.read_text())
    for key, last in scrapes[-1].items():
        metric, labels = key
        if metric.endswith(("_total", "_sum", "_count")):
            values = f"{last:f}+{max(last - scrapes[0][key], 0) / steps_recorded:f}x{STEPS}"
        else:
            values = " ".join(str(scrapes[step % len(scrapes)].get(key, "stale")) for step in range(STEPS + 1))
        if metric in used:
            series.append({"series": f'{metric}{{{labels},namespace="{story}",pod="{candidate}"}}', "values": values})
    return series


def evaluate(series, file):
    """(story, alert) of each alert that has fired. promtool prints them, since we claim that there are none."""
    health = " or ".join(f"({question}) == 0" for question in questions("Health"))
    asked = 'last_over_time(ALERTS{alertstate="firing"}[1h])', f'label_replace({health}, "alertname", "LeaseholdDashboard", "", "")'
    claims = [{"expr": f"group by (alertname, namespace) ({question})", "eval_time": f"{STEPS * STEP_S}s"} for question in asked]
    test = {"interval": f"{STEP_S}s", "input_series": series, "promql_expr_test": claims}
    file.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": f"{STEP_S}s", "tests": [test]}))

    done = promtool("test", "rules", file)
    text = done.stdout + done.stderr
    found = re.findall(r'alertname="Leasehold(\w+)", namespace="(\w+)"', text)
    assert "err:" not in text and (found or done.returncode == 0), text
    return [(story, alert) for alert, story in found]


def expected(story):
    return set(STORIES[story][1].split())


@pytest.fixture(scope="module")
def alerts(tmp_path_factory):
    with contextlib.ExitStack() as ends, concurrent.futures.ThreadPoolExecutor(100) as pool:
        groups = {story: ends.enter_context(Group(tmp_path_factory.mktemp(story))) for story in STORIES}
        list(pool.map(lambda story: STORIES[story][0](groups[story]), STORIES))

        results, deadline = {}, time.monotonic() + PATIENCE_S
        while groups and time.monotonic() < deadline:
            records = [pool.submit(record, story, one) for story, group in groups.items() for one in group.candidates if one.alive()]
            fired = evaluate([series for one in records for series in one.result()], tmp_path_factory.mktemp("promtool") / "test.yml")
            for story in list(groups):
                results[story] = {alert for where, alert in fired if where == story}
                assert groups[story].candidates[-1].alive(), groups[story].candidates[-1].tell()
                if results[story] == expected(story):
                    pool.submit(groups.pop(story).close)
            print("not as expected yet:", {story: results[story] for story in groups})
    return results


@pytest.mark.parametrize("story", STORIES)
def test_the_alerts_of(alerts, story):
    assert alerts[story] == expected(story), alerts[story]


def test_the_command_for_two_leaders_shows_each_lock(tmp_path):
    command = re.search(r"(?s)alert: LeaseholdTwoLeaders.*?`leasehold (.*?)`", RULES.read_text())[1]
    words = re.sub(r"{{.*?}}", "", command.replace("{{ . }}", "default").replace("{{ $labels.name }}", "g")).split()
    with Group(tmp_path) as group:
        for leader in two_leaders(group):
            doctor = group.spawn(f"doctor-{leader}", *words, "--pid", leader.process.pid)
            doctor.wait()
            assert f"{leader} leads" in doctor.text(), doctor.text()


def test_the_hint_of_status_finds_both_kinds_of_lock(tmp_path):
    with Group(tmp_path) as group:
        lease, configmap = (lead(group, "--lock", kind, standbys=0) for kind in ("lease", "configmap"))
        status = group.spawn("hint", "status", "missing")
        status.wait()
        command, option = re.findall(r"`(?:leasehold )?(.*?)`", status.text())
        group.spawn("leases", *command.split()).says(lease.name)
        group.spawn("configmaps", *command.split(), *option.split()).says(configmap.name)


def test_promises_hide_no_late_renewal(tmp_path):
    with Group(tmp_path) as group:
        leader = slow_server(group, *group.fast(), ms=1000)

        def value(metric):
            return scrape(leader).get((f"leasehold_{metric}", 'name="g"'), 0)

        wait_for(lambda: value("heirs") == 2, "the heirs", every_s=0.5)
        before = value("renewals_total")
        wait_for(lambda: value("renewals_total") >= before + 3 and value("renew_slack_seconds") < 1.5, "late renewals", every_s=0.5)
