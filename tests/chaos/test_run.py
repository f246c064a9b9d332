"""Tests of run.py that start no cluster."""

import os
import subprocess
import sys
from pathlib import Path

import pytest


@pytest.mark.parametrize(("strict", "status"), [("", 0), ("0", 0), ("1", 1)])
def test_a_skipped_soak_fails_only_if_strict(strict: str, status: int, tmp_path: Path) -> None:
    # The sandbox cannot start without its tools on the PATH.
    env = os.environ | {"PATH": str(tmp_path), "STRICT": strict}
    command = [sys.executable, str(Path(__file__).with_name("run.py")), "soak", "1"]
    done = subprocess.run(command, env=env, capture_output=True, text=True)
    assert done.stdout.startswith("SKIPPED"), done.stderr
    assert done.returncode == status
