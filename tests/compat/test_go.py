"""The Go tests and programs of a release work with today's package, whose API is no smaller."""

import re
import shutil

import left_out
import pytest
from commands import HERE, ROOT, run
from go_programs import SETTINGS, go
from releases import COMMAND_RELEASES, NEWEST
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


def test_tests_and_examples_of_the_newest_release_pass(tmp_path):
    """If CI runs all of them anyway, they must still compile in a module of their own."""
    member = tmp_path / "member"
    go(NEWEST, "build", "-o", member, "../examples/member.go")
    omitted = {*left_out.GO, *repeats(NEWEST)}
    skip = f"-skip=^({'|'.join(sorted(omitted))})$"
    printed = go(NEWEST, "test", "-v", "-count=1", "-vet=off", skip, ".", f"-member={member}")
    passed = set(re.findall(r"^--- PASS: (Test\w+)", printed, re.MULTILINE))
    assert passed == names_of_tests(NEWEST) - omitted
    assert passed or is_repeat(NEWEST, "go/*_test.go")
    assert set(left_out.GO) < names_of_tests(NEWEST)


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
