"""How `make` creates a virtual environment."""

import subprocess
import sys
import tomllib
from pathlib import Path

from common import ROOT, TIMEOUT

# The Python that comes with macOS.
OLD_PYTHON = f"""#!/bin/sh
[ "$1" = --version ] && exec echo Python 3.9.6
[ "$1" = -c ] && exec {sys.executable} -c "import sys; sys.version_info = (3, 9, 6); $2"
exec {sys.executable} "$@"
"""

# On Debian, a Python without the package python3-venv fails after it has created the directory.
PYTHON_WITHOUT_PIP = f"""#!/bin/sh
[ "$2" = venv ] && {sys.executable} "$@" --without-pip && exit 1
exec {sys.executable} "$@"
"""


def program(path: Path, text: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    return path


def make(python: Path | str, venv: Path) -> "subprocess.CompletedProcess[str]":
    """Make an environment that has no requirements."""
    requirements = venv.with_name("requirements.txt")
    requirements.touch()
    rules = f"include Makefile\n{venv}/installed: {requirements}\n"
    command = ["env", "-u", "MAKEFLAGS", "make", "-f-", f"PYTHON={python}", f"{venv}/installed"]
    return subprocess.run(
        command, input=rules, cwd=ROOT, capture_output=True, text=True, timeout=TIMEOUT
    )


def test_an_old_python_is_refused_before_anything_is_created(tmp_path: Path) -> None:
    python = program(tmp_path / "python", OLD_PYTHON)
    result = make(python, tmp_path / "venv")
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    oldest = project["requires-python"].removeprefix(">=")
    assert f"needs Python {oldest} or later, but {python} is Python 3.9.6" in result.stderr
    assert result.returncode != 0
    assert not (tmp_path / "venv").exists()


def test_a_failure_leaves_no_environment(tmp_path: Path) -> None:
    python = program(tmp_path / "python", PYTHON_WITHOUT_PIP)
    assert make(python, tmp_path / "venv").returncode != 0
    assert not (tmp_path / "venv").exists()


def test_only_a_broken_environment_is_replaced(tmp_path: Path) -> None:
    venv = tmp_path / "venv"
    program(venv / "bin/python", OLD_PYTHON)
    result = make(sys.executable, venv)
    assert result.returncode == 0, result.stderr
    assert (venv / "bin/python").is_symlink()

    (venv / "installed").rename(venv / "kept")
    assert make(sys.executable, venv).returncode == 0
    assert (venv / "kept").exists()
