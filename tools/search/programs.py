"""Builds the test programs, and lists the searches in them."""

import json
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Program:
    """A test program. `selector` has the arguments with which `cargo test` runs it."""

    path: Path
    directory: Path
    selector: str


@dataclass(frozen=True)
class Search:
    """A test that takes its seed from `SEED`. A slow one is marked as ignored."""

    program: Program
    name: str
    is_slow: bool

    @property
    def is_deep(self) -> bool:
        """Whether the test is in a module `deep`. One run of such a test can take an hour."""
        return "deep" in self.name.split("::")[:-1]


def build(cargo: str, copies: Path) -> list[Program]:
    """Return copies of all test programs, so that a later build does not change them."""
    command = [cargo, "test", "-q", "--no-run", "--message-format=json-render-diagnostics"]
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
    programs = []
    for line in output.splitlines():
        message = json.loads(line)
        if not message.get("executable") or not message["profile"]["test"]:
            continue
        kind = message["target"]["kind"][0]
        selector = "--lib"
        if kind in ("test", "bin", "example"):
            selector = f"--{kind} {message['target']['name']}"
        copy = Path(shutil.copy(message["executable"], copies))
        programs.append(Program(copy, Path(message["manifest_path"]).parent, selector))
    return programs


def list_tests(program: Program, *flags: str) -> list[str]:
    """Return the full names of the tests in a program."""
    command = [str(program.path), "--list", "--format=terse", *flags]
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
    return [line.removesuffix(": test") for line in output.splitlines()]


def searches_in(program: Program, seeded: set[str]) -> list[Search]:
    """Return the tests whose functions are in `seeded`."""
    slow = list_tests(program, "--ignored")
    searches = []
    for name in list_tests(program):
        if name.split("::")[-1] in seeded:
            searches.append(Search(program, name, name in slow))
    return searches
