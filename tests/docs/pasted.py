#!/usr/bin/env python3
"""Checks that each block of commands is safe to paste: `pasted.py [ROOT]`.

A reader pastes a whole block into bash or zsh. That shell continues after a failure, and the reader's names differ from ours.
"""
import pathlib
import re
import sys
from collections.abc import Callable, Iterator

from support.manual import ROOT, Block, blocks_of

PAGES = ("*.md", "docs/**/*.md", "bench/*.md", "deploy/**/*.md", "examples/*/*.md", "bindings/*/*.md", "bindings/rust/*/*.md", "tests/*/*.md")
VERBS = {"kubectl": "annotate|apply|create|delete|drain|edit|label|patch|replace|rollout (?:restart|undo)|run|scale|set",
         "helm": "install|rollback|uninstall|upgrade",
         "leasehold": "release|resign|transfer"}
CHANGE = re.compile("|".join(rf"\b{program} (?:-n \S+ )?(?:{verbs})\b(?![^|&\n]*--dry-run)" for program, verbs in VERBS.items()))
# These blocks change only the server of `leasehold dev`. Each is named by its page and its first words.
TOURS = {("docs/getting-started.md", "leasehold transfer"), ("docs/members.md", "kubectl run reports-0")}


def commands_of(text: str) -> str:
    """Each line is what the shell runs whatever the line before has returned. Here-documents are dropped, and quotes are emptied."""
    text = re.sub(r"(?ms)<<'?(\w+)'?\n.*?^ *\1$", "", text)
    text = re.sub(r"""'[^']*'|"[^"]*"|(?<!\S)(#).*""", lambda found: found[1] or "''", text)
    text = re.sub(r"\s*\\\n\s*|(?<=&&)\n\s*|(?<=\|)\n\s*", " ", text)
    return "\n".join(line.strip() for line in text.splitlines() if line.strip())


def continues_after_a_failure(commands: str) -> bool:
    """Two groups keep the status of their command: one explains its failure, and the other skips it for an empty list."""
    commands = re.sub(r"\{ ([^{};\n]*) \|\| \{ echo ''; false; \}; \}", r"\1", commands)
    commands = re.sub(r"\{ \[ -z '' \] \|\| ([^{};\n]*); \}", r"\1", commands)
    return bool(CHANGE.search(commands) and re.search(r"\n|;|\|\|", commands))


def deletes_without_a_replacement(commands: str) -> bool:
    before, *after = re.split(r"kubectl delete (?:-n \S+ )?(?:deployment|statefulset)", commands, maxsplit=1)
    return bool(after and re.search("kubectl apply|helm upgrade", after[0]) and "--dry-run" not in before)


def takes_both_steps(commands: str) -> bool:
    steps = [pipe for pipe in re.split(r"&&|\n|;", commands) if re.search("leasehold inject|--post-renderer ", pipe)]
    return bool(CHANGE.search(commands) and len(steps) > 1)


def skips_the_wait(commands: str) -> bool:
    """With a key file, the rollout can wait for a Secret that the reader creates after the block."""
    takes_a_step = re.search(r"leasehold inject [^&\n]*--live[^&\n]*\| kubectl apply|helm upgrade [^&\n]*--post-renderer ", commands)
    return bool(takes_a_step) and "--outlive-key-file" not in commands and "&& kubectl rollout status" not in commands


def has(pattern: str) -> Callable[[str], bool]:
    return lambda commands: bool(re.search(pattern, commands))


RULES: dict[str, Callable[[str], bool]] = {
    "a step runs although an earlier one has failed: join them with &&, or use two blocks": continues_after_a_failure,
    "the replacement may be missing: try it with --dry-run before the deletion": deletes_without_a_replacement,
    "the second step must wait for the first: use two blocks": takes_both_steps,
    "zsh does not take # for a comment: move it into the text": has(r"(?<!\S)#"),
    "zsh refuses a pattern that matches no file: quote it": has(r"\w[?\[]|[=/.]\*"),
    "if one object is missing, the pipe continues with the others: write a file": has(r"kubectl get [^|&\n]*/[^|&\n]*\|"),
    "a failure of inject empties the file: write another one, and rename it": has(r"leasehold inject [^|&\n]*> *\S+\.ya?ml\b"),
    "the reader's labels differ: ask the Deployment for its selector": has(r"kubectl (?!get )[^|&\n]* (-l|--selector)[ =]app"),
    "an alias of the reader would replace the name of this function": has(r"(?m)^\w+ *\(\)"),
    "a kuberc can cancel the deletion, with status 0: give --interactive=false": has(r"kubectl (-n \S+ )?delete (?![^|&\n]*--interactive=false)"),
    "a kuberc can choose server-side apply, which rejects a first step or a client's dry run: give --server-side=false":
        has(r"(leasehold inject [^&\n]*\| kubectl apply|kubectl apply(?=[^|&\n]*--dry-run=client))(?![^|&\n]*--server-side)"),
    "run twice, the block can take the first step twice: end it with kubectl rollout status": skips_the_wait,
}


def faults_of(text: str) -> list[str]:
    commands = commands_of(text)
    return [fault for fault, applies in RULES.items() if applies(commands)]


def has_commands(block: Block) -> bool:
    """The steps of a list have their commands in a ```text fence. With a mark, such a fence is output."""
    is_step = block.language == "text" and not block.mark and re.search(r"(?m)(^ *|\| )(kubectl|helm) ", block.text)
    return block.language == "sh" or bool(is_step)


def command_blocks(root: pathlib.Path) -> Iterator[tuple[str, Block]]:
    for path in sorted({path for pattern in PAGES for path in root.glob(pattern) if not path.is_symlink()}):
        page = str(path.relative_to(root))
        yield from ((page, block) for block in blocks_of(page, path.read_text()) if has_commands(block))


def main() -> int:
    blocks = list(command_blocks(pathlib.Path(sys.argv[1]) if sys.argv[1:] else ROOT))
    faults = []
    for page, block in blocks:
        is_tour = any(page == name and block.text.startswith(start) for name, start in TOURS)
        found = [fault for fault in faults_of(block.text) if not (is_tour and RULES[fault] is continues_after_a_failure)]
        faults += [(f"{page}:{block.line}", fault) for fault in found]

    for place, fault in faults:
        print(f"{place}: {fault}")
    print(f"{len(faults)} faults in {len(dict(faults))} of {len(blocks)} blocks")
    return int(bool(faults) or not blocks)


if __name__ == "__main__":
    sys.exit(main())
