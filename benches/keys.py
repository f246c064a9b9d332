"""Compares shared keys with own keys, and reads with a hash map and with Redis. See README.md.

Usage: keys.py PROGRAM, in a network namespace. The program is built from peers/c/keys.cpp.
"""

import json
import statistics
import subprocess
import sys
import time

SIZES = 6_000, 60_000, 600_000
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


def run(kind: str, size: int) -> dict[str, float]:
    return dict(json.loads(subprocess.check_output([sys.argv[1], kind, str(size)])))


def redis_get() -> float:
    """Returns the microseconds of one GET over loopback."""
    with subprocess.Popen(["redis-server", "--save", ""], stdout=subprocess.DEVNULL) as server:
        try:
            time.sleep(0.5)
            options = ["-c", "1", "-n", "20000", "-d", "64", "-t", "set,get", "--csv"]
            lines = subprocess.check_output(["redis-benchmark", *options], text=True).splitlines()
        finally:
            server.kill()
    return 1e6 / float(lines[-1].split('"')[3])


print("| keys | figure | own | shared | hash map | ratio |\n" + "|---" * 6 + "|")
for size in SIZES:
    runs = [{kind: run(kind, size) for kind in KINDS} for _ in range(RUNS)]
    for figure, title, baseline in FIGURES:
        kinds = [kind for kind in KINDS if figure in runs[0][kind]]
        medians = {kind: statistics.median(one[kind][figure] for one in runs) for kind in kinds}
        cells = [f"{medians[kind]:.1f}" if kind in medians else "" for kind in KINDS]
        ratio = medians["shared"] / medians[baseline]
        print(f"| {size} | {title} | {' | '.join(cells)} | {ratio:.2f} x {baseline} |")
print(f"\nA GET from Redis takes {redis_get():.0f} µs.")

print("\n| other keys | list 10 keys, ns | set, ns | with 10 idle views |\n" + "|---" * 4 + "|")
for size in 1_000, 50_000, 500_000:
    views = [run("view", size) for _ in range(RUNS)]
    medians = {figure: statistics.median(one[figure] for one in views) for figure in views[0]}
    print("| {} | {list:.0f} | {set:.0f} | {slowdown:.2f} x |".format(size, **medians))
