"""What people type without reading: each slip either works or is explained."""
import resource
import subprocess

import pytest
from e2e.cli_world import LEASEHOLD, SANITIZED, World, clean_environment
from support.manual import ROOT

APP = ROOT / "deploy/app.yaml"
BOM = "\ufeff"
MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: other}\n"
STOP = "stop all of them first"


class WithServer(World):
    def setUp(self):
        super().setUp()
        self.start_dev()

    def said(self, line):
        result = self.leasehold(*line.split())
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stderr

    def test_one_dash_is_refused(self):
        for word, option in (("-lock-name=other", "lock-name"), ("-lockname=other", "lock-name"), ("-lock_name=other", "lock-name"),
                             ("-lockName=other", "lock-name"), ("-lock=configmap", "lock"), ("-namespace", "namespace"),
                             ("-lease-duration=30s", "lease-duration"), ("-http=:80", "http"), ("-verbose", "verbose"), ("-token=secret", "token")):
            refused = self.leasehold("run", "g", word, "--", "true")
            self.assertEqual((refused.returncode, refused.stderr.count(f"write --{option}, with two dashes")), (2, 1), refused)
            self.assertEqual(STOP in refused.stderr, option in ("lock", "lock-name", "namespace"), refused)
            self.assertNotIn("secret", refused.stderr)
        self.assertEqual(self.leasehold("status", "-o", "name").stdout, "", "no lock was taken")

    def test_the_option_group_is_refused_with_both_meanings(self):
        for words in ("--group reports", "--group=reports", "reports --group"):
            refused = self.leasehold("run", *words.split(), "--", "true")
            self.assertEqual(refused.returncode, 2)
            self.assertRegex(refused.stderr, "write the name alone.*write --signal-group")

    def test_a_file_of_settings_can_have_the_key_group(self):
        file = self.folder / "settings"
        file.write_text("group = yes\n")
        self.said(f"run reports --config {file} -- true")
        file.write_text("group = reports\n")
        refused = self.leasehold("run", "reports", "--config", file, "--", "true")
        self.assertEqual((refused.returncode, refused.stderr), (2, "leasehold run: group is 'reports', but must be yes or no\n"))

    def test_short_options_and_values_stay_silent(self):
        for line in ("members -lapp=web", "members -llocked=yes", "run -help", "run g --identity -lock -- true", "run g -- true -lock-name=x"):
            self.assertNotIn("two dashes", self.said(line))

    def test_dev_null_is_an_empty_kubeconfig(self):
        for files, words in (("/dev/null", ["--server", self.url]), (f"/dev/null:{self.kubeconfig}", []),
                             ("", ["--kubeconfig=/dev/null", "--server", self.url])):
            result = self.leasehold("status", *words, env={**self.environment, "KUBECONFIG": files})
            self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("not a regular file", self.leasehold("status", "--kubeconfig=/dev/zero", "--server", self.url).stderr)


def call(*words, text="", **options):
    environment = clean_environment(KUBECONFIG="/missing")
    return subprocess.run([LEASEHOLD, *words], input=text, capture_output=True, encoding="utf-8", env=environment, check=False, **options)


@pytest.mark.parametrize(("line", "message"), [
    ("run -- cmd", "needs one GROUP, a name of your choice, or --one-of;"),
    ("run g", "needs -- and then CMD;"),
    ("run g --", "needs CMD after --;"),
    ("run g cmd", "takes one GROUP, but also got 'cmd': CMD goes after --;"),
    ("run g h -- cmd", "takes one GROUP, but also got 'h';"),
    ("run g --one-of=a,b -- cmd", "takes one GROUP or --one-of, but got both 'g' and --one-of;"),
    *((name, "needs one GROUP;") for name in ("candidate", "sidecar", "wait", "resign", "transfer --to=a", "release --holder-is-dead=a")),
    *((f"{name} g h", "takes one GROUP, but also got 'h';") for name in ("candidate", "sidecar", "members", "wait", "resign", "transfer", "doctor")),
    *((f"{name} a b", "takes one FILE, but also got 'b';") for name in ("inject", "preflight", "install")),
    *((f"{name} g -- cmd", "does not run a command: remove --") for name in ("status", "members", "wait", "resign", "transfer", "release", "install")),
    ("status g h", "takes one GROUP, but got several"),
    ("install", "needs one FILE;"),
    ("transfer g", "needs --to with"),
    ("transfer g --to=" + "x" * 300, "--to is too long"),
    ("release g", "needs the --local-lock"),
    ("completion", "needs the name of one shell;"),
    ("completion bash zsh", "takes the name of one shell, but got several"),
    *((f"{name} -o yaml", "omit -o yaml: the output is YAML already, and -o text|json sets the format of the Pods' log") for name in ("inject", "preflight")),
])
def test_an_error_names_what_is_missing_or_too_much(line, message):
    result = call(*line.split())
    assert (result.returncode, result.stdout) == (2, "")
    assert result.stderr.startswith(f"leasehold {line.split()[0]}: {message}")


def test_help_names_the_word_that_it_ignores():
    result = call("help", "run", "status")
    assert result.returncode == 0 and "ignores 'status'" in result.stderr


@pytest.mark.parametrize("command", ["inject", "preflight"])
class TestManifests:
    def test_one_dash_is_refused(self, command):
        result = call(command, APP, "--image=i", "-lock-name=other")
        assert result.returncode == 2 and STOP in result.stderr

    @pytest.mark.parametrize("newline", ["\n", "\r\n"])
    @pytest.mark.parametrize("joint", ["---\n" + BOM, BOM + "---\n"])
    def test_each_file_may_have_a_byte_order_mark(self, command, newline, joint):
        text = (BOM + MAP + joint + APP.read_text() + joint + MAP).replace("\n", newline)
        result = call(command, "--image=i", text=text)
        assert (result.returncode, result.stdout) == (0, call(command, "--image=i", text=text.replace(BOM, "")).stdout)

    def test_only_a_converted_workload_needs_no_image(self, command):
        assert "image: older" in call(command, text=call("inject", APP, "--image=older").stdout).stdout
        result = call(command, APP)
        assert (result.returncode, result.stdout) == (2, "") and "needs --image" in result.stderr


if not SANITIZED:  # a sanitizer cannot start with so little address space
    def test_inject_says_when_memory_runs_out():
        text = APP.read_text() + f"---\n{MAP}data: {{a: b, c: d, e: f}}\n" * 4000
        failures = []
        for mib in range(36, 200, 2):
            result = call("inject", "--image=i", text=text, preexec_fn=lambda size=mib << 20: resource.setrlimit(resource.RLIMIT_AS, (size, size)))
            if result.returncode == 0:
                break
            if result.returncode == 1:
                failures.append(result.stderr)
        assert failures and all("memory" in message for message in failures), failures
