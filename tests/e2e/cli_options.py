"""Options that need or exclude each other, or have no effect, and the warnings that a user sees without -v."""
import json
import pathlib
import re
import subprocess

from e2e.cli_promises import ask
from e2e.cli_world import LEASEHOLD, PATIENCE, Workers
from support.process import wait_for
from support.server import free_port

RULES = pathlib.Path(__file__).resolve().parents[2] / "src/cli/options/flags_rules.c"
VERBS = {"NEEDS": "needs", "EXCLUDES": "cannot be used with", "IDLE_WITHOUT": "has no effect without", "IDLE_WITH": "has no effect with",
         "IDLE": "has no effect on this command"}
# Words for the items of the table. Any other option takes a duration or a free text, or no value.
WORDS = {"a GROUP": "g", "a Lease as lock": "--lock=lease", "several groups": "--one-of=a,b", "several Leases": "--slots=2 g",
         "places in --priority": "--priority=a=1", "--selector": "--selector=a=b", "--member-pods": "--member-pods=ready", "--jitter": "--jitter=2",
         "--lock": "--lock=lease", "--slots": "--slots=1", "a job without --rerun": "--once-every=1h"}


def rules() -> list[tuple[str, str, str, str]]:
    """The commands, the options, the verb and the other options of each row of the table."""
    source = RULES.read_text()
    for name, value in re.findall(r'(?m)^#define (\w+) (".*")$', source):
        source = source.replace(name, value)
    rows = re.findall(r'\{\s+"([^"]*)",\s+"([^"]*)",\s+RULE_(\w+),\s+"([^"]*)"', source.replace('" "', ""))
    assert len(rows) == len(re.findall(r'",\s+RULE_', source)), "a row of the table was not understood"
    return [(commands, options, VERBS[kind], others) for commands, options, kind, others in rows]


class Options(Workers):
    def setUp(self) -> None:
        super().setUp()
        self.helps: dict[str, str] = {}

    def complaints(self, command: str, *items: str) -> str:
        """What the command says about these items. Nothing runs, since `run` has no CMD, and the others take none."""
        if command not in self.helps:
            self.helps[command] = self.leasehold(command, "--help").stdout
        with_value = re.findall(r"^ {2,6}(?:-\w, )?(--[a-z-]+) \S", self.helps[command], re.MULTILINE)
        words = [word for item in items for word in WORDS.get(item, item + "=5s" if item in with_value else item).split()]
        result = self.leasehold(command, *words, "--")
        self.assertEqual((result.returncode, result.stdout), (2, ""), words)
        return str(result.stderr)

    def test_each_rule(self) -> None:
        rows = rules()
        self.assertGreater(len(rows), 30)
        for commands, options, verb, others in rows:
            command = "status" if commands == "all" else commands.split(", ")[0]
            base = ["--lock=configmap"] if others == "a Lease as lock" else []
            is_conflict = verb.endswith(" with")
            for option in options.split(", "):
                said = self.complaints(command, *base, option)
                if not is_conflict:
                    self.assertIn(f"{option} {verb} {others.replace(', ', ' or ')}".strip(), said)
                for other in others.split(", ") if others else ():
                    sentence = f"{option} {verb} {other if is_conflict else others.replace(', ', ' or ')}"
                    self.assertEqual(sentence in said, not is_conflict, sentence)
                    self.assertEqual(sentence in self.complaints(command, option, other, *(["g"] if other == "--slots" else [])), is_conflict, sentence)

    def test_a_place_has_an_effect_on_the_choice_of_heirs(self) -> None:
        for command in ("run", "candidate", "sidecar"):
            self.assertNotIn("--place has no effect", self.complaints(command, "--place", "--outlive=1h"))
            self.assertIn("--place has no effect", self.complaints(command, "--place", "--outlive=0s"))

    def test_a_warning_changes_neither_output_nor_status(self) -> None:
        result = self.leasehold("run", "g", "--cleanup", "touch first", "--cleanup", "touch second", "-o", "json", "--", "sh", "-c", "echo works; exit 7",
                                cwd=self.folder, env={**self.environment, "LEASEHOLD_CHECK_INTERVAL": "1s"})
        self.assertEqual((result.returncode, result.stdout), (7, "works\n"))
        self.assertEqual([(self.folder / name).exists() for name in ("first", "second")], [False, True])
        lines = [str(json.loads(line)) for line in result.stderr.splitlines()]
        self.assertIn("--check-interval has no effect without --check", lines[0])
        self.assertIn("--cleanup is given more than once", lines[1])

    def test_repeated_options(self) -> None:
        for line, name in (("status -n a --namespace b -n c", "namespace"), ("status -A --all-namespaces=no", "all-namespaces"),
                           ("status -o json -o name", "output"), ("status --token secret1 --token secret2", "token"),
                           ("dev --max-objects 50 --max-objects 60 -- true", "max-objects")):
            result = self.leasehold(*line.split())
            self.assertEqual((result.returncode, result.stderr.count(f"--{name} is given more than once")), (0, 1), result)
            self.assertNotIn("secret", result.stderr)
        for line in ("status -n a --namespace a -v -v", "status --as a --as-group b --as-group c", "dev --allow-host a --allow-host b -- true"):
            self.assertNotIn("more than once", self.leasehold(*line.split()).stderr)

    def test_doctor_shows_origins(self) -> None:
        self.use_default_times()
        file = self.folder / "application.yaml"
        file.write_text("camel.cluster.kubernetes:\n  config-map-name: x\n  oauth-token: hidden\n  colour: red\nleasehold.once: yes\n")
        said = self.leasehold("doctor", "g", "--config", file, "--jitter=2", env={**self.environment, "LEASEHOLD_IDENTITY": "a"}).stdout
        for part in (f"lock-name is x ({file}:2)", f"token is set ({file}:3)", f"once is set ({file}:5)", "identity is a (variable LEASEHOLD_IDENTITY)",
                     "jitter is 2 (option)", "lock is configmap (default for Camel's keys", "have their default",
                     f"warn  settings: {file}:4: camel.cluster.kubernetes.colour is not used", "no Apache Camel has used Lease default/x-g"):
            self.assertIn(part, said)
        self.assertNotIn("hidden", said)

    def test_the_token_of_an_application_does_not_reach_the_server(self) -> None:
        file, url = self.folder / "application.properties", self.dev_server.url
        self.fault(action="refuse", code=403, token="secret")
        for lines, options, is_sent in (("token=secret", (), False), ("server=http://127.0.0.1:1\ntoken=secret", ("--server", url), False),
                                        ("leasehold.token=secret", (), True), (f"server={url}\ntoken=secret", (), True)):
            file.write_text(f"spring.application.name=shop\n{lines}\n")
            result = self.leasehold("status", "--config", file, *options)
            self.assertEqual((result.returncode != 0, "write leasehold.token" in result.stderr), (is_sent, not is_sent), result)
            self.assertNotIn("secret", result.stderr)

    def test_commands_with_camels_file(self) -> None:
        file = self.folder / "application.properties"
        file.write_text("force=true\n" + "".join(f"camel.cluster.kubernetes.{line}\n" for line in ("resource-type=Lease", "colour=red", "pod-name=${NONE}")))
        result = self.leasehold("run", "--one-of=a,b", "--identity=a", "--config", file, "--", "true")
        self.assertEqual((result.returncode, result.stderr.count("colour is not used")), (0, 1), result)
        self.assertIn("leaders-", self.leasehold("status", "--config", file).stdout)

        file.write_text("camel.cluster.kubernetes.resource-type=Lease\n")
        log = self.folder / "unreachable"
        with log.open("w") as stderr:
            self.spawn(LEASEHOLD, "run", "g", "--config", file, "--server", "http://127.0.0.1:1", "--", "true", stderr=stderr)
        wait_for(lambda: "the API server is unreachable" in log.read_text(), "the outage in the log")

    def test_one_file_serves_all_commands(self) -> None:
        settings = self.folder / "settings"
        settings.write_text("namespace = default\nselector = a=b\nlock-name = x\nretry-period = 1s\n")
        for command, *words in (("status", "-A"), ("members",), ("run", "g", "--", "true")):
            result = self.leasehold(command, "--config", settings, *words)
            self.assertEqual(result.returncode, 0, result)
            self.assertNotIn("no effect", result.stderr)

    def test_a_single_group_in_the_form_of_several(self) -> None:
        for words in ("--one-of a --once-every 1h --lock-name x", "b --slots 1 --lock-name y"):
            self.assertEqual(self.leasehold("run", *words.split(), "--", "echo", "works").stdout, "works\n")

    def doctor_beside(self, *words: str) -> str:
        mark = self.folder / "works"
        run = self.spawn(LEASEHOLD, "run", *words, "--", "sh", "-c", f"touch {mark}; exec sleep 1000", stderr=subprocess.DEVNULL)
        wait_for(mark.exists, "the worker")
        self.assertIn("\0".join(words), pathlib.Path(f"/proc/{run.pid}/cmdline").read_text())
        return str(self.leasehold("doctor", "--pid", run.pid, timeout=30 * PATIENCE).stdout)  # six requests for each lock, one after the other

    def test_doctor_applies_the_rules(self) -> None:
        report = self.doctor_beside("g", "--check-interval=1s", "--cleanup=true", "--cleanup=:")
        self.assertIn("warn  settings: --check-interval has no effect without --check", report)
        self.assertIn("warn  settings: --cleanup is given more than once", report)
        result = self.leasehold("doctor", "h", "--place", "a")
        self.assertIn("warn  settings: --place has no effect", result.stdout)
        self.assertEqual(result.stderr, "")

    def test_doctor_examines_all_groups(self) -> None:
        groups = [f"g{number}x" for number in range(64)]
        report = self.doctor_beside("--one-of", ",".join(groups))
        for group in groups:
            self.assertRegex(report, f"lock: .*{group}")
        self.assertIn("timer: ", report, "the end of the report")
        self.assertNotIn("only the first", report)

    def test_doctor_says_that_it_leaves_out_slots(self) -> None:
        self.assertIn("only the first 64 of 65 slots", self.doctor_beside("g", "--slots", "65"))

    def test_the_check_gets_the_slot(self) -> None:
        seen = self.folder / "seen"
        seen.touch()
        for name in "ab":
            self.run_worker(name, flags=("--slots=2", "--check-interval=500ms", "--check-failures=1000", "--check",
                                         f"echo $LEASEHOLD_GROUP=$LEASEHOLD_SLOT >>{seen}"))
        wait_for(lambda: len(set(seen.read_text().split())) >= 2, "the checks of both slots")
        self.assertEqual(set(seen.read_text().split()), {"g-0=0", "g-1=1"})

    def test_a_request_for_too_much_time(self) -> None:
        self.use_default_times()
        for command, rest, advice in (("sidecar", (), "request less than 10.8s"), ("run", ("--", "sleep", "1000"), "promises no time")):
            self.request_too_much(command, rest, advice)

    def request_too_much(self, command: str, rest: tuple[str, ...], advice: str) -> None:
        port, log = free_port(), self.folder / command
        with log.open("w") as stderr:
            process = self.spawn(LEASEHOLD, command, command, "--http", f"127.0.0.1:{port}", *rest, stdout=subprocess.DEVNULL, stderr=stderr)
        wait_for(lambda: ask(port, "/leader?for=0")[0] == 200, "the leader")
        self.assertNotIn("error", ask(port, "/leader?for=0")[1])
        for seconds in (20, 21):
            status, answer = ask(port, f"/leader?for={seconds}s")
            self.assertEqual((status, answer["leading"]), (503, False))
            self.assertIn(advice, answer["error"])
            wait_for(lambda: "for=20s is too long" in log.read_text(), "the log")
        self.end(process)
        self.assertEqual(log.read_text().count("too long"), 1)

    def test_every_command_shows_warnings(self) -> None:
        config = {"current-context": "x", "clusters": [{"name": "c", "cluster": {"server": self.url}}],
                  "contexts": [{"name": "x", "context": {"cluster": "c", "user": "missing"}}]}
        self.kubeconfig.write_text(json.dumps(config))
        log = self.folder / "log"
        # doctor would take the kubeconfig of a candidate for its group whose parent is init. Other tests have such orphans for g.
        for line in ("status g", "status", "members", "wait g --for none", "resign g", "release g --holder-is-dead a", "doctor no-orphans", "watch",
                     "candidate g", "sidecar h --http 127.0.0.1:0"):
            with log.open("w") as stderr:
                process = self.spawn(LEASEHOLD, *line.split(), stdout=subprocess.DEVNULL, stderr=stderr)
            wait_for(lambda: "requests go without credentials" in log.read_text(), f"the warning of {line}")
            self.end(process)

    def test_a_warning_event_is_logged_if_events_are_discarded(self) -> None:
        self.fault(action="refuse", code=403, resource="leases")
        log = self.folder / "log"
        with log.open("w") as stderr:
            self.spawn(LEASEHOLD, "candidate", "g", stdout=subprocess.DEVNULL, stderr=stderr)
        wait_for(lambda: "leases" in log.read_text(), "the warning")
