"""The intended breaks of surface.json. Each is one line: a finding of lost() in shapes.py, and the upgrade step that the changelog gives for it.

    "exit codes / status, free: was 3, is 4 now": "Test for status 4 instead of 3.",
    "defaults / * / --drain-timeout: was '25s', is '20s' now": "Set `--drain-timeout 25s` if CMD needs that long.",

A * stands for any one name of the path, such as each command that has an option. The old promise stays in the record until the next release.
"""
import re


def covers(listed: str, finding: str) -> bool:
    pattern = re.escape(listed).replace(r"\*", "(?:(?! / ).)+")
    return re.fullmatch(pattern, finding) is not None


def upgrade_steps(changelog: str, version: str) -> str:
    """The text below "### Upgrade from" in the section of this version, as one line."""
    section = re.search(rf"(?ms)^## {re.escape(version)}$(.*?)(?=^## |\Z)", changelog)
    steps = section and re.search(r"(?ms)^### Upgrade from [^\n]*(.*?)(?=^### |\Z)", section[1])
    return " ".join(steps[1].split()) if steps else ""


def judge(findings: list[str], breaks: dict[str, str], steps: str) -> list[str]:
    """One sentence for each finding that is not intended, and for each listed break that is untrue or lacks its step."""
    result = [finding for finding in findings if not any(covers(listed, finding) for listed in breaks)]
    for listed, step in breaks.items():
        if not any(covers(listed, finding) for finding in findings):
            result.append(f'"{listed}" is listed as a break, but this version does not have it: correct or remove the line')
        if not step.strip() or step not in steps:
            result.append(f'"{listed}" needs its step among the upgrade steps of this version in CHANGELOG.md: "{step}"')
    return result
