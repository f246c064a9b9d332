"""The Go tests and programs of each release work with today's package, whose API is no smaller."""

import re
import shutil

import left_out
import pytest
from commands import HERE, ROOT, run
from go_programs import SETTINGS, go
from releases import COMMAND_RELEASES
from repeats import is_repeat

pytestmark = pytest.mark.skipif(not shutil.which("go"), reason="go is not installed")


def names_in(paths):
    sources = "".join(path.read_text() for path in paths)
    return set(re.findall(r"^func ((?:Test|Example|Fuzz)\w*)", sources, re.MULTILINE))


def names_of_tests(release):
    names = names_in(release.source.glob("go/*_test.go"))
    return {name for name in names if name.startswith("Test")}


def repeats(release):
    """Return the tests and examples that CI runs anyway. Any file can have helpers for all."""
    paths = list(release.source.glob("go/*_test.go"))
    helper = re.compile(r"^(func (?!Test(?!Main))|type |var |const )", re.MULTILINE)
    helpers = [f"go/{path.name}" for path in paths if helper.search(path.read_text())]
    return names_in(path for path in paths if is_repeat(release, f"go/{path.name}", *helpers))


TESTED = [release for release in COMMAND_RELEASES if not is_repeat(release, "go/*_test.go")]


@pytest.mark.parametrize("release", TESTED, ids=str)
def test_tests_and_examples_pass(release, tmp_path):
    member = tmp_path / "member"
    go(release, "build", "-o", member, "../examples/member.go")
    omitted = {*left_out.GO, *repeats(release)}
    skip = f"-skip=^({'|'.join(sorted(omitted))})$"
    printed = go(release, "test", "-v", "-count=1", "-vet=off", skip, ".", f"-member={member}")
    passed = set(re.findall(r"^--- PASS: (Test\w+)", printed, re.MULTILINE))
    assert passed == names_of_tests(release) - omitted
    assert passed
    assert set(left_out.GO) < set().union(*map(names_of_tests, COMMAND_RELEASES))


@pytest.mark.parametrize("release", COMMAND_RELEASES, ids=str)
def test_names_keep_their_types_and_values(release):
    def describe(root):
        program = HERE / "programs/go_api.go"
        return set(run("go", "run", program, cwd=root / "go", env=SETTINGS).splitlines())

    old = describe(release.source)
    assert "func NewHost(Options) (*Host, error)" in old
    assert "field Options.Cluster string" in old
    changed = sorted(old - describe(ROOT))
    assert not changed, "gone, or with another type or value:\n" + "\n".join(changed)
