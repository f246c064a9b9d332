"""Compares shared keys with own keys, and reads with a hash map and with Redis. See README.md.

The program is built from peers/c/keys.cpp, and harness.py has the usage.
"""

import json
import subprocess

from harness import PROGRAM, Figures, main, medians, part, row, start_redis

KINDS = "own", "shared", "map"
RUNS = 5

# Each figure, its title, and the kind that shared keys are compared with.
FIGURES = [
    ("memory", "bytes for a key, at its writer", "own"),
    ("copy", "the same at a reader", "own"),
    ("insert", "insert, ns", "own"),
    ("get", "get of any key, ns", "own"),
    ("join", "a new process has all keys, ms", "own"),
    ("stall", "its longest get meanwhile, ms", "own"),
    ("hot", "get of a hot key, ns", "map"),
    ("threads", "the same in 2 threads", "map"),
]


def run(kind: str, size: int) -> Figures:
    return dict(json.loads(subprocess.check_output([PROGRAM, kind, str(size)])))


@part("keys | figure | own | shared | hash map | ratio", [[6_000], [60_000], [600_000]])
def maps(size: int) -> None:
    runs = [{kind: run(kind, size) for kind in KINDS} for _ in range(RUNS)]
    found = {kind: medians([one[kind] for one in runs]) for kind in KINDS}
    for figure, title, baseline in FIGURES:
        cells = [found[kind].get(figure, "") for kind in KINDS]
        ratio = found["shared"][figure] / found[baseline][figure]
        row(size, title, *cells, f"{ratio:.2f} x {baseline}")


@part("a GET from Redis over loopback, µs")
def redis() -> None:
    start_redis()
    options = ["-c", "1", "-n", "20000", "-d", "64", "-t", "set,get", "--csv"]
    lines = subprocess.check_output(["redis-benchmark", *options], text=True).splitlines()
    row(1e6 / float(lines[-1].split('"')[3]))


@part("other keys | list 10, ns | set, ns | x with 10 idle views", [[1_000], [50_000], [500_000]])
def views(size: int) -> None:
    found = medians([run("view", size) for _ in range(RUNS)])
    row(size, found["list"], found["set"], found["slowdown"])


main()
