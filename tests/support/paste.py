"""Pastes commands into an interactive shell with its default options.

Unlike a script, such a shell expands aliases, and zsh takes `#` for a word. It has neither `-e` nor `pipefail`.
"""
import pathlib
import shutil
import subprocess
from collections.abc import Mapping

SHELLS = {"bash": ("--norc", "--noprofile", "--noediting"), "zsh": ("--no-rcs", "--no-zle", "--no-prompt-sp", "--no-prompt-cr")}
PATIENCE_S = 120


def paste(shell: str, text: str, folder: pathlib.Path, environment: Mapping[str, str], patience_s: float = PATIENCE_S) -> subprocess.CompletedProcess[str]:
    """Returns the status of the last command. The shell gets a session of its own, so that it cannot take the terminal of the tests."""
    program = shutil.which(shell)
    if not program:
        raise FileNotFoundError(f"{shell} is not installed; run scripts/deps.sh test")
    return subprocess.run([program, *SHELLS[shell], "-i"], input=f"PS1= PS2=\n{text}\nexit $?\n", cwd=folder, env=environment, capture_output=True,
                          text=True, check=False, timeout=patience_s, start_new_session=True)
