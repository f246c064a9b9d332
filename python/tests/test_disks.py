"""Runs `disk_faults.py` with a disk that the tests control."""

import os
import re
import subprocess
from pathlib import Path

from common import run_python

HERE = Path(__file__).parent


def test_hosts_on_disks_that_hang_and_fail(tmp_path: Path) -> None:
    disk = tmp_path / "disk.so"
    flags = ["-std=gnu11", "-Wall", "-Wextra", "-Werror", "-shared", "-fPIC"]
    subprocess.run(["cc", *flags, HERE / "disk.c", "-o", disk], check=True)
    # The timeout catches the deadlock of a thread that holds the GIL while the disk hangs.
    arguments = ["-m", "pytest", "-q", "-p", "no:cacheprovider"]
    env = os.environ | {"LD_PRELOAD": str(disk)}
    result = run_python(*arguments, HERE / "disk_faults.py", env=env)
    assert re.search(r"^[1-9]\d* passed in", result.stdout, re.MULTILINE), result.stdout
