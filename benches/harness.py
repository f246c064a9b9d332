"""Runs the parts of a benchmark, and prints a table for each.

Usage: SCRIPT PROGRAM [PART...] runs all parts, or only these.
       SCRIPT PROGRAM PART ARGUMENT... runs a single case.

Each case has its own namespaces. When it ends, the kernel kills all that it has started.
"""

import os
import resource
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path

from namespaces import Machine, shell

if len(sys.argv) < 2:
    sys.exit(__doc__)

PROGRAM = sys.argv[1]
UNSHARE = ["unshare", "-rn", "--pid", "--fork", "--kill-child", "--mount-proc"]

Figures = dict[str, float]
Measure = Callable[..., None]
Case = Iterable[int | str]


@dataclass
class Part:
    measure: Measure
    columns: str
    cases: list[Case]


parts: dict[str, Part] = {}


def part(columns: str, cases: Iterable[Case] = ((),)) -> Callable[[Measure], Measure]:
    """Register a function that prints rows. It is called with the arguments of each case."""

    def register(measure: Measure) -> Measure:
        parts[measure.__name__] = Part(measure, columns, list(cases))
        return measure

    return register


def row(*cells: object) -> None:
    texts = (f"{cell:.2f}" if isinstance(cell, float) else str(cell) for cell in cells)
    print(f"| {' | '.join(texts)} |", flush=True)


def medians(runs: list[Figures]) -> Figures:
    return {name: statistics.median(run[name] for run in runs) for name in runs[0]}


def network(size: int, bridge: str = "br0") -> list[Machine]:
    shell(f"ip link add {bridge} up type bridge")
    return [Machine(number + 1, bridge) for number in range(size)]


def start_redis(*prefix: str) -> None:
    command = ["redis-server", "--protected-mode", "no", "--save", ""]
    subprocess.Popen([*prefix, *command], stdout=subprocess.DEVNULL)
    shell("timeout 30 sh -c 'until redis-cli ping; do sleep 0.1; done' >/dev/null 2>&1", *prefix)


def resident_mb(pid: int | str = "self") -> float:
    pages = int(Path(f"/proc/{pid}/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE") / 1e6


def processor_ns(pid: int) -> int:
    threads = Path(f"/proc/{pid}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads)


def print_tables(chosen: dict[str, list[Case]]) -> None:
    """Run these cases of each part. If one fails, the others still run."""
    failed, load = [], os.getloadavg()[0]
    for name, cases in chosen.items():
        columns = parts[name].columns
        print(f"\n| {columns} |\n" + "|---" * len(columns.split("|")) + "|", flush=True)
        for case in cases:
            words = [name, *map(str, case)]
            if subprocess.call([*UNSHARE, sys.executable, *sys.argv[:2], "--inside", *words]):
                failed.append(" ".join(words))
    print(f"\nLoad of the machine: {load:.1f} before, {os.getloadavg()[0]:.1f} after.")
    if failed:
        sys.exit(f"These cases have failed: {failed}")


def main() -> None:
    match sys.argv[2:]:
        case ["--inside", name, *words]:
            shell("ip link set lo up")
            # The largest cases have over a thousand pipes.
            _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
            resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
            parts[name].measure(*(int(word) if word.isdigit() else word for word in words))
        case names if set(names) <= set(parts):
            print_tables({name: parts[name].cases for name in names or parts if parts[name].cases})
        case [name, *words] if name in parts:
            print_tables({name: [words]})
        case _:
            sys.exit(f"The parts are: {' '.join(parts)}")
