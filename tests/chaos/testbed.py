"""The parts of the project's test bed that the chaos test uses."""

import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path += [str(ROOT / "tests/compat"), str(ROOT / "benches")]

from commands import TODAYS_COMMAND  # noqa: E402
from namespaces import Machine, shell  # noqa: E402
from releases import RELEASES  # noqa: E402
from remote import TODAY, Remote, RemoteError  # noqa: E402

LAST_RELEASE = RELEASES[-1]

__all__ = [
    "HERE",
    "LAST_RELEASE",
    "ROOT",
    "TODAY",
    "TODAYS_COMMAND",
    "Machine",
    "Remote",
    "RemoteError",
    "shell",
]
