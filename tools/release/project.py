"""The paths and the version of the project, and a way to run tools."""

import os
import shlex
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Mapping
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
VERSION: str = tomllib.loads((ROOT / "Cargo.toml").read_text())["workspace"]["package"]["version"]

OUTPUT = ROOT / "target/dist"
WORK = ROOT / "target/dist-build"
TOOLS = Path(sys.executable).parent
ZIG = [sys.executable, "-m", "ziglang"]


def run(*command: str | Path, cwd: Path = ROOT, env: Mapping[str, str] | None = None) -> str:
    """Run a tool with the additional variables `env`, and return its standard output."""
    variables = {**os.environ, "PATH": f"{TOOLS}{os.pathsep}{os.environ['PATH']}"}
    # The variables of an outer `make` would override those of an inner one.
    variables |= {"MAKEFLAGS": "", **(env or {})}
    result = subprocess.run(command, cwd=cwd, env=variables, stdout=subprocess.PIPE, text=True)
    if result.returncode:
        words = shlex.join(map(str, command))
        raise SystemExit(f"{result.stdout}Failed with exit code {result.returncode}: {words}")
    return result.stdout


def llvm_tool(name: str) -> list[str]:
    """Return the command that starts one of the LLVM tools which come with Rust."""
    tools = Path(run("rustc", "--print=target-libdir").strip()).parent / "bin"
    libraries = Path(run("rustc", "--print=sysroot").strip()) / "lib"
    return ["env", f"LD_LIBRARY_PATH={libraries}", str(tools / name)]


def empty_directory(path: Path) -> Path:
    """Create a directory, or delete its contents."""
    if path.exists():
        shutil.rmtree(path)
    path.mkdir(parents=True)
    return path


def quick_build() -> dict[str, str]:
    """Return the variables for a build that only checks whether a source package is complete.

    Such builds are not optimised, and share their compiled dependencies. Our own crates are always
    compiled again, because Cargo cannot tell two copies of one version apart.
    """
    directory = WORK / "quick"
    for fingerprint in directory.glob("**/.fingerprint/plasmid-*"):
        shutil.rmtree(fingerprint)
    variables = {"CARGO_TARGET_DIR": str(directory), "CARGO_INCREMENTAL": "0"}
    settings = {"OPT_LEVEL": "0", "DEBUG": "false", "LTO": "false", "CODEGEN_UNITS": "16"}
    for profile in ("DEV", "RELEASE", "WASM"):
        variables |= {f"CARGO_PROFILE_{profile}_{name}": value for name, value in settings.items()}
    return variables
