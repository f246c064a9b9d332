"""Runs the Python and JavaScript tests of a release, with today's packages."""

import re
import sys

import pytest
from commands import HERE, ROOT, run
from releases import Release


def run_python(release: Release, *arguments: str) -> None:
    command = [sys.executable, "-m", "pytest", "-q", "-p", "private_names", *arguments]
    printed = run(*command, cwd=release.mixed, env={"PYTHONPATH": str(HERE / "programs")})
    if reasons := re.findall(r"^SKIPPED (.*)", printed, re.MULTILINE):
        pytest.skip("; ".join(reasons))


def run_js(release: Release, name: str, titles: str | None) -> None:
    """Run the tests of a file whose titles match a pattern, or all of them."""
    flags = ["--test", "--test-reporter=tap", f"--require={HERE / 'programs/patient_removal.cjs'}"]
    flags += [f"--test-name-pattern={titles}"] if titles else []
    python = {"VENV": str(ROOT / ".venv")}
    printed = run("node", *flags, f"test/{name}", cwd=release.mixed / "js", env=python)
    skipped = re.findall(r"^ *ok \d+ - (.*) # SKIP ?(.*)", printed, re.MULTILINE)
    if reasons := {reason for title, reason in skipped if re.search(titles or "", title)}:
        pytest.skip("; ".join(reasons))
    assert re.search(r"^# pass [1-9]", printed, re.MULTILINE), printed
