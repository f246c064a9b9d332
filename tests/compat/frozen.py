"""Reads the archives in `archives/`, which have the stored data of every release.

An archive has files that a release has written. Each `*.record` in it is a Python literal, with the
contents of some of these files. freeze.py makes the archives.
"""

import ast
import shutil
import time
from pathlib import Path
from typing import Any

from commands import CACHE, HERE, CommandError, run
from releases import RELEASE

COMMITS = [
    *("a18b765", "737c5e8", "b7c1191", "e15881b9", "25858cfb", "5af267ac", "a402be22"),
    RELEASE.commit,
]
CLUSTER = "frozen"
CLOCK = CACHE / "shifted_clock.so"


def archive(commit: str) -> Path:
    return HERE / "archives" / f"{commit}.tar.xz"


def unpacked(commit: str) -> Path:
    return CACHE / "frozen" / commit


def unpack() -> None:
    archives = set((HERE / "archives").iterdir())
    if archive(RELEASE.commit) not in archives:
        raise CommandError(f"{RELEASE} has no archive. Run: make freeze")
    if archives != set(map(archive, COMMITS)):
        raise CommandError("COMMITS in frozen.py must name each archive, and no other commit")
    for commit in COMMITS:
        shutil.rmtree(unpacked(commit), ignore_errors=True)
        unpacked(commit).mkdir(parents=True)
        run("tar", "-xmf", archive(commit), "--no-same-owner", "-C", unpacked(commit))


def having(name: str) -> list[str]:
    """Return the releases whose archives have a record. The others lacked that feature."""
    commits = [commit for commit in COMMITS if (unpacked(commit) / f"{name}.record").exists()]
    assert commits, f"no archive has the record {name}. Has prepare.py run?"
    return commits


def recorded(commit: str, name: str) -> Any:
    return ast.literal_eval((unpacked(commit) / f"{name}.record").read_text())


def build_clock() -> None:
    run("gcc", "-shared", "-fPIC", "-o", CLOCK, HERE / "programs/shifted_clock.c")


def at_time(seconds: float) -> list[str]:
    """Return a command that executes a program with a clock that shows this Unix time now."""
    return ["env", f"LD_PRELOAD={CLOCK}", f"SHIFT_MS={round((seconds - time.time()) * 1000)}"]
