"""Installs from source: from the sdist, and from a git URL. These builds are not optimised."""

import shutil
from pathlib import Path

from tools.release.project import ROOT, empty_directory, quick_build, run

from .cluster import Program, Programs
from .install import HERE, new_venv, programs_of_venv

CMAKE_PROJECT = """
cmake_minimum_required(VERSION 3.16)
project(member C)
include(FetchContent)
FetchContent_Declare(plasmid GIT_REPOSITORY {url} GIT_TAG {commit})
FetchContent_MakeAvailable(plasmid)
add_executable(shared member.c)
target_link_libraries(shared plasmid::plasmid)
add_executable(static member.c)
target_link_libraries(static plasmid::static)
"""


def with_pip(name: str, source: str, directory: Path, programs: Programs) -> None:
    """Build and install the Python package."""
    run(*new_venv(directory), "--no-cache-dir", source, cwd=directory, env=quick_build())
    member, command = programs_of_venv(name, directory)
    # The command is a native program, which needs no Python.
    assert Path(command.words[0]).read_bytes().startswith(b"\x7fELF")
    programs.members.append(member)
    programs.commands.append(command)


def with_npm(source: str, directory: Path, programs: Programs) -> None:
    (empty_directory(directory) / "package.json").write_text("{}")
    env = quick_build()
    # The Makefile ignores this variable in the environment.
    env["MAKEFLAGS"] = f"CARGO_TARGET_DIR={env['CARGO_TARGET_DIR']}"
    # npm 12 refuses a git URL without this flag. Earlier versions accept the flag.
    flags = ["--allow-git=root", "--no-audit", "--no-fund"]
    run("npm", "install", *flags, source, cwd=directory, env=env)
    assert (directory / "node_modules/plasmid/js/types/index.d.ts").exists()
    member = shutil.copy(HERE / "member.mjs", directory)
    programs.members.append(Program("npm-git", ["node", str(member)]))


def with_cargo(url: str, commit: str, directory: Path, programs: Programs) -> None:
    options = ["--quiet", "--locked", f"--root={directory}", f"--git={url}", f"--rev={commit}"]
    run("cargo", "install", *options, "plasmid-cli", cwd=directory.parent, env=quick_build())
    programs.commands.append(Program("cargo-git", [f"{directory}/bin/plasmid"]))


def with_cmake(url: str, commit: str, directory: Path, programs: Programs) -> None:
    if not shutil.which("cmake"):
        print("SKIPPED: FetchContent, because cmake is not installed")
        return
    project = CMAKE_PROJECT.format(url=url, commit=commit)
    (empty_directory(directory) / "CMakeLists.txt").write_text(project)
    shutil.copy(HERE / "member.c", directory)
    env = quick_build()
    cargo_directory = f"-DPLASMID_CARGO_DIR={env['CARGO_TARGET_DIR']}"
    run("cmake", "-S", ".", "-B", "build", cargo_directory, cwd=directory)
    run("cmake", "--build", "build", cwd=directory, env=env | {"CARGO_TERM_QUIET": "true"})
    for name in ("shared", "static"):
        programs.members.append(Program(f"cmake-git-{name}", [f"{directory}/build/{name}"]))


def from_git(directory: Path) -> Programs:
    """Install the last commit. Changes that are not committed are not tested."""
    url, commit, programs = ROOT.as_uri(), run("git", "rev-parse", "HEAD").strip(), Programs()
    print(f"Installing commit {commit} from its git URL")
    with_pip("pip-git", f"git+{url}@{commit}", directory / "pip", programs)
    with_cargo(url, commit, directory / "cargo", programs)
    with_npm(f"git+{url}#{commit}", directory / "npm", programs)
    with_cmake(url, commit, directory / "cmake", programs)
    return programs
