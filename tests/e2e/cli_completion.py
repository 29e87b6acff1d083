"""What is offered behind `leasehold`: each flag that --help has, and the groups there are; by bash, and by zsh and fish as far as they are
here. And the plugin's name."""
import json
import os
import pathlib
import pty
import re
import select
import shutil
import signal
import subprocess
import time

import pytest
from e2e.cli_world import LEASEHOLD, PATIENCE, World
from support.process import is_alive, wait_for, whole_lines

ASK = r"""
. "$1"; shift
COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1))
compopt() { :; }
_leasehold
printf '%s\n' "${COMPREPLY[@]}"
"""

PATIENCE_S = 20


# How each shell starts without the user's files, and loads the script. A function of the command's name prints the words that it gets.
SESSIONS = {
    "bash": (["--norc", "-i"], """PS1= PS2=; . SCRIPT; leasehold() { local IFS='|'; printf '<%s>\\n' "$*"; }"""),
    "zsh": (["-f", "-i"], """PS1= PS2=; autoload -U compinit; compinit -D; . SCRIPT; leasehold() { print -r -- "<${(j:|:)@}>" }"""),
    "fish": (["--no-config", "-i"], """function fish_prompt; end; source SCRIPT; function leasehold; printf '<%s>\\n' (string join -- '|' $argv); end"""),
}

# What is typed before TAB, and the context that it completes to.
SPECIAL_CONTEXTS = [
    ("Pr", "Prod (eu)"), ("Prod\\ \\(", "Prod (eu)"), ("'Prod (", "Prod (eu)"), ('"Prod (', "Prod (eu)"), ("'Prod '", "Prod (eu)"), ('Prod" ', "Prod (eu)"),
    *((quote + "al", "all $HOME `id` $(id) !! *?[a] {b,c} ~#&; \\ ' \" end") for quote in ("", "'", '"')),
    ("'si", "single'"), ('"do', 'double"'), ("arn:aws:m", "arn:aws:my cluster"), ("'arn:aws:m", "arn:aws:my cluster"), ("me@o", "me@our cluster"),
    ("two::c", "two::colons"), ("two", "two::colons"), (":f", ":first"), ("Z", "Zürich 1"),
]


class Terminal:
    """A shell at a terminal: words are typed, TAB is pressed, and what stands there then is read."""

    def __init__(self, shell, script, folder, environment):
        flags, setup = SESSIONS[shell]
        self.process, self.terminal = pty.fork()
        if self.process == 0:
            os.chdir(folder)
            os.execvpe(shell, [shell, *flags], {**environment, "HOME": str(folder), "TERM": "dumb", "LC_ALL": "C.UTF-8"})
        self.type(setup.replace("SCRIPT", str(script)) + "; echo re''ady\n")
        self.read("ready")

    def type(self, text):
        os.write(self.terminal, text.encode())

    def read(self, pattern):
        text, end = "", time.monotonic() + PATIENCE_S
        while not (found := re.search(pattern, text)):
            if not select.select([self.terminal], [], [], max(0, end - time.monotonic()))[0]:
                raise AssertionError(f"{pattern} did not come: {text}")
            text += os.read(self.terminal, 4096).decode(errors="replace")
        return found

    def words(self, line):
        """The words that the command is given when TAB was pressed behind the line."""
        self.type(f"{line}\t\n")
        return self.read(r"<(.*?)>")[1].split("|")

    def completed(self, line):
        return " ".join(self.words(line))

    def end(self):
        os.close(self.terminal)
        os.waitpid(self.process, 0)


class Completion(World):
    def setUp(self):
        super().setUp()
        self.environment["PATH"] = f"{pathlib.Path(LEASEHOLD).parent}:{os.environ['PATH']}"
        self.scripts = {}
        for shell in ("bash", "zsh", "fish"):
            self.scripts[shell] = self.folder / f"completion.{shell}"
            result = self.leasehold("completion", shell)
            self.assertEqual((result.returncode, result.stderr), (0, ""))
            self.scripts[shell].write_text(result.stdout)

    def offered(self, *words):
        result = subprocess.run(["bash", "-c", ASK, "bash", self.scripts["bash"], LEASEHOLD, *words], env=self.environment, capture_output=True, text=True, check=True)
        self.assertEqual(result.stderr, "")
        return set(result.stdout.split())

    def commands(self):
        listed = re.findall(r"^  ([\w-]+) ", self.leasehold("help").stdout, re.M)
        self.assertGreater(len(listed), 8)
        return listed

    def test_commands(self):
        self.assertEqual(self.offered(""), set(self.commands()))
        self.assertEqual(self.offered("sta"), {"status"})
        self.assertEqual(self.offered("help", "sta"), {"status"})
        self.assertEqual(self.offered("completion", ""), {"bash", "zsh", "fish"})

    def test_every_flag_of_every_command(self):
        for command in set(self.commands()) - {"help", "version", "completion", "wait-turn"}:
            with self.subTest(command):
                helped = set(re.findall(r"^ {2,6}(?:-\w, )?(--[a-z-]+)", self.leasehold(command, "--help").stdout, re.M))
                self.assertGreater(len(helped), 3)
                self.assertEqual(self.offered(command, "--"), helped)

    @pytest.mark.timed
    def test_groups(self):
        self.start_dev()
        for group in ("reports", "results"):
            self.assertEqual(self.leasehold("run", group, "--", "true").returncode, 0)
        for words in (("status", ""), ("status", "re"), ("run", ""), ("watch", "reports", "re"), ("status", "-n", "default", "-v", "r")):
            self.assertEqual(self.offered(*words), {"reports", "results"}, words)
        self.assertEqual(self.offered("status", "rep"), {"reports"})
        self.assertEqual(self.offered("status", "-n", "kube-system", ""), set())
        self.assertEqual(self.offered("status", "--server", "http://127.0.0.1:1", ""), set())
        del self.environment["KUBECONFIG"]
        address, port = self.url.rsplit(":", 1)
        self.assertEqual(self.offered("status", "--server", "http", ":", address[5:], ":", port, ""), {"reports", "results"})  # bash splits there
        self.assertEqual(self.offered("status", "--kubeconfig", "~/kubeconfig", ""), {"reports", "results"})
        self.assertEqual(self.offered("status", "--lock", "configmap", ""), set())

    def test_a_credential_plugin_that_hangs(self):
        config, pid_file = self.folder / "exec", self.folder / "plugin.pid"
        config.write_text("""clusters: [{name: c, cluster: {server: "https://127.0.0.1:1"}}]
contexts: [{name: x, context: {cluster: c, user: u}}]
users: [{name: u, user: {exec: {apiVersion: client.authentication.k8s.io/v1, command: sh, args: [-c, "echo $$ >~/plugin.pid; exec sleep 600.25"],
                                interactiveMode: Never}}}]
current-context: x
""")
        self.assertEqual(self.offered("status", "--kubeconfig", str(config), ""), set())

        # The script of the shell hides the status, so these cases call the program. Its time limit is a TERM.
        for words, is_interrupted in (((), False), (("-n",), False), ((), True)):
            pid_file.unlink(missing_ok=True)
            process = self.spawn(LEASEHOLD, "__complete", "status", "--kubeconfig", config, *words, "",
                                 preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))  # our caller may ignore it
            statuses = {-signal.SIGTERM}  # on a slow machine, the time limit can come before the plugin has begun, and before Ctrl-C
            if is_interrupted:
                wait_for(lambda: whole_lines(pid_file) or process.poll() is not None, "the plugin")
                process.send_signal(signal.SIGINT)
                statuses.add(-signal.SIGINT)
            self.assertIn(process.wait(PATIENCE), statuses, words)
            wait_for(lambda: not any(is_alive(int(pid)) for pid in whole_lines(pid_file)), "the end of the plugin")

    def test_the_description_of_output_names_its_formats(self):
        self.assertIn("yaml", self.leasehold("__complete", "status", "--outp").stdout)
        self.assertNotIn("yaml", self.leasehold("__complete", "run", "--outp").stdout)
        self.assertIn("log in the Pods", self.leasehold("__complete", "inject", "--outp").stdout)

    def test_values(self):
        self.assertEqual(self.offered("run", "g", "--lock", "c"), {"configmap"})
        self.assertEqual(self.offered("run", "g", "--lock", "=", "l"), {"lease"})
        self.assertNotIn("pod", self.offered("members", "-o", ""))
        self.assertEqual(self.offered("status", "-o", ""), {"text", "wide", "json", "name", "yaml", "pod"})
        self.assertEqual(self.offered("run", "g", "--identity", ""), set())
        self.assertEqual(self.offered("wait", "g", "--for", ""), {"leader", "holder=", "none"})
        self.assertIn("bash", self.offered("run", "g", "--", "bas"))

    def test_names_in_the_kubeconfig(self):
        config = self.folder / "contexts"
        config.write_text("""current-context: dev
clusters: [{name: c, cluster: {server: "http://127.0.0.1:1"}}]
contexts: [{name: dev, context: {cluster: c}}, {name: "arn:aws:eks:one", context: {cluster: c}}, {name: admin@two, context: {cluster: c}}]
users: [{name: me}]
""")
        self.environment["KUBECONFIG"] = str(config)
        self.assertEqual(self.offered("status", "--context", ""), {"dev", "arn:aws:eks:one", "admin@two"})
        self.assertEqual(self.offered("status", "--context", "=", "d"), {"dev"})
        self.assertEqual(self.offered("run", "g", "--user", ""), {"me"})
        self.assertEqual(self.offered("run", "g", "--cluster", ""), {"c"})
        # bash splits there, and replaces only the last part.
        self.assertEqual(self.offered("status", "--context", "arn", ":", "aws", ":", "e"), {"eks:one"})
        self.assertEqual(self.offered("status", "--context", "arn", ":"), {"aws:eks:one"})
        self.assertEqual(self.offered("status", "--context", "admin", "@", "t"), {"@two"})
        self.assertEqual(self.offered("status", "-n", ""), set(), "the server does not answer")
        self.environment["KUBECONFIG"] = "/none"
        self.assertEqual(self.offered("status", "--context", ""), set())

    @pytest.mark.timed
    def test_namespaces(self):
        self.start_dev()
        self.assertEqual(self.offered("status", "-n", ""), {"default", "kube-system"})
        self.assertEqual(self.offered("run", "g", "--namespace", "=", "k"), {"kube-system"})
        self.assertEqual(self.offered_to_kubectl("run", "g", "--namespace=k"), ({"kube-system"}, False))
        self.fault(action="refuse", code=403, resource="namespaces")
        self.assertEqual(self.offered("status", "-n", ""), set())

    def test_other_shells_can_read_theirs(self):
        for shell in ("zsh", "fish"):
            if not shutil.which(shell):
                self.skipTest(f"{shell} is not here")
            result = subprocess.run([shell, "-n", self.scripts[shell]], capture_output=True, text=True)
            self.assertEqual((result.returncode, result.stderr), (0, ""))

    @pytest.mark.timed
    def test_what_zsh_completes(self):
        if not shutil.which("zsh"):
            self.skipTest("zsh is not here")
        self.start_dev()
        self.assertEqual(self.leasehold("run", "reports", "--", "true").returncode, 0)
        zsh = Terminal("zsh", self.scripts["zsh"], self.folder, self.environment)
        self.addCleanup(zsh.end)
        self.assertEqual(zsh.completed("leasehold stat"), "status")
        self.assertEqual(zsh.completed("leasehold status rep"), "status reports")
        self.assertEqual(zsh.completed("leasehold status --context leaseh"), "status --context leasehold-dev")
        self.assertEqual(zsh.completed("leasehold status -n kube-"), "status -n kube-system")
        self.assertEqual(zsh.completed("leasehold run g --lock=conf"), "run g --lock=configmap")
        self.assertEqual(zsh.completed("leasehold run g --lease-d"), "run g --lease-duration")
        self.assertEqual(zsh.completed("leasehold run g --lock conf"), "run g --lock configmap")
        self.assertEqual(zsh.completed("leasehold run g --once -- mkfif"), "run g --once -- mkfifo")
        self.assertEqual(zsh.completed("leasehold run g -- leasehold stat"), "run g -- leasehold status")

    @pytest.mark.timed
    def test_what_fish_completes(self):
        if not shutil.which("fish"):
            self.skipTest("fish is not here")
        self.start_dev()
        self.assertEqual(self.leasehold("run", "reports", "--", "true").returncode, 0)
        for line, word in (("stat", "status"), ("status rep", "reports"), ("status --context leaseh", "leasehold-dev"), ("status -n kube-", "kube-system"), ("run g --lock=conf", "--lock=configmap"), ("run g --lease-d", "--lease-duration"), ("run g --lock conf", "configmap"), ("run g --once -- mkfif", "mkfifo"),
                           ("run g -- leasehold stat", "status"), ("install completion.fi", "completion.fish")):
            result = subprocess.run(["fish", "--no-config", "-c", "source $argv[1]; complete -C $argv[2]", self.scripts["fish"], "leasehold " + line], cwd=self.folder,
                                    env={**self.environment, "HOME": str(self.folder)}, capture_output=True, text=True)
            self.assertEqual((result.returncode, result.stderr), (0, ""))
            self.assertEqual([choice.partition("\t")[0] for choice in result.stdout.splitlines()], [word], line)

    def completes_special_characters(self, shell):
        if not shutil.which(shell):
            self.skipTest(f"{shell} is not here")
        for file, names in ("contexts", {name for _, name in SPECIAL_CONTEXTS}), ("my config", {"other"}):
            (self.folder / file).write_text(json.dumps({"contexts": [{"name": name, "context": {"cluster": "c"}} for name in names]}))
        self.environment["KUBECONFIG"] = str(self.folder / "contexts")
        (self.folder / "my worker").touch(0o755)
        terminal = Terminal(shell, self.scripts[shell], self.folder, self.environment)
        self.addCleanup(terminal.end)

        for typed, name in SPECIAL_CONTEXTS:
            self.assertEqual(terminal.words(f"leasehold status --context {typed}"), ["status", "--context", name], typed)
            self.assertEqual(terminal.words(f"leasehold status --context={typed}"), ["status", f"--context={name}"], typed)
        for file in "my\\ config", "'my config'", '"my config"':
            self.assertEqual(terminal.words(f"leasehold status --kubeconfig {file} --context o")[-1], "other", file)
        self.assertEqual(terminal.words("leasehold status --kubeconfig my\\ c"), ["status", "--kubeconfig", "my config"])
        self.assertEqual(terminal.words("leasehold run g -- ./my"), ["run", "g", "--", "./my worker"])

    def test_special_characters_in_bash(self):
        self.completes_special_characters("bash")

    def test_special_characters_in_zsh(self):
        self.completes_special_characters("zsh")

    def test_special_characters_in_fish(self):
        self.completes_special_characters("fish")

    def test_names_with_control_characters_are_not_offered(self):
        config = self.folder / "contexts"
        config.write_text(json.dumps({"contexts": [{"name": name, "context": {"cluster": "c"}} for name in ("a\nb", "c\td", "e\x1b[2J", "plain")]}))
        self.assertEqual(self.offered_to_kubectl("status", "--kubeconfig", str(config), "--context", ""), ({"plain"}, False))

    def test_no_such_shell(self):
        for words in ((), ("csh",), ("bash", "zsh")):
            result = self.leasehold("completion", *words)
            self.assertEqual((result.returncode, result.stdout), (2, ""))
            self.assertIn("bash|zsh|fish", result.stderr)

    def offered_to_kubectl(self, *words):
        """The choices, and whether files are offered too."""
        program = self.folder / "kubectl_complete-leasehold"
        if not program.is_symlink():
            program.symlink_to(LEASEHOLD)
        result = subprocess.run([program, *words], env=self.environment, capture_output=True, text=True)
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        *choices, directive = result.stdout.splitlines()
        self.assertIn(directive, (":0", ":4"))
        return {choice.partition("\t")[0] for choice in choices}, directive == ":0"

    def test_what_kubectl_completes(self):
        self.assertEqual(self.offered_to_kubectl(""), (set(self.commands()), False))
        self.assertEqual(self.offered_to_kubectl("sta"), ({"status"}, False))
        self.assertEqual(self.offered_to_kubectl("help", "sta"), ({"status"}, False))
        self.assertEqual(self.offered_to_kubectl("completion", ""), ({"bash", "zsh", "fish"}, False))
        self.assertEqual(self.offered_to_kubectl("run", "g", "--lock", "c"), ({"configmap"}, False))
        self.assertEqual(self.offered_to_kubectl("run", "g", "--lock=l"), ({"lease"}, False))
        self.assertEqual(self.offered_to_kubectl("status", "-o", ""), ({"text", "wide", "json", "name", "yaml", "pod"}, False))
        self.assertEqual(self.offered_to_kubectl("status", "--kubeconfig", ""), (set(), True))
        self.assertEqual(self.offered_to_kubectl("release", "g", "--cgroup", ""), (set(), True))
        self.assertEqual(self.offered_to_kubectl("install", ""), (set(), True))
        self.assertEqual(self.offered_to_kubectl("nonsense", ""), (set(), False))
        self.assertEqual(self.offered_to_kubectl("run", "g", "--", "-"), (set(), True))
        self.assertEqual(self.offered_to_kubectl("run", "g", "--insecure-skip-tls-verify", "--lock-"), ({"--lock-name"}, False))

    def test_as_a_plugin_of_kubectl(self):
        plugin = self.folder / "kubectl-leasehold"
        plugin.symlink_to(LEASEHOLD)
        for words in (["--help"], ["status", "--help"]):
            result = subprocess.run([plugin, *words], capture_output=True, text=True)
            self.assertEqual(result.returncode, 0)
            self.assertIn("Usage: kubectl leasehold ", result.stdout)
        self.assertIn("Usage: leasehold ", self.leasehold("--help").stdout)
