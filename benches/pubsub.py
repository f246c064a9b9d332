"""Measures messages beside the pub/sub of Redis. See README.md.

The program is built from peers/c/messages.c, and harness.py has the usage.
"""

import itertools
import multiprocessing
import os
import signal
import statistics
import subprocess
import time
from collections.abc import Iterator
from multiprocessing.synchronize import Barrier
from typing import Any

import redis
from harness import PROGRAM, main, part, resident_mb, row, start_redis

import plasmid

BURST, READERS, FLOOD_SECONDS = 100_000, 4, 60
VALUE = os.urandom(100)
forks = multiprocessing.get_context("fork")


def in_c(system: str, *numbers: int) -> list[float]:
    """Return the median delay in ms, the whole time in s, and the number of missing messages."""
    output = subprocess.check_output([PROGRAM, system, *map(str, numbers)])
    return [float(word) for word in output.split()]


def start_node() -> "plasmid.Node[bytes]":
    node = plasmid.Node("messages", encoding="bytes")
    node.wait_ready()
    return node


def read_burst(system: str, barrier: Barrier, missing: "multiprocessing.Queue[int]") -> None:
    values: Iterator[object]
    if system == "plasmid":
        node = start_node()
        values = (one.value for one in node.messages() if one.kind == "message")
    else:
        subscription: Any = redis.Redis().pubsub()
        subscription.subscribe("t")
        subscription.get_message(timeout=None)
        values = (one["data"] for one in subscription.listen())
    barrier.wait()
    missing.put(BURST - 1 - sum(1 for _ in iter(values.__next__, b"last")))
    barrier.wait()


def in_python(system: str) -> list[float]:
    barrier = forks.Barrier(READERS + 1)
    missing: multiprocessing.Queue[int] = forks.Queue()
    for _ in range(READERS):
        forks.Process(target=read_burst, args=[system, barrier, missing]).start()
    node = start_node() if system == "plasmid" else None
    client: Any = redis.Redis() if system == "redis" else redis.Redis().pipeline(transaction=False)
    send = node.broadcast if node else client.publish
    barrier.wait()
    time.sleep(1)
    began = time.monotonic()
    for sent in range(1, BURST + 1):
        send("t", b"last" if sent == BURST else VALUE)
        if system == "pipeline" and sent % 1000 == 0:
            client.execute()
    lost = sum(missing.get() for _ in range(READERS))
    seconds = time.monotonic() - began
    barrier.wait()
    for child in forks.active_children():
        child.join()
    if node:
        node.close()
    return [0, seconds, lost]


@part("processes | bytes | a second | ours, ms | Redis | ratio", [[2], [10], [50]])
def delivery(processes: int) -> None:
    start_redis()
    for size, rate in (100, 200), (100, 2000), (10_000, 200), (100_000, 50):
        case = processes - 1, size, rate, rate
        ours, peer = (in_c(system, *case)[0] for system in ("plasmid", "redis"))
        row(processes, size, rate, ours, peer, ours / peer)


@part(
    "language | system | seconds | missing",
    itertools.product(["C", "Python"], ["plasmid", "redis", "pipeline"]),
)
def burst(language: str, system: str) -> None:
    start_redis()
    runs = [
        in_c(system, READERS, len(VALUE), 0, BURST) if language == "C" else in_python(system)
        for _ in range(1 if system == "redis" else 5)
    ]
    _, seconds, missing = zip(*runs, strict=True)
    row(language, system, statistics.median(seconds), int(max(missing)))


def never_read(barrier: Barrier) -> None:
    with start_node() as node, node.messages():
        barrier.wait()
        signal.pause()


@part("seconds | sent | sender, MB | stuck reader | stopped one")
def flood() -> None:
    barrier = forks.Barrier(3)
    readers = [forks.Process(target=never_read, args=[barrier]) for _ in range(2)]
    for reader in readers:
        reader.start()
    with start_node() as node:
        barrier.wait()
        pids = [os.getpid(), *(reader.pid or 0 for reader in readers)]
        os.kill(pids[2], signal.SIGSTOP)
        began, sent = time.monotonic(), 0
        for seconds in range(10, FLOOD_SECONDS + 1, 10):
            while time.monotonic() < began + seconds:
                node.broadcast("t", VALUE)
                sent += 1
            row(seconds, sent, *map(resident_mb, pids))
        for reader in readers:
            reader.kill()


main()
