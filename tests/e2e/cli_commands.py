"""candidate, status, watch, wait, version, help: against the embedded API server."""
import json
import re
import resource
import signal
import subprocess
import time
import urllib.parse
import urllib.request

import pytest
from e2e.cli_world import KEYS, LEASEHOLD, PATIENCE, RARE_RENEWALS, World, kubeconfig_for, strange_server
from support.candidate import json_lines
from support.process import status_of, wait_for


def has_unread_signal(pid):
    return int(status_of(pid)["ShdPnd"], 16) != 0


class Commands(World):
    def setUp(self):
        super().setUp()
        self.start_dev()

    def test_version_and_help(self):
        self.assertRegex(self.leasehold("version").stdout, r"^leasehold \d+\.\d+\.\d+\n$")
        self.assertIn("run", self.leasehold("help").stdout)
        for command in ("run", "candidate", "status", "watch", "members", "wait", "wait-turn", "dev", "sidecar"):
            for words in ([command, "--help"], ["help", command]):
                result = self.leasehold(*words)
                self.assertEqual((result.returncode, result.stderr), (0, ""), words)
                self.assertIn(command, result.stdout)
                self.assertLess(max(map(len, result.stdout.splitlines())), 90, words)
        result = self.leasehold("statsu")
        self.assertEqual(result.returncode, 2)
        self.assertIn("did you mean 'status'?", result.stderr)
        self.assertEqual(self.leasehold().returncode, 2)

    def test_each_command_has_the_help_that_is_offered(self):
        overview = self.leasehold("help").stdout
        self.assertIn("COMMAND --help=all", overview)
        for command in re.findall(r"(?m)^  ([\w-]+) ", overview):
            short, whole = self.leasehold(command, "--help"), self.leasehold(command, "--help=all")
            self.assertEqual(whole.returncode, 0, command)
            self.assertGreaterEqual(len(whole.stdout), len(short.stdout), command)
        self.assertIn("--listen", self.leasehold("dev", "--listen=127.0.0.1:0", "--help=all").stdout)
        self.assertEqual(self.leasehold("dev", "--listen=127.0.0.1:0", "--", "printf", "%s", "--help=all").stdout, "--help=all")

    def test_the_help_of_live_describes_its_own_command(self):
        inject, preflight = (" ".join(re.search(r"(?m)^ +--live .*\n( {20,}.*\n)*", self.leasehold(command, "--help").stdout)[0].split())
                             for command in ("inject", "preflight"))
        self.assertRegex(inject, "print the step that is safe now$")
        self.assertIn("run a test Pod", preflight)

    @pytest.mark.timed
    def test_a_list_of_more_than_64_MiB_is_read_in_pages(self):
        names = [f"g{i:03}" for i in range(290)]
        for name in names:
            self.put_lease(name, {"holderIdentity": "h", "leaseDurationSeconds": 15}, {"large": "x" * 240 * 1024})
        result = self.leasehold("status", "-o", "name", "--timeout", "60s")
        self.assertEqual((result.returncode, len(result.stdout.splitlines())), (0, len(names)), result.stderr)
        result = self.leasehold("status", "-A", "-o", "json", "--timeout", "60s")
        self.assertEqual([json.loads(line)["group"] for line in result.stdout.splitlines()], names, result.stderr)

    @pytest.mark.timed
    def test_completion_knows_more_than_a_page(self):
        for i in range(220):
            self.put_lease(f"g{i:03}", {})
        self.assertEqual(self.leasehold("__complete", "status", "g21").stdout.split()[:-1], [f"g{i}" for i in range(210, 220)])

    def test_pages_whose_state_is_gone(self):
        def page(handler, names, token):
            items = [{"metadata": {"name": name, "namespace": "default", "uid": "u", "resourceVersion": "1"}, "spec": {}} for name in names]
            handler.say(200, "application/json", json.dumps({"kind": "LeaseList", "metadata": {"continue": token}, "items": items}).encode())

        def gone(handler, token):
            handler.say(410, "application/json", json.dumps({"kind": "Status", "status": "Failure", "code": 410, "reason": "Expired", "message": "too old",
                                                             "metadata": {"continue": token}}).encode())

        def answer(handler):
            asked.append(dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(handler.path).query)).get("continue", ""))
            kind, *rest = script.pop(0)
            kind(handler, *rest)

        server = strange_server(answer)
        self.addCleanup(server.shutdown)
        kubeconfig = kubeconfig_for(self.folder, server.server_port)
        for script, tokens, groups in (
                ([(page, "ab", "1 &="), (gone, "2"), (page, "c", "")], ["", "1 &=", "2"], "abc"),  # goes on with the present state
                ([(page, "ab", "1"), (gone, ""), (page, "b", "3"), (page, "c", "")], ["", "1", "", "3"], "bc"),  # begins anew
                ([(page, "a", "1"), (gone, "1"), (gone, "1"), (gone, "1"), (gone, "1")], ["", "1", "1", "1", "1"], None)):
            asked = []
            result = self.leasehold("status", "-o", "json", "--kubeconfig", kubeconfig)
            self.assertEqual((asked, result.returncode), (tokens, 1 if groups is None else 0), result.stderr)
            self.assertEqual("".join(json.loads(line)["group"] for line in result.stdout.splitlines()), groups or "")

    def test_candidates_tell_one_story_and_hand_over(self):
        first, first_events = self.candidate("g", "a")
        started = wait_for(lambda: self.saw(first_events, "started_leading"), "a to lead")
        second, second_events = self.candidate("g", "b")
        wait_for(lambda: self.saw(second_events, "new_leader", holder="a"), "b to know a")
        self.assertIsNone(self.saw(second_events, "started_leading"))
        first.send_signal(signal.SIGTERM)
        self.assertEqual(first.wait(20), 0)
        later = wait_for(lambda: self.saw(second_events, "started_leading"), "b to lead")
        for event in first_events() + second_events():
            self.assertEqual(set(event), KEYS)
            self.assertRegex(event["time"], r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$")
        stopped = self.saw(first_events, "stopped_leading", reason="closed")
        self.assertGreater(later["boottime_ns"], stopped["boottime_ns"])
        self.assertGreater(int(later["fencing_token"]), int(started["fencing_token"]))
        self.assertEqual(later["lock_uid"], started["lock_uid"])

    @pytest.mark.timed
    def test_one_signal_that_comes_twice_leaves_time_for_the_release(self):
        LONG = ["--lease-duration", "15s", "--renew-deadline", "10s", "--retry-period", "2s"]

        def terminate(process):
            """The 100 ms in which two signals count as one lie between the times at which the candidate reads them."""
            process.terminate()
            wait_for(lambda: process.poll() is not None or not has_unread_signal(process.pid), "it to read the signal", every_s=0.001)

        for name, pause_s, code in (("g", 0.005, 0), ("h", 0.15, 128 + signal.SIGTERM)):
            process, events = self.candidate(name, name, *LONG)
            wait_for(lambda: self.saw(events, "started_leading"), "it to lead")
            self.fault(action="delay", ms=1500, verb="update")
            began = time.monotonic()
            terminate(process)  # timeout(1) signals its child, and then the group that the child is in
            time.sleep(pause_s)
            terminate(process)
            if time.monotonic() - began < pause_s + 0.05:  # else this machine is busy
                self.assertEqual(process.wait(30), code)

        process = self.spawn(LEASEHOLD, "candidate", "g", "--identity", "a", stdout=subprocess.PIPE, text=True)
        self.assertIn("g:", process.stdout.readline())

    def test_a_terminal_that_goes_away(self):
        for ignored in (False, True):  # as under nohup
            group, change = f"hangup-{int(ignored)}", lambda: signal.signal(signal.SIGHUP, signal.SIG_IGN if ignored else signal.SIG_DFL)
            candidate = self.spawn(LEASEHOLD, "candidate", group, "--identity", "a", *self.times, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                   preexec_fn=change)
            self.assertEqual(self.leasehold("wait", group, "--for", "holder=a").returncode, 0)
            candidate.send_signal(signal.SIGHUP)
            if ignored:
                before = self.lease(group)["spec"]["renewTime"]
                wait_for(lambda: self.lease(group)["spec"]["renewTime"] > before, "a renewal after the signal")
                self.assertEqual(self.lease(group)["spec"]["holderIdentity"], "a")
            else:
                self.assertEqual(candidate.wait(PATIENCE), 0)
        server = self.spawn(LEASEHOLD, "dev", stdout=subprocess.PIPE, text=True, preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_IGN))
        url = server.stdout.readline().strip()
        server.send_signal(signal.SIGHUP)
        self.assertEqual(urllib.request.urlopen(url + "/readyz", timeout=PATIENCE).read(), b"ok")
        self.assertIsNone(server.poll())

    def test_status(self):
        result = self.leasehold("status", "g")
        self.assertEqual(result.returncode, 4, result.stderr)
        self.assertIn("lease/g", result.stderr)
        self.assertIn("`leasehold status -A` lists", result.stderr)
        _, events = self.candidate("g", "a")
        started = wait_for(lambda: self.saw(events, "started_leading"), "a to lead")
        result = self.leasehold("status", "g", "-o", "json")
        self.assertEqual(result.returncode, 0, result.stderr)
        row = json.loads(result.stdout)
        self.assertEqual((row["holder"], row["leader"], row["valid"], row["validity"]), ("a", "a", True, "by-record"))
        self.assertEqual((row["lock"], row["namespace"], row["name"], row["lease_duration_s"], row["transitions"]), ("lease", "default", "g", 600.0, 0))
        self.assertEqual(row["lock_uid"], started["lock_uid"])
        self.assertLess(row["last_renewal_age_s"], 600)
        self.assertEqual(self.leasehold("status", "g", "-o", "name").stdout, "a\n")
        self.assertIn("a", self.leasehold("status", "g", "-o", "wide").stdout)

    def test_status_observes_a_renewal(self):
        _, events = self.candidate("g", "a")
        wait_for(lambda: self.saw(events, "started_leading"), "a to lead")
        observed = self.leasehold("status", "g", "--observe", "-o", "json")
        self.assertEqual((observed.returncode, json.loads(observed.stdout)["validity"]), (0, "observed"))

    @pytest.mark.timed
    def test_wait_says_why_it_timed_out_and_doubts_an_old_record(self):
        old = {"holderIdentity": "x", "leaseDurationSeconds": 4, "renewTime": "2020-01-01T00:00:00.000000Z"}
        self.put_lease("g", old)
        waiting = self.spawn(LEASEHOLD, "wait", "g", "--for", "leader", stdout=subprocess.PIPE, text=True)
        wait_for(lambda: self.request("GET", "/leasehold/faults")["watches"], "it to have read the old record")

        # Each of these needs an answer of the server before it times out. They run side by side, so that they can have much time.
        self.fault(action="refuse", code=403, user_agent="tester")
        doubt = ["x is the holder, but has not renewed since"]
        cases = (("g --for leader", doubt), ("g --for holder=x", doubt), ("missing --for leader", ["there is no lock lease/missing", "nobody leads"]),
                 ("g --for none --user-agent tester", ["could not be read", "Role", "leases", "coordination.k8s.io"]))
        processes = [self.spawn(LEASEHOLD, "wait", *line.split(), "--timeout", "1500ms", stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
                     for line, _ in cases]
        for process, (line, says) in zip(processes, cases):
            stdout, stderr = process.communicate(timeout=PATIENCE)
            self.assertEqual((process.returncode, stdout), (1, ""), line)
            for part in says:
                self.assertIn(part, stderr, line)

        # The holder's clock may be wrong by years. It counts as the leader once `wait` has seen a renewal.
        self.assertIsNone(waiting.poll())
        lease = self.lease("g")
        lease["spec"]["renewTime"] = "2020-01-01T00:00:02.000000Z"
        self.request("PUT", "/apis/coordination.k8s.io/v1/namespaces/default/leases/g", lease)
        self.assertEqual((waiting.communicate(timeout=60)[0], waiting.returncode), ("x\n", 0))

    def test_a_holder_may_be_named_by_its_pod(self):
        self.environment["POD_NAME"] = "reports-0"
        self.spawn(LEASEHOLD, "candidate", "g", stdout=subprocess.DEVNULL)
        self.assertRegex(self.leasehold("wait", "g", "--for", "holder=reports-0").stdout, r"^reports-0_[0-9a-f]+\n$")
        self.assertEqual(self.leasehold("wait", "g", "--for", "holder=reports", "--timeout", "300ms").returncode, 1)
        self.assertEqual(self.leasehold("wait", "g", "--for", "holder=a\nb").returncode, 2)

    def test_who_has_just_begun_to_lead_is_a_leasehold_already(self):
        # Before its first renewal the record does not say the token of the term.
        self.candidate("g", "a", "--renew-interval", "3m")
        self.assertEqual(self.leasehold("wait", "g", "--for", "leader").returncode, 0)
        for words in (["g"], []):
            told = json.loads(self.leasehold("status", *words, "-o", "json").stdout)
            self.assertEqual((told["leasehold"], told["fencing_token"]), (True, None))

    @pytest.mark.timed
    def test_status_of_a_released_and_of_an_expired_lock(self):
        process, events = self.candidate("g", "a")
        wait_for(lambda: self.saw(events, "started_leading"), "a to lead")
        process.terminate()
        process.wait(20)
        self.assertEqual(self.leasehold("status", "g").returncode, 3)
        self.assertEqual(json.loads(self.leasehold("status", "g", "-o", "json").stdout)["lease_duration_s"], 1)
        self.put_lease("old", {"holderIdentity": "x", "leaseDurationSeconds": 2, "renewTime": "2020-01-01T00:00:00.000000Z"})
        for group, lease in (("g", "-"), ("old", "2s")):
            titles, cells = map(str.split, self.leasehold("status", group).stdout.splitlines())
            self.assertEqual(cells[titles.index("LEASE")], lease)
        result = self.leasehold("status", "old", "-o", "json")
        self.assertEqual((result.returncode, json.loads(result.stdout)["leader"]), (3, None))
        # Its stamp is old, but nobody has watched it for its lease yet.
        observed = self.leasehold("status", "old", "--observe", "-o", "json")
        self.assertEqual((observed.returncode, json.loads(observed.stdout)["validity"]), (3, "observed"))

    def test_status_lists_all_locks(self):
        self.put_lease("one", {"holderIdentity": "x"})
        self.put_lease("two", {})
        rows = [json.loads(line) for line in self.leasehold("status", "-o", "json").stdout.splitlines()]
        self.assertEqual(sorted(row["name"] for row in rows), ["one", "two"])
        self.assertEqual(self.leasehold("status", "-o", "name").stdout, "one\ntwo\n")
        documents = self.leasehold("status", "-o", "yaml").stdout.split("---\n")[1:]
        self.assertEqual([dict(line.split(": ", 1) for line in text.splitlines())["group"] for text in documents], ['"one"', '"two"'])
        result = self.leasehold("status", "-A")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("default", result.stdout)
        self.assertEqual(self.leasehold("status", "g", "-A").returncode, 2)

    def test_status_watches(self):
        self.candidate("g", "a")
        wait_for(lambda: self.leasehold("status", "g", "-o", "name").stdout == "a\n", "a to lead")
        watch = self.spawn(LEASEHOLD, "status", "-w", stdout=subprocess.PIPE, text=True)
        self.assertIn("a leads g", watch.stdout.readline())

    def test_watch_tells_the_present_and_reconnects(self):
        _, events = self.candidate("g", "a")
        wait_for(lambda: self.saw(events, "started_leading"), "a to lead")
        path = self.folder / "watch.events"
        watch = self.spawn(LEASEHOLD, "watch", "g", "h", "-o", "json", stdout=open(path, "w"))
        seen = lambda: json_lines(path)
        wait_for(lambda: self.saw(seen, "new_leader", group="g", holder="a"), "the present leader")
        self.fault(action="restart", ms=300)
        wait_for(self.is_up, "the server to be back")
        _, more = self.candidate("h", "c")
        wait_for(lambda: self.saw(seen, "new_leader", group="h", holder="c"), "the leader of h")
        watch.terminate()
        self.assertEqual(watch.wait(20), 0)

    def test_watch_without_a_group_finds_what_there_is_and_what_comes(self):
        self.put_lease("other", {"holderIdentity": "x"})
        for lock in ("lease", "configmap"):
            names = [f"{lock}-{i}" for i in range(3)]
            settings = ("--lock", lock, *RARE_RENEWALS)
            for name in names[:2]:
                self.candidate(name, name.upper(), *settings)
            path = self.folder / f"{lock}.found"
            listed = lambda: {json.loads(line)["group"] for line in self.leasehold("status", "--lock", lock, "-o", "json").stdout.splitlines()}
            wait_for(lambda: listed() >= set(names[:2]), "both locks")
            watch = self.spawn(LEASEHOLD, "watch", "--lock", lock, "-o", "json", stdout=open(path, "w"))
            for name in names:
                wait_for(lambda: self.saw(lambda: json_lines(path), "new_leader", group=name, holder=name.upper()), f"the leader of {name}")
                if name == names[1]:
                    self.candidate(names[2], names[2].upper(), *settings)
            watch.terminate()
            self.assertEqual(watch.wait(20), 0)

    def test_a_server_needs_no_kubeconfig(self):
        del self.environment["KUBECONFIG"]
        self.assertEqual(self.leasehold("status", "g").returncode, 1)
        self.candidate("g", "a", "--server", self.url)
        status = lambda: json.loads(self.leasehold("status", "g", "--server", self.url, "-o", "json").stdout or "{}").get("leader")
        wait_for(lambda: status() == "a", "a to lead")
        rows = self.leasehold("status", "--server", self.url, "-o", "name").stdout
        self.assertEqual(rows, "g\n")
        self.environment["LEASEHOLD_SERVER"] = self.url
        self.assertEqual(self.leasehold("status", "g").returncode, 0)

    def test_camels_names_say_where_the_server_is(self):
        del self.environment["KUBECONFIG"]
        config = self.folder / "camel.properties"
        config.write_text(f"masterUrl = {self.url}\noauthToken = SECRET\ntrustCerts = true\npodName = camel-0\n")
        path = self.folder / "camel.events"
        self.spawn(LEASEHOLD, "candidate", "g", "--config", config, "-o", "json", stdout=open(path, "w"))
        wait_for(lambda: self.saw(lambda: json_lines(path), "started_leading", identity="camel-0"), "camel-0 to lead")
        self.assertEqual(self.leasehold("status", "g", "--config", config, "-o", "name").stdout, "camel-0\n")

    def test_the_server_of_an_application_gets_no_login(self):
        self.kubeconfig.write_text(json.dumps({"current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
                                               "clusters": [{"name": "c", "cluster": {"server": f"{self.url}/cluster"}}],
                                               "users": [{"name": "u", "user": {"token": "SECRET"}}]}))
        config = self.folder / "application.properties"
        self.fault(action="delay", ms=1, token="SECRET")
        for key, is_sent in (("server", False), ("leasehold.server", True)):
            config.write_text(f"spring.application.name = shop\n{key} = {self.url}\n")
            for words in (("status", "g"), ("run", "g", "--", "true")):
                result = self.leasehold(*words[:2], "--config", config, *words[2:])
                self.assertEqual("write leasehold.server" in result.stderr, not is_sent, result.stderr)
            self.assertEqual(self.request("GET", "/leasehold/faults")["rules"][0]["hits"] > 0, is_sent)

    def test_secrets_stay_secret(self):
        for flags in (("--token", "SE\tCRET"), ("--server", "https://me:SECRET@127.0.0.1:1"), ("--server", self.url, "--username", "a:b", "--password", "SECRET"),
                      ("--server", self.url, "--token", "SECRET", "--username", "me"), ("--server", self.url, "--client-key-data", "SECRET")):
            result = self.leasehold("status", "g", *flags)
            self.assertNotEqual(result.returncode, 0, flags)
            self.assertEqual(len(result.stderr.splitlines()), 1, result.stderr)
            self.assertNotIn("CRET", result.stderr)
        self.assertIn("yes or no", self.leasehold("status", "g", "--insecure-skip-tls-verify=perhaps").stderr)
        self.assertNotEqual(self.leasehold("status", "g", "--server", self.url, "--insecure-skip-tls-verify").returncode, 2)

    def is_up(self):
        try:
            return self.lease("g")
        except OSError:
            return None

    def test_install_copies_the_program_whole_or_not_at_all(self):
        there = self.folder / "there"
        for _ in range(2):  # the second replaces the first
            self.assertEqual(self.leasehold("install", there).returncode, 0)
            said = subprocess.run([there, "version"], capture_output=True, text=True, timeout=60, env=self.environment)
            self.assertRegex(said.stdout, r"^leasehold ")
            there.write_text("#!/bin/sh\nexec false\n")
        for words, code, part in (([], 2, "one FILE"), ([there, there], 2, "one FILE"), ([self.folder], 2, "not a file"),
                                  ([self.folder / "none" / "there"], 1, "folder must exist"), (["/dev/null"], 2, "not a file")):
            result = self.leasehold("install", *words)
            self.assertEqual((result.returncode, len(result.stderr.splitlines())), (code, 1), words)
            self.assertIn(part, result.stderr)
        # No room for all of it: what was there stays, and nothing is left over.
        files = set(self.folder.iterdir())
        result = self.leasehold("install", there, preexec_fn=lambda: (signal.signal(signal.SIGXFSZ, signal.SIG_IGN), resource.setrlimit(resource.RLIMIT_FSIZE, (4096, 4096))))
        self.assertEqual((result.returncode, "File too large" in result.stderr), (1, True), result.stderr)
        self.assertEqual((there.read_text(), set(self.folder.iterdir())), ("#!/bin/sh\nexec false\n", files))

    def test_wait(self):
        self.assertEqual(self.leasehold("wait", "g", "--for", "none", "--timeout", "20s").returncode, 0)
        waiting = self.spawn(LEASEHOLD, "wait", "g", "--for", "holder=a", "--timeout", "50s", stdout=subprocess.PIPE, text=True)
        self.candidate("g", "a")
        self.assertEqual(waiting.wait(50), 0)
        self.assertEqual(waiting.stdout.read(), "a\n")
        self.assertEqual(self.leasehold("wait", "g", "--for", "leader").stdout, "a\n")

    def test_settings_come_from_flags_then_environment_then_file(self):
        self.use_default_times()
        config = self.folder / "settings"
        config.write_text("# a comment\nidentity = from-file\nlease-duration = 60s\nrenew-deadline = 30s\nstop-timeout = 500ms\nretry-period = 500ms\n")
        self.environment.update(LEASEHOLD_CONFIG=str(config), LEASEHOLD_PORT="tcp://10.0.0.1:80", LEASEHOLD_SERVICE_HOST="10.0.0.1")
        for name, flags, environment in (("from-file", [], {}), ("from-environment", [], {"LEASEHOLD_IDENTITY": "from-environment"}),
                                         ("from-flag", ["--identity", "from-flag"], {"LEASEHOLD_IDENTITY": "from-environment"})):
            self.environment.update(environment)
            path = self.folder / f"{name}.events"
            process = self.spawn(LEASEHOLD, "candidate", name, *flags, "-o", "json", stdout=open(path, "w"))
            event = wait_for(lambda: self.saw(lambda: json_lines(path), "started_leading"), f"{name} to lead")
            self.assertEqual(event["identity"], name)
            self.assertEqual(self.lease(name)["spec"]["leaseDurationSeconds"], 60)
            process.terminate()
            process.wait(20)

    def test_dev_runs_a_command(self):
        result = self.leasehold("dev", "--", "sh", "-c", 'test -f "$KUBECONFIG" && exit 7')
        self.assertEqual(result.returncode, 7, result.stderr)
        result = self.leasehold("dev", "--", LEASEHOLD, "status", "g")
        self.assertEqual(result.returncode, 4, result.stderr)

    def test_what_others_wrote_survives(self):
        self.put_lease("kept", {"holderIdentity": "", "leaseDurationSeconds": 1}, {"note": "mine"})
        process, events = self.candidate("kept", "a")
        wait_for(lambda: self.saw(events, "started_leading"), "a to lead")
        self.request("PATCH", "/apis/coordination.k8s.io/v1/namespaces/default/leases/kept",
                     {"metadata": {"labels": {"x": "y"}, "finalizers": ["example.com/f"]}}, "application/merge-patch+json")
        before = self.lease("kept")["spec"]["renewTime"]
        wait_for(lambda: self.lease("kept")["spec"]["renewTime"] != before, "a renewal after the label")
        self.assertEqual(self.saw(events, "stopped_leading"), None)
        process.terminate()
        process.wait(20)
        metadata = self.lease("kept")["metadata"]
        self.assertEqual((metadata["annotations"]["note"], metadata["labels"], metadata["finalizers"]), ("mine", {"x": "y"}, ["example.com/f"]))
        self.assertEqual(json.loads(metadata["annotations"]["leasehold.dev/term"])["released"], True)

    def test_a_full_disk_is_no_success(self):
        with open("/dev/full", "w") as full:
            for words in (["status", "-o", "json"], ["version"], ["help"]):
                self.put_lease(f"x{len(words)}", {}) if words[0] == "status" else None
                process = self.spawn(LEASEHOLD, *words, stdout=full, stderr=subprocess.PIPE, text=True)
                self.assertNotEqual(process.wait(20), 0, words)
                self.assertIn("cannot write", process.stderr.read())
