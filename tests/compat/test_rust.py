"""The Rust examples and tests of each release pass with today's crates, whose API is no smaller."""

import json
import re
import shutil

import pytest
from commands import ROOT, run
from releases import CARGO_SETTINGS, CRATES, FULL_RELEASES, describe_crate

each_release = pytest.mark.parametrize("release", FULL_RELEASES, ids=str)


@pytest.fixture(scope="module", params=CRATES)
def description(request):
    """Return the file in which rustdoc describes one of today's crates."""
    return describe_crate(request.param, ROOT, {"CARGO_TARGET_DIR": str(ROOT / "target")})


@each_release
def test_examples_and_tests_pass(release):
    workspace = release.mixed / "rust"
    printed = run("cargo", "test", "--no-fail-fast", cwd=workspace, env=CARGO_SETTINGS)
    sources = [workspace / "examples/tests.rs", *workspace.glob("examples/tests/*.rs")]
    expected = sum(source.read_text().count("#[test]") for source in sources)
    assert sum(map(int, re.findall(r"(\d+) passed", printed))) == expected > 0


@each_release
def test_semver_checks_find_no_break(release, description):
    if not shutil.which("cargo-semver-checks"):
        pytest.skip("cargo-semver-checks is not installed: .ci/run shows how to install it")
    # The versions do not matter: a minor release may add and deprecate, but not break.
    baseline = release.home / description.name
    files = ["--baseline-rustdoc", baseline, "--current-rustdoc", description]
    run("cargo", "semver-checks", "--release-type", "minor", "--color", "never", *files)


@each_release
def test_reexports_remain(release, description):
    """cargo-semver-checks does not see the names that one crate re-exports from another."""

    def exports(path):
        crate = json.loads(path.read_text())
        root = crate["index"][str(crate["root"])]["inner"]["module"]
        items = [crate["index"][str(number)] for number in root["items"]]
        public = [item for item in items if item["visibility"] == "public"]
        return {item["name"] or item["inner"]["use"]["name"] for item in public}

    old = exports(release.home / description.name)
    assert "Config" in old
    assert old - exports(description) == set()
