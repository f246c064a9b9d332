"""The Go tests and programs of a release work with today's package, whose API is no smaller."""

import re
import shutil

import left_out
import pytest
from commands import HERE, ROOT, run
from go_programs import SETTINGS, go
from releases import COMMAND_RELEASES, NEWEST

pytestmark = pytest.mark.skipif(not shutil.which("go"), reason="go is not installed")


def names_of_tests(release):
    sources = "".join(path.read_text() for path in release.source.glob("go/*_test.go"))
    return set(re.findall(r"^func (Test\w*)", sources, re.MULTILINE))


def test_tests_and_examples_of_the_newest_release_pass(tmp_path):
    member = tmp_path / "member"
    go(NEWEST, "build", "-o", member, "../examples/member.go")
    skip = f"-skip=^({'|'.join(left_out.GO)})$"
    printed = go(NEWEST, "test", "-v", "-count=1", "-vet=off", skip, ".", f"-member={member}")
    passed = set(re.findall(r"^--- PASS: (Test\w+)", printed, re.MULTILINE))
    assert passed == names_of_tests(NEWEST) - set(left_out.GO)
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
