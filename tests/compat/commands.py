"""The directories of the checks, and a function that runs a command."""

import os
import subprocess
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
CACHE = ROOT / "target" / "compat"
TODAYS_COMMAND = ROOT / "target/debug/plasmid"


class CommandError(Exception):
    """A command has failed. The text contains its output."""


def run(*command: object, cwd: Path = ROOT, env: dict[str, str] | None = None) -> str:
    """Run a command with additional variables. Return its standard output."""
    __tracebackhide__ = True
    words = [str(word) for word in command]
    done = subprocess.run(
        words,
        cwd=cwd,
        env={**os.environ, **(env or {})},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        errors="replace",
    )
    if done.returncode != 0:
        status = f"{' '.join(words)} has ended with status {done.returncode}"
        raise CommandError(f"{status}\n{done.stdout}{done.stderr}")
    return done.stdout
