"""The tests of the releases that a busy machine can fail. This part runs after all others."""

import re
import shutil

import pytest
import races
from c_programs import compile_program, todays_lib
from commands import ROOT, CommandError, run
from released_tests import js_files, python_files, run_js, run_python
from releases import SUITE_RELEASES, own_tests

ATTEMPTS = 5


def each_entry(entries, folder, files_of):
    """Run a test for each entry, with each release that has its own version of that file."""
    cases = []
    for release in SUITE_RELEASES:
        files = [one for one in files_of(release) if (release.commit, one) not in races.SUPERSEDED]
        for entry in entries:
            name, _, test = entry.partition("::")
            if name in files and test in (release.source / folder / name).read_text():
                cases.append(pytest.param(release, name, test, id=f"{release}-{name}"))
    return pytest.mark.parametrize(("release", "name", "test"), cases)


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


@each_entry(races.PYTHON, "python/tests", python_files)
def test_python(release, name, test, retry):
    retry(lambda: run_python(release, f"python/tests/{name}::{test}"))


@pytest.mark.skipif(not shutil.which("node"), reason="Node.js is not installed")
@each_entry(races.JAVASCRIPT, "js/test", js_files)
def test_js(release, name, test, retry):
    retry(lambda: run_js(release, name, f"^{re.escape(test)}$" if test else None))


@pytest.mark.parametrize(
    ("release", "name"),
    [(one, name) for one in SUITE_RELEASES for name in races.C if own_tests(one, f"tests/c/{name}")],
    ids=str,
)
def test_c(release, name, retry, tmp_path):
    """A program must compile with today's headers, and run as released with today's library."""
    source, today = release.source / "tests/c" / name, todays_lib("races")
    compile_program(source, ROOT / "include", today, tmp_path / "again")
    if (release.commit, name) not in races.SUPERSEDED:
        program = compile_program(source, release.source / "include", release.lib, tmp_path / "old")
        retry(lambda: run(program, tmp_path, cwd=tmp_path, env={"LD_LIBRARY_PATH": str(today)}))
