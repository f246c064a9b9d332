"""Lists and runs the Python and JavaScript tests of a release, with today's packages."""

import re
import sys

import left_out
import pytest
from commands import HERE, ROOT, run
from releases import Release, own_tests
from repeats import is_repeat

# Of today's files, only `make test-deep` runs these. So they are never repeats.
NOT_IN_CI = ["follow.browser.test.js", "playground.browser.test.js"]


def python_files(release: Release) -> list[str]:
    tests, helpers = "python/tests/test_*.py", "python/tests/*"
    paths = own_tests(release, tests)
    assert paths
    return [
        path.name
        for path in paths
        if path.name not in left_out.PYTHON
        if not is_repeat(release, f"python/tests/{path.name}", helpers, other_tests=tests)
    ]


def run_python(release: Release, *arguments: str) -> None:
    command = [sys.executable, "-m", "pytest", "-q", "-p", "private_names", *arguments]
    printed = run(*command, cwd=release.mixed, env={"PYTHONPATH": str(HERE / "programs")})
    if reasons := re.findall(r"^SKIPPED (.*)", printed, re.MULTILINE):
        pytest.skip("; ".join(reasons))


def js_files(release: Release) -> list[str]:
    tests, helpers = "js/test/*.test.js", "js/test/*"
    return [
        path.name
        for path in own_tests(release, tests)
        if path.name not in left_out.JAVASCRIPT
        if path.name in NOT_IN_CI
        or not is_repeat(release, f"js/test/{path.name}", helpers, other_tests=tests)
    ]


def run_js(release: Release, name: str, titles: str | None) -> None:
    """Run the tests of a file whose titles match a pattern, or all of them."""
    flags = ["--test", "--test-reporter=tap"]
    flags += [f"--test-name-pattern={titles}"] if titles else []
    python = {"VENV": str(ROOT / ".venv")}
    printed = run("node", *flags, f"test/{name}", cwd=release.mixed / "js", env=python)
    skipped = re.findall(r"^ *ok \d+ - (.*) # SKIP ?(.*)", printed, re.MULTILINE)
    if reasons := {reason for title, reason in skipped if re.search(titles or "", title)}:
        pytest.skip("; ".join(reasons))
    assert re.search(r"^# pass [1-9]", printed, re.MULTILINE), printed
