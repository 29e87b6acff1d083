"""Pastes blocks of the manual into bash and zsh, with stand-ins for the programs. It also shows that each rule of pasted.py finds its fault."""
import pathlib
import shutil
import subprocess

import pytest
from pasted import RULES, command_blocks, faults_of
from support import BUILD
from support.manual import ROOT
from support.paste import SHELLS, paste

BLOCKS = list(command_blocks(ROOT))
PAGES = "README.md", "docs/install.md", "docs/inject.md", "docs/operating.md", "docs/helm.md", "docs/troubleshooting.md"
STAND_INS = "awk", "curl", "docker", "git", "grep", "helm", "kubectl", "kustomize", "leasehold", "make"
each_shell = pytest.mark.parametrize("shell", SHELLS)


def marked(page: str, mark: str) -> list[str]:
    return [block.text for name, block in BLOCKS if name == page and block.mark == mark]


class Terminal:
    """PATH has only the stand-ins, `cat` and `mv`. Each stand-in notes its arguments."""

    def __init__(self, shell: str, folder: pathlib.Path) -> None:
        self.shell, self.folder, self.programs = shell, folder, folder / "bin"
        self.programs.mkdir(parents=True)
        for name in "cat", "mv":
            (self.programs / name).symlink_to(str(shutil.which(name)))
        for name in STAND_INS:
            self.define(name, "echo answer")

    def define(self, name: str, script: str) -> None:
        (self.programs / name).write_text(f'#!/bin/sh\necho "{name} $(printf "<%s>" "$@")" >>"$HOME/calls"\n{script}\n')
        (self.programs / name).chmod(0o755)

    def paste(self, text: str) -> subprocess.CompletedProcess[str]:
        return paste(self.shell, text, self.folder, {"HOME": str(self.folder), "PATH": str(self.programs)})

    def calls(self) -> list[str]:
        return sorted((self.folder / "calls").read_text().splitlines())  # those of a pipe have no order


def test_the_shells_are_interactive(tmp_path: pathlib.Path) -> None:
    printed = {shell: Terminal(shell, tmp_path / shell).paste("alias say=echo\nsay a # b").stdout for shell in SHELLS}
    assert printed == {"bash": "a\n", "zsh": "a # b\n"}


@pytest.mark.parametrize("page", PAGES)
def test_zsh_runs_the_same_commands_as_bash(page: str, tmp_path: pathlib.Path) -> None:
    bash, zsh = (Terminal(shell, tmp_path / shell) for shell in ("bash", "zsh"))
    for terminal in bash, zsh:
        done = terminal.paste("\n".join([*(block.text for name, block in BLOCKS if name == page), "wait"]))
        assert "command not found" not in done.stderr
    assert zsh.calls() == bash.calls()


@each_shell
@pytest.mark.parametrize(("mark", "renderer"), [("kustomize", "kustomize"), ("chart", "helm")])
def test_only_a_successful_inject_replaces_the_committed_file(shell: str, mark: str, renderer: str, tmp_path: pathlib.Path) -> None:
    terminal, block, committed = Terminal(shell, tmp_path), marked("docs/gitops.md", mark)[0], tmp_path / "reports.yaml"
    terminal.define("leasehold", f'exec "{BUILD.resolve()}/leasehold" "$@"')
    committed.write_text("committed")

    terminal.define(renderer, "exit 1")
    assert terminal.paste(block).returncode != 0
    assert committed.read_text() == "committed"

    terminal.define(renderer, f'cat "{ROOT}/deploy/app.yaml"')
    assert terminal.paste(block).returncode == 0
    assert "kind: RoleBinding" in committed.read_text()


@each_shell
def test_the_kubeconfig_of_a_job_is_written_despite_the_alias_k(shell: str, tmp_path: pathlib.Path) -> None:
    blocks = marked("docs/jobs.md", "create-kubeconfig")
    done = Terminal(shell, tmp_path).paste("\n".join(["ulimit -c 0; ulimit -s 1024; alias k=kubectl", *blocks]))
    assert done.returncode == 0, done.stderr
    assert "{token: answer}" in (tmp_path / "report.kubeconfig").read_text()


@each_shell
def test_a_failure_keeps_the_kubeconfig_of_a_job(shell: str, tmp_path: pathlib.Path) -> None:
    terminal, kubeconfig = Terminal(shell, tmp_path), tmp_path / "report.kubeconfig"
    terminal.define("kubectl", "exit 1")
    kubeconfig.write_text("works")
    for block in marked("docs/jobs.md", "create-kubeconfig"):
        assert terminal.paste(block).returncode != 0
    assert kubeconfig.read_text() == "works"


FAULTY = (  # in the order of the rules
    "kubectl apply -f app.yaml\nkubectl rollout status deployment/reports",
    "kubectl delete deployment reports --interactive=false &&\n  kubectl apply -f app.yaml",
    "leasehold inject app.yaml | kubectl replace -f - &&\n  leasehold inject app.yaml --replicas 3 | kubectl replace -f -",
    "make   # the reader's build",
    "curl 127.0.0.1:4040/leader?for=2s",
    "kubectl get deployment/reports service/reports -o yaml | leasehold inject",
    "helm template . \\\n  | leasehold inject -- worker >reports.yaml",
    "kubectl logs -n shop -l app=reports",
    'k() { kubectl "$@"; }',
    "kubectl delete lease reports",
    "leasehold inject app.yaml | kubectl apply -f -",
    "leasehold inject --live app.yaml --replicas 3 | kubectl apply -f - --server-side=false",
)


@pytest.mark.parametrize(("block", "fault"), list(zip(FAULTY, RULES, strict=True)))
def test_a_rule_finds_its_fault(block: str, fault: str) -> None:
    assert faults_of(block) == [fault]


@pytest.mark.parametrize(("group", "stops"), [
    ('{ grep -q shop app.yaml || { echo "no shop"; false; }; }', True),
    ('{ grep -q shop app.yaml || { echo "no shop"; }; }', False),
    ('{ [ -z "$pod" ] || kubectl wait pod "$pod" --for=delete; }', True),
    ('{ [ -z "$pod" ] || kubectl wait pod "$pod" --for=delete || true; }', False),
])
def test_a_group_must_keep_the_status_of_its_command(group: str, stops: bool) -> None:
    assert (not faults_of(f"{group} &&\n  kubectl apply -f app.yaml")) == stops
