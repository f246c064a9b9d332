"""Measures the time from a write until another process has read it. See README.md.

The program is `bench`, and harness.py has the usage.
"""

import sys
import time
from dataclasses import replace
from typing import Any

from clusters import ROOT, SECOND, Cluster, Load, Run, Setup
from harness import Figures, main, medians, part, row

COLUMNS = (
    "language | machines | processes | writers | rate | system | median, ms | 99 % | "
    "processor, µs | read | late, ms | ratio"
)
# The rates, each with the seconds of one run. A sweep ends when Redis takes `SATURATED_NS`.
SWEEP = {3: 2, 200: 0.4, 2_000: 0.3, 10_000: 0.3, 50_000: 0.3, 200_000: 0.2}
SATURATED_NS = 2e6
# Up to this rate, the clusters run at the same time, and their writes alternate. That gives each
# cluster more samples. At higher rates, whole runs alternate.
MAX_INTERLEAVED_RATE = 20

Results = dict[Setup, Figures]


def start(setups: list[Setup]) -> list[Cluster]:
    """Start the clusters. A first run opens their connections, and warms up the caches."""
    clusters = [Cluster(setup, is_redis_on_bridge=setup.machines > 1) for setup in setups]
    run_together(clusters, Load(rate=100, seconds=1))
    return clusters


def run_together(clusters: list[Cluster], load: Load) -> list[Figures]:
    """Make one run of each cluster. Their writes are spread evenly over each period."""
    first = time.monotonic_ns() + len(clusters) * SECOND // 20
    shift = int(SECOND / load.rate / len(clusters))
    runs = [
        Run(cluster, cluster.members[: cluster.setup.writers], load, first + turn * shift)
        for turn, cluster in enumerate(clusters)
    ]
    return [run.finish() for run in runs]


def measure(clusters: list[Cluster], load: Load, count: int = 3) -> Results:
    """Print and return the medians of `count` runs."""
    if load.rate <= MAX_INTERLEAVED_RATE:
        turns = [run_together(clusters, load) for _ in range(count)]
    else:
        turns = [[run_together([one], load)[0] for one in clusters] for _ in range(count)]
    runs = {one.setup: [turn[at] for turn in turns] for at, one in enumerate(clusters)}
    results = {setup: medians(runs[setup]) for setup in runs}
    redis = next((results[setup] for setup in results if setup.system == "redis"), None)
    for setup, found in results.items():
        read, ratio = f"{found['read']:.1%}", ""
        if not all(run["complete"] for run in runs[setup]):
            read += ", incomplete"
        if redis and found is not redis:
            ratio = ", ".join(f"{found[name] / redis[name]:.2f}x" for name in ("median", "p99"))
        fleet = setup.language, setup.machines, setup.processes, setup.writers
        times = found["median"] / 1e6, found["p99"] / 1e6, found["processor"] / 1e3
        row(*fleet, f"{load.rate:g}", setup, *times, read, found["late"] / 1e6, ratio)
    return results


def systems(setup: Setup) -> list[Setup]:
    return [setup, replace(setup, keys="shared"), replace(setup, system="redis")]


def meshes(setup: Setup) -> list[Setup]:
    return [replace(setup, system="streams"), replace(setup, system="tcp")]


def plot(name: str, setups: list[Setup], sweep: dict[int, Results]) -> None:
    # A single case has no plot, and runs without this package.
    from matplotlib.figure import Figure

    image = Figure(figsize=(10, 3.8), layout="constrained")
    titles = {"median": "Median", "p99": "99th percentile"}
    for panel, (figure, title) in zip(
        image.subplots(1, 2, sharey=True), titles.items(), strict=True
    ):
        panel.set(title=f"{title}, from write to read", xlabel="writes a second", ylabel="ms")
        for setup in setups:
            times = [results[setup][figure] / 1e6 for results in sweep.values()]
            panel.loglog(list(sweep), times, label=str(setup))
        panel.grid()
        panel.legend()
    (ROOT / "target/bench").mkdir(exist_ok=True)
    image.savefig(ROOT / "target/bench" / name)


@part(
    COLUMNS, [(2, 1), (2, 2), (10, 1), (10, 3), (10, 10), (50, 1), (50, 50), (100, 3), (100, 100)]
)
def rates(processes: int, writers: int) -> None:
    own, shared, redis = systems(Setup(processes=processes, writers=writers))
    clusters = start([own, shared, redis, replace(own, secret=True), replace(shared, secret=True)])
    sweep = {}
    for rate, seconds in SWEEP.items():
        sweep[rate] = measure(clusters, Load(rate, seconds))
        # At the lowest rates, the processes are cold.
        if len(sweep) > 2 and sweep[rate][redis]["median"] > SATURATED_NS:
            break
    plot(f"delivery-{writers}-of-{processes}.svg", [own, shared, redis], sweep)


@part(COLUMNS, [(2, 2), (4, 4), (8, 8), (4, 24), (24, 24), (1, 50)])
def machines(count: int, processes: int) -> None:
    setup = Setup(machines=count, processes=processes, writers=processes)
    clusters = start([*systems(setup), *meshes(setup)])
    for rate in (2_000, 4_000, 8_000) if count == 1 else (200, 700, 2_000):
        measure(clusters, Load(rate, seconds=1))


@part(COLUMNS, [(2, 2), (4, 4), (8, 8), (4, 24)])
def distance(count: int, processes: int) -> None:
    """Like `machines`, but each packet takes a millisecond."""
    setup = Setup(machines=count, processes=processes, writers=processes, delay_ms=1)
    clusters = start([*systems(setup), *meshes(setup)])
    for rate in 200, 700:
        measure(clusters, Load(rate, seconds=1))


@part(COLUMNS, [["python"], ["javascript"]])
def languages(language: str) -> None:
    if language == "javascript" and not (ROOT / "target/bench/node/installed").exists():
        print("SKIPPED: Node.js or its package redis is missing", file=sys.stderr)
        return
    measure(start(systems(Setup(language=language))), Load(rate=200, seconds=1.5))


@part(COLUMNS, [])
def single(names: str, *words: str) -> None:
    options: dict[str, Any] = {}
    for word in words:
        name, _, value = word.partition("=")
        options[name] = int(value) if value.isdigit() else value or True
    load = Load(float(options.pop("rate", 1_000)), float(options.pop("seconds", 2)))
    count = options.pop("runs", 1)
    assert min(load.rate, load.seconds, count) > 0, "rate, seconds and runs must be above 0"
    measure(start([Setup(system=name, **options) for name in names.split(",")]), load, count)


main()
