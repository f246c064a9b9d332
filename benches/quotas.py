"""Measures totals beside the INCR of Redis. See README.md.

The program is built from peers/c/totals.c, and harness.py has the usage.
"""

import bisect
import ctypes
import itertools
import logging
import multiprocessing
import multiprocessing.connection
import os
import random
import signal
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable
from multiprocessing.synchronize import Barrier
from pathlib import Path
from typing import Any

import line
from harness import PROGRAM, main, network, part, resident_mb, row, start_redis
from limits.storage import storage_from_string
from limits.strategies import STRATEGIES
from limits.util import parse
from namespaces import Machine, shell

import plasmid
import plasmid.limits

HOUR_MS, LIMIT, CLIENTS = 3_600_000, 100, 1000
RECYCLING_SECONDS = int(os.environ.get("SECONDS_OF_RECYCLING", "3600"))
Samples = list[tuple[float, int]]
SECRET = plasmid.new_secret()
CLONE_NEWNET, CLONE_NEWUTS = 0x40000000, 0x04000000
# The last worker of each run warns that it loses its totals.
logging.getLogger("plasmid").setLevel(logging.ERROR)
forks = multiprocessing.get_context("fork")


def in_workers(count: int, work: Callable[..., Any], *arguments: object) -> list[Any]:
    """Run `work(number, barrier, *arguments)` in so many processes, and return the results."""
    barrier = forks.Barrier(count)
    results: multiprocessing.SimpleQueue[Any] = forks.SimpleQueue()

    def run(number: int) -> None:
        results.put((number, work(number, barrier, *arguments)))
        signal.pause()

    workers = [forks.Process(target=run, args=[number], daemon=True) for number in range(count)]
    for worker in workers:
        worker.start()
    found = [result for _, result in sorted(results.get() for _ in workers)]
    for worker in workers:
        worker.kill()
        worker.join()
    return found


def start_node(machine: Machine | None = None) -> "plasmid.Node[str]":
    if machine:
        for kind, flag in ("net", CLONE_NEWNET), ("uts", CLONE_NEWUTS):
            with Path(f"/proc/{machine.pid}/ns/{kind}").open() as file:
                assert ctypes.CDLL(None).setns(file.fileno(), flag) == 0
    node = (
        plasmid.Node("totals", seeds=["10.9.0.1"], secrets=[SECRET])
        if machine
        else plasmid.Node("totals")
    )
    node.wait_ready()
    return node


@part(
    "workers | totals | a second | median, µs | Redis | mean | Redis | done | Redis",
    itertools.product((1, 4, 16), (10, 100_000), (2000, 0)),
)
def adds(*case: int) -> None:
    start_redis()
    outputs = (
        subprocess.check_output([PROGRAM, system, *map(str, case)], text=True).split()
        for system in ("plasmid", "redis")
    )
    row(*case, *itertools.chain(*zip(*outputs, strict=True)))


def time_hits(_: int, barrier: Barrier, uri: str, strategy: str, pause: float) -> float:
    limiter = STRATEGIES[strategy](storage_from_string(uri))
    limit, times = parse("1000000/minute"), []
    limiter.hit(limit, "first")
    barrier.wait()
    end = time.monotonic() + 1
    while (began := time.monotonic()) < end:
        limiter.hit(limit, str(random.randrange(1000)))
        times.append(time.monotonic() - began)
        if pause:
            time.sleep(pause)
    return statistics.median(times) * 1e6


@part(
    "strategy | workers | a second | median, µs | Redis | ratio",
    itertools.product(("fixed-window", "sliding-window-counter"), (1, 4, 16), (1000, 0)),
)
def hits(strategy: str, workers: int, rate: int) -> None:
    start_redis()
    ours, peer = (
        statistics.median(in_workers(workers, time_hits, uri, strategy, rate and workers / rate))
        for uri in ("plasmid://totals", "redis://localhost")
    )
    row(strategy, workers, rate, ours, peer, ours / peer)


def race(number: int, barrier: Barrier, machines: list[Machine], pause: float) -> list[int]:
    """Count the hits that this worker admits under each of twenty limits."""
    totals, admitted = start_node(machines[number % len(machines)]).totals("hits/"), []
    barrier.wait()
    time.sleep(3)
    for name in range(20):
        barrier.wait()
        began, count = time.monotonic() + random.random() * pause, 0
        while True:
            if pause:
                time.sleep(max(0, began + count * pause - time.monotonic()))
            if totals.add(name, 1, HOUR_MS) > LIMIT:
                break
            count += 1
        admitted.append(count)
    return admitted


@part(
    "machines | delay, ms | hits a second | median excess | worst",
    [(1, 0, 0), (2, 0, 2000), (2, 10, 500), (2, 10, 2000), (2, 50, 500)],
)
def excess(size: int, delay_ms: int, rate: int) -> None:
    machines = network(size)
    if delay_ms:
        shell(f"ip link add br1 up type bridge; ip link set {machines[1].link} master br1")
        line.start(delay_ms / 1000)
    admitted = in_workers(4, race, machines, rate and 4 / rate)
    over = [sum(counts) - LIMIT for counts in zip(*admitted, strict=True)]
    row(size, delay_ms, rate, statistics.median_low(over), max(over))


def flood(number: int, barrier: Barrier, machines: list[Machine]) -> tuple[Samples, list[float]]:
    """Add at full speed. The low half of the total counts the adds of the first machine."""
    totals, amount = start_node(machines[number % 2]).totals("hits/"), 1 << 32 * (number % 2)
    samples, sizes = [], []
    barrier.wait()
    time.sleep(3)
    for _ in range(2):
        end = time.monotonic() + 5
        while (now := time.monotonic()) < end:
            samples.append((now, totals.get("hot") % (1 << 32)))
            for _ in range(1000):
                totals.add("hot", amount, HOUR_MS)
        sizes.append(resident_mb())
    return samples, [*sizes, sum(divmod(totals.get("hot"), 1 << 32)) // 10]


@part("workers | median lag, ms | 99 % | MB at 5 s | at 10 s | adds/s", [[2], [4], [8], [16]])
def hot(workers: int) -> None:
    found = in_workers(workers, flood, network(2))
    near, far = (sorted(itertools.chain(*(it[0] for it in found[at::2]))) for at in (0, 1))
    counts = list(itertools.accumulate((count for _, count in near), max))
    # A sample lags since the first machine has counted more.
    since = ((at, bisect.bisect_right(counts, count)) for at, count in far)
    lags = sorted(max(0, at - near[n][0]) * 1000.0 for at, n in since if n < len(near))
    row(workers, lags[len(lags) // 2], lags[len(lags) * 99 // 100], *found[1][1])


def serve() -> None:
    with start_node() as node:
        totals = node.totals("hits/")
        for _ in range(400):
            totals.add(random.randrange(1000), 1, 60_000)
            time.sleep(0.005)
        if random.random() < 0.25:
            os.kill(os.getpid(), signal.SIGKILL)


def observe() -> None:
    node, traffic, period = start_node(), 0, RECYCLING_SECONDS / 6
    for step in range(1, 7):
        time.sleep(period)
        stats = node.stats()
        before, traffic = traffic, stats["bytes_in"] + stats["bytes_out"]
        state_mb, rate = stats["memory_bytes"] / 1e6, (traffic - before) / period / 1000
        row(round(step * period), resident_mb(), state_mb, rate)


@part("seconds | resident MB | state, MB | traffic, KB/s")
def recycling() -> None:
    observer = forks.Process(target=observe)
    observer.start()
    while observer.is_alive():
        if len(forks.active_children()) < 5:
            forks.Process(target=serve, daemon=True).start()
        time.sleep(0.1)


def serve_quota(directory: str, is_killed: bool) -> None:
    with plasmid.Node("totals", data_dir=directory) as node:
        node.wait_ready()
        totals = node.totals("quota/")
        for client in random.sample(range(CLIENTS), CLIENTS):
            totals.add(f"LIMITER/client{client}/index/100000/1/month", 1, 30 * 24 * HOUR_MS)
        if is_killed:
            os.kill(os.getpid(), signal.SIGKILL)


def inspect_quota(_: int, __: Barrier, directory: str, expected: int) -> list[float]:
    """Start alone in the directory, which merges its files."""
    began = time.monotonic()
    with plasmid.Node("totals", data_dir=directory) as node:
        start_ms, totals = (time.monotonic() - began) * 1000, node.totals("quota/")
        counts = [totals.get(name) for name in totals.names()]
        assert counts == [expected] * CLIENTS, f"{set(counts)} instead of {expected}"
        size = sum(file.stat().st_size for file in Path(directory).iterdir())
        return [node.stats()["shares"], size / 1e6, start_ms, resident_mb()]


@part("workers so far | shares | directory, MB | start, ms | resident MB")
def quota() -> None:
    with tempfile.TemporaryDirectory() as directory:
        for number in range(1, 2001):
            while len(running := forks.active_children()) == 4:
                multiprocessing.connection.wait([worker.sentinel for worker in running])
            forks.Process(target=serve_quota, args=[directory, number % 4 == 0]).start()
            if number in (20, 200, 1000, 2000):
                for worker in forks.active_children():
                    worker.join()
                row(number, *in_workers(1, inspect_quota, directory, number)[0])


main()
