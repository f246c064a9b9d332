"""The released tests that a busy machine can fail. This part runs after all others."""

import shutil

import pytest
import races
from commands import CommandError
from released_tests import run_js, run_python
from releases import OLDEST

ATTEMPTS = 5
PYTHON = [(release, entry) for release, entries in races.PYTHON.items() for entry in entries]


@pytest.fixture
def retry(request, capsys):
    def retry(attempt):
        for number in range(1, ATTEMPTS):
            try:
                return attempt()
            except CommandError:
                with capsys.disabled():
                    print(f"\n{request.node.name}: attempt {number} of {ATTEMPTS} has failed")
        return attempt()

    return retry


@pytest.mark.parametrize(("release", "entry"), PYTHON, ids=str)
def test_python(release, entry, retry):
    retry(lambda: run_python(release, f"python/tests/{entry}"))


@pytest.mark.skipif(not shutil.which("node"), reason="Node.js is not installed")
@pytest.mark.parametrize("name", races.JAVASCRIPT)
def test_js(name, retry):
    retry(lambda: run_js(OLDEST, name, None))
