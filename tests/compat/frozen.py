"""Reads the archives in `archives/`, which stand in for the releases that CI does not build.

An archive has files that the release has written. Each `*.record` in it is a Python literal, with
names of the release or with the contents of some of these files. freeze.py makes the archives.
"""

import ast
import shutil
import time
from pathlib import Path
from typing import Any

from commands import CACHE, HERE, CommandError, run
from releases import Release

CLUSTER = "frozen"
CLOCK = CACHE / "shifted_clock.so"


def archive(release: Release) -> Path:
    return HERE / "archives" / f"{release}.tar.xz"


def unpack(release: Release) -> None:
    if not archive(release).exists():
        raise CommandError(f"CI does not build {release}. Run: make freeze RELEASE={release}")
    shutil.rmtree(release.frozen, ignore_errors=True)
    release.frozen.mkdir()
    run("tar", "-xmf", archive(release), "--no-same-owner", "-C", release.frozen)


def recorded(release: Release, name: str) -> Any:
    return ast.literal_eval((release.frozen / f"{name}.record").read_text())


def build_clock() -> None:
    run("gcc", "-shared", "-fPIC", "-o", CLOCK, HERE / "programs/shifted_clock.c")


def at_time(seconds: float) -> list[str]:
    """Return a command that executes a program with a clock that shows this Unix time now."""
    return ["env", f"LD_PRELOAD={CLOCK}", f"SHIFT_MS={round((seconds - time.time()) * 1000)}"]
