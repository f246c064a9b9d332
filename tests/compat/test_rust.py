"""The Rust examples and tests of a release pass with today's crates, whose API is no smaller."""

import re
import shutil
import sys

import descriptions
import left_out
import pytest
import rust_api
from c_programs import compile_program, todays_lib
from commands import ROOT, TODAYS_COMMAND, run
from go_programs import go
from releases import (
    BUILT,
    CARGO_SETTINGS,
    CRATES,
    FULL_RELEASES,
    SUITE_RELEASES,
    built,
    describe_crates,
)

each_release = pytest.mark.parametrize("release", FULL_RELEASES, ids=str)
each_build = pytest.mark.parametrize("release", built(FULL_RELEASES), ids=str)


@pytest.fixture(scope="module")
def todays_crates():
    return describe_crates(ROOT, {"CARGO_TARGET_DIR": str(ROOT / "target")})


@pytest.fixture(params=CRATES)
def description(request, todays_crates):
    """Return the file in which rustdoc describes one of today's crates."""
    return todays_crates[request.param]


@pytest.mark.parametrize("release", SUITE_RELEASES, ids=str)
def test_examples_and_tests_pass(release):
    """This includes the tests of the command and of the agent, if the release has them."""
    workspace = release.mixed / "rust"
    # Cargo would set this variable only if the package of the command still had its own program.
    settings = CARGO_SETTINGS | {"CARGO_BIN_EXE_plasmid": str(TODAYS_COMMAND)}
    # The random search of followers is slow without optimisation. Today's suite tries more seeds.
    settings["RUNS"] = "6"
    # The ignored tests need only tools that these checks have.
    flags = ["--include-ignored", "--exact", *(f"--skip={name}" for name in left_out.RUST)]
    printed = run("cargo", "test", "--no-fail-fast", "--", *flags, cwd=workspace, env=settings)
    sources = "".join(source.read_text() for source in workspace.glob("**/*.rs"))
    expected = sources.count("#[test]") - sources.count("#[cfg(windows)]\n#[test]")
    listed = run("cargo", "test", "--", "--list", cwd=workspace, env=settings).splitlines()
    expected -= sum(f"{name}: test" in listed for name in left_out.RUST)
    assert sum(map(int, re.findall(r"(\d+) passed", printed))) == expected > 0


@pytest.mark.parametrize("release", SUITE_RELEASES, ids=str)
def test_the_demo_runs(release):
    """Both this test and the one above replace `demo_process`, so they must not overlap."""
    demo, programs = release.mixed / "examples/demo", release.mixed / "target/examples"
    programs.mkdir(parents=True, exist_ok=True)
    lib = todays_lib("demo")
    compile_program(demo / "process.c", ROOT / "include", lib, programs / "process_c")
    compile_program(demo / "process.cpp", ROOT / "include", lib, programs / "process_cpp")
    run("cargo", "build", "--bin", "demo_process", cwd=release.mixed / "rust", env=CARGO_SETTINGS)
    shutil.copy(BUILT / "demo_process", programs / "process_rs")
    if release.has_command and shutil.which("go"):
        go(release, "build", "-o", programs / "process_go", demo / "process.go")
    arguments = [demo / "run.py", "--plain", "--pause", "0"]
    printed = run(sys.executable, *arguments, env={"LD_LIBRARY_PATH": str(lib)})
    assert "All are in sync" in printed
    if "SKIPPED" in printed:
        pytest.skip(printed.splitlines()[0])


@each_build
def test_semver_checks_find_no_break(release, description):
    if not shutil.which("cargo-semver-checks"):
        pytest.skip("cargo-semver-checks is not installed: .ci/install shows how to install it")
    # The versions do not matter: a minor release may add and deprecate, but not break.
    baseline = release.home / description.name
    files = ["--baseline-rustdoc", baseline, "--current-rustdoc", description]
    run("cargo", "semver-checks", "--release-type", "minor", "--color", "never", *files)


@each_release
def test_reexports_functions_and_fields_remain(release, description):
    old = descriptions.of(release, "rust")[description.stem]
    assert {"Config", "Host::set"} <= old
    gone = sorted(old - rust_api.names(description))
    assert [name for name in gone if not re.fullmatch(left_out.RUST_INTERNAL, name)] == []


@each_build
def test_functions_and_fields_keep_their_types(release, description):
    old = rust_api.types(release.home / description.name)
    assert "Host::set" in dict(old)
    changed = sorted(name for name, _ in old - rust_api.types(description))
    changed = [name for name in changed if not re.fullmatch(left_out.RUST_INTERNAL, name)]
    assert not changed, f"gone, or with another type: {', '.join(changed)}"
