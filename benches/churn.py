"""Shows whether memory and disk stay flat while keys and workers come and go. See README.md.

Usage: churn.py SECONDS, in a network namespace, with plasmid installed.
"""

import contextlib
import itertools
import json
import os
import random
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

import plasmid

# The first workers run for the whole time. One of the others is replaced every few seconds.
STEADY, RECYCLED, RECYCLE_SECONDS = 2, 2, 3
# The steps of each worker in a second. A step writes a value with a TTL, or sets and deletes a key.
RATE = 80
SIZES = {100: 85, 10_000: 13, 100_000: 2}
MAX_TTL_MS = 40_000
REPORTS = 12
MIB = 1 << 20


def resident_bytes() -> int:
    return int(Path("/proc/self/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def write(node: plasmid.Node[str]) -> None:
    rng, start = random.Random(), time.monotonic()
    with contextlib.suppress(plasmid.ClosedError, plasmid.LeftError):
        for step in itertools.count():
            time.sleep(max(0, start + step / RATE - time.monotonic()))
            key = f"{os.getpid()}/{step}"
            if rng.random() < 0.75:
                [size] = rng.choices(list(SIZES), list(SIZES.values()))
                node.shared.set(f"cache/{key}", "x" * size, rng.randint(1, MAX_TTL_MS))
            else:
                node.shared.set(f"job/{key}", "running")
                node.shared.delete(f"job/{key}")


def work(directory: str) -> None:
    """Answers each line of the input with the figures of this worker."""
    with plasmid.Node("churn", data_dir=directory) as node:
        node.wait_ready()
        idle = resident_bytes()
        resets: list[plasmid.Change[str]] = []
        changes = node.changes(prefix="session")

        def follow() -> None:
            resets.extend(change for change in changes if change.kind == "reset")

        threading.Thread(target=follow, daemon=True).start()
        for line in sys.stdin:
            if line == "start\n":
                node.shared.set("session", "kept", 7 * 24 * 3600 * 1000)
            elif line == "write\n":
                threading.Thread(target=write, args=[node], daemon=True).start()
            figures = {"idle": idle, "resident": resident_bytes(), "resets": len(resets)}
            figures |= {"state": node.stats()["memory_bytes"], "has": "session" in node.shared}
            print(json.dumps(figures), flush=True)


class Worker:
    def __init__(self, directory: str) -> None:
        command, pipe = [sys.executable, __file__, "work", directory], subprocess.PIPE
        self.process = subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True)

    def ask(self, line: str = "") -> dict[str, int]:
        assert self.process.stdin
        assert self.process.stdout
        print(line, file=self.process.stdin, flush=True)
        return dict(json.loads(self.process.stdout.readline()))

    def end(self, is_killed: bool = False) -> None:
        if is_killed:
            self.process.kill()
        self.process.communicate()


def disk_bytes(directory: str) -> int:
    total = 0
    for path in Path(directory).rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size
    return total


def run(seconds: int, directory: str) -> bool:
    workers = [Worker(directory) for _ in range(STEADY + RECYCLED)]
    for worker in workers:
        worker.ask("start")
    for worker in workers:
        worker.ask("write")
    start, started, faults = time.monotonic(), 0, 0
    print("| Minute | Workers so far | State | Resident, above idle | Directory | Faults |")
    for report in range(1, REPORTS + 1):
        samples = []
        while time.monotonic() < start + seconds * report / REPORTS:
            time.sleep(RECYCLE_SECONDS)
            started += 1
            ending = workers.pop(STEADY)
            faults += ending.ask()["resets"]
            ending.end(is_killed=started % 4 == 0)
            workers.append(Worker(directory))
            faults += not workers[-1].ask("write")["has"]
            steady = [worker.ask() for worker in workers[:STEADY]]
            above = max(one["resident"] - one["idle"] for one in steady)
            samples.append((steady[0]["state"], above, disk_bytes(directory)))
        means = [f"{sum(row) / len(row) / MIB:.0f} MiB" for row in zip(*samples, strict=True)]
        total = faults + sum(one["resets"] for one in steady)
        minute = round((time.monotonic() - start) / 60)
        print(f"| {minute} | {started} | {' | '.join(means)} | {total} |", flush=True)
    for worker in workers:
        worker.end()
    return total == 0


if __name__ == "__main__":
    if sys.argv[1] == "work":
        work(sys.argv[2])
    else:
        with tempfile.TemporaryDirectory() as temporary:
            sys.exit(not run(int(sys.argv[1]), temporary))
