"""The demo of a release, with processes in all its languages, runs on today's packages."""

import shutil
import sys

import pytest
from c_programs import compile_program, todays_lib
from commands import ROOT, run
from go_programs import go
from releases import BUILT, CARGO_SETTINGS, SUITE_RELEASES


@pytest.mark.parametrize("release", SUITE_RELEASES, ids=str)
def test_the_demo_runs(release):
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
