"""The parts of the project's test bed that the chaos test uses."""

# The other files import these names from here, after the search path is set.
# ruff: noqa: E402, F401

import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path += [str(ROOT / "tests/compat"), str(ROOT / "benches")]

from commands import TODAYS_COMMAND
from namespaces import Machine, shell
from releases import RELEASE as LAST_RELEASE
from remote import TODAY, Remote, RemoteError
