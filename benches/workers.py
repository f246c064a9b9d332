"""Measures workers that read keys, and never wait for changes. See README.md.

Usage: workers.py PROGRAM EARLIER [PROCESSES ...], in a network namespace. The program is built from
peers/c/workers.c. EARLIER is a directory with the library of the release to compare with.
"""

import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

Figures = dict[str, float]

# The first rest lets the cluster settle.
CASES = "stale", "00", "0", "100", "1000", "10000", "reading", "hot", "loop"

# Each figure, its title, the baseline of its target, and the limit as a multiple of that.
ROWS: list[tuple[str, str, str, float]] = [
    ("stale", "stale reads, %", "", 0),
    ("0 cpu", "idle, no writes, % of a core", "earlier", 1),
    ("100 cpu", "idle beside 100 writes a second", "earlier", 1 / 3),
    ("1000 cpu", "beside 1,000", "earlier", 1 / 6),
    ("10000 cpu", "beside 10,000", "earlier", 1 / 4),
    ("10000 wakeups", "its wakeups a second", "", 30),
    ("reading cpu", "reading 1,000 times a second, % of a core", "earlier", 1 / 3),
    ("reading read", "99 % of those reads, µs", "redis", 1),
    ("hot", "get of a hot key, µs", "earlier", 1.1),
    ("100 set", "set, 100 times a second, µs", "redis", 0.1),
    ("10000 set", "set, 10,000 times a second", "redis", 0.1),
    ("loop", "set in a tight loop", "redis", 0.1),
]


def run(system: str, count: int, options: str = "", library: str = "") -> Figures:
    # The directory must be on a disk, so that a sync has its real cost.
    with tempfile.TemporaryDirectory(dir=Path(sys.argv[1]).parent) as directory:
        secret = os.urandom(32).hex() if "secret" in options else ""
        command = [sys.argv[1], system, str(count), secret, directory * ("data_dir" in options)]
        environment = os.environ | {"LD_LIBRARY_PATH": library}
        return dict(json.loads(subprocess.check_output([*command, *CASES], env=environment)))


def compare(count: int) -> None:
    peers = {system: run(system, count) for system in ("redis", "ring")}
    for keys, options in ("own", ""), ("shared", ""), ("shared", "secret"), ("shared", "data_dir"):
        ours = run(keys, count, options)
        all_ = {"ours": ours, "earlier": run(keys, count, options, sys.argv[2])} | peers
        for figure, title, baseline, factor in ROWS:
            limit = factor * all_[baseline][figure] if baseline else factor
            verdict = f"{limit:.3g}: {'met' if ours[figure] <= limit else 'MISSED'}"
            if options == "data_dir" and title.startswith("set"):
                verdict = ""
            cells = " | ".join(f"{one[figure]:.3g}" for one in all_.values())
            print(f"| {count} | {keys} {options} | {title} | {cells} | {verdict} |", flush=True)


print("| processes | keys | figure | ours | earlier | Redis | ring | target |\n" + "|---" * 8 + "|")
with subprocess.Popen(["redis-server", "--save", ""], stdout=subprocess.DEVNULL) as server:
    try:
        time.sleep(0.5)
        for processes in sys.argv[3:] or ["2", "16", "100"]:
            compare(int(processes))
    finally:
        server.kill()
