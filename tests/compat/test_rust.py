"""The Rust examples and tests of each release pass with today's crates, whose API is no smaller."""

import re
import shutil

import pytest
import rust_api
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
    old = rust_api.exports(release.home / description.name)
    assert "Config" in old
    assert old - rust_api.exports(description) == set()


@each_release
def test_functions_and_fields_keep_their_types(release, description):
    old = rust_api.types(release.home / description.name)
    assert "Host::set" in dict(old)
    changed = sorted(name for name, _ in old - rust_api.types(description))
    assert not changed, f"gone, or with another type: {', '.join(changed)}"
