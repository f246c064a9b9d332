"""Threads that share a host or a stream. No test measures time."""

import gc
import itertools
import sys
import threading
import time
from collections.abc import Callable, Iterator
from functools import partial

import pytest
from common import exchange, repeating, run_concurrently, state, wait_until

import plasmid

THREADS = 8


@pytest.fixture(autouse=True)
def frequent_switches() -> Iterator[None]:
    """Let the interpreter switch between threads as often as it can."""
    before = sys.getswitchinterval()
    sys.setswitchinterval(1e-6)
    yield
    sys.setswitchinterval(before)


def run_round(first: plasmid.Host, second: plasmid.Host) -> None:
    stream, responder = first.create_stream(mode="push-pull"), second.exchange()
    while not stream.finished:
        responder.receive(stream.transmit())
        stream.receive(responder.transmit())


def test_many_threads_can_use_a_host() -> None:
    host = plasmid.Host("shared")
    rounds = 100

    def use(number: int) -> None:
        peer = plasmid.Host(f"peer {number}")
        versions = []
        for count in range(rounds):
            versions.append(host.set(f"{number} {count}", count))
            assert host[f"{number} {count}"] == str(count)
            peer["count"] = count
            exchange(peer, host)
            assert host.get("count", participant=f"peer {number}") == str(count)
            assert host.max_version() >= versions[-1]
            participants = host.participants()
            assert participants == sorted(participants)
            assert len(list(host)) >= count
            assert len(host.updates()) >= len(host.history(f"{number} 0"))
            repr(host)
        assert versions == sorted(set(versions))

    run_concurrently(*(lambda number=number: use(number) for number in range(THREADS)))
    assert host.max_version() == len(host) == THREADS * rounds
    assert [version for version, _, _ in host.updates()] == [*range(1, THREADS * rounds + 1)]
    assert len(host.participants()) == THREADS + 1
    assert host.conflicts == host.skipped == 0


def test_a_reader_follows_while_others_write() -> None:
    host = plasmid.Host("shared")
    rounds = 200
    cursor: bytes | None = None
    mirror: dict[str | None, str | None] = {}

    def write(number: int) -> None:
        for count in range(rounds):
            host.set(f"{number} {count % 7}", count, ttl_ms=1)
            with host.batch() as batch:
                batch.set(f"{number} a", count)
                batch.set(f"{number} b", count)
            host.delete(f"{number} {count % 5}")
            if count % 50 == 0:
                host.compact()
                host.tick(1_700_000_000_000 + count)
                assert plasmid.Host.restore(host.snapshot()).max_version() >= batch.version

    def read_page() -> int:
        nonlocal cursor
        changes, cursor = host.changes(cursor, limit=10)
        for change in changes:
            if change.kind == "set":
                mirror[change.key] = change.value
            elif change.kind == "delete":
                mirror.pop(change.key, None)
            elif change.kind == "replace":
                mirror.clear()
        for number in range(THREADS):
            # A reader never sees only a part of a batch.
            assert mirror.get(f"{number} a") == mirror.get(f"{number} b")
        return len(changes)

    with repeating(read_page):
        run_concurrently(*(partial(write, number) for number in range(THREADS)))
    wait_until(lambda: read_page() == 0)
    assert mirror == dict(host)


def test_many_threads_can_fill_a_batch() -> None:
    host = plasmid.Host("a")
    with host.batch() as batch:

        def fill(number: int) -> None:
            for count in range(100):
                batch.set(f"{number} {count}", count)
                assert len(batch) > count

        run_concurrently(*(lambda number=number: fill(number) for number in range(THREADS)))
    assert batch.version == host.max_version() == 1
    assert len(host) == THREADS * 100


def test_concurrent_rounds_in_opposite_directions_do_not_deadlock() -> None:
    hosts = [plasmid.Host(number) for number in range(4)]

    def exchange_streams(first: plasmid.Host, second: plasmid.Host) -> None:
        for count in range(100):
            first[count] = count
            run_round(first, second)

    pairs = [(hosts[i], hosts[j]) for i in range(4) for j in range(4) if i != j]
    run_concurrently(*(lambda pair=pair: exchange_streams(*pair) for pair in pairs))
    for host in hosts:
        for other in hosts:
            exchange(host, other)
    for host in hosts:
        exchange(host, hosts[0])
    assert all(state(host) == state(hosts[0]) for host in hosts)


def test_the_garbage_collector_can_use_a_host_during_a_call() -> None:
    host = plasmid.Host("a")
    for key in range(100):
        host[key] = key
    seen = []

    class Cycle:
        def __init__(self) -> None:
            self.me = self

        def __del__(self) -> None:
            seen.append(host.get(7))

    def use() -> None:
        for _ in range(300):
            Cycle()
            assert len(host.items()) == 100
            host.receive(host.initiate())

    before = gc.get_threshold()
    gc.set_threshold(1)
    try:
        run_concurrently(*[use] * THREADS)
    finally:
        gc.set_threshold(*before)
    gc.collect()
    assert seen == ["7"] * (300 * THREADS)


def test_threads_read_and_write_during_long_rounds() -> None:
    """Readers never see a part of a batch, and no write is lost."""
    peers, keys = 100, 40
    holder = plasmid.Host("holder")
    for number in range(peers):
        peer = plasmid.Host(f"peer {number}")
        for key in range(0, keys, 2):
            with peer.batch() as batch:
                batch.set(key, "one of a pair")
                batch.set(key + 1, "the other of the two")
        exchange(holder, peer)
    newcomers = [plasmid.Host(f"newcomer {number}") for number in range(5)]
    host = newcomers[0]
    reads, writes = itertools.count(), itertools.count()
    written: dict[str, int] = {}

    def read() -> None:
        here, peer = host, f"peer {next(reads) % peers}"
        seen = here.items(peer)
        assert len(seen) % 2 == 0
        assert len(here.updates(peer)) >= len(seen)
        assert len(here.participants()) >= 1 + bool(seen)
        value = here.get(0, participant=peer)
        assert value is None or here.get(1, participant=peer) is not None

    def write() -> None:
        here, count = host, next(writes)
        version = here.set("count", count)
        assert here.get("count") == str(count)
        assert here.max_version() >= version > written.get(here.id, 0)
        written[here.id] = version

    with repeating(read), repeating(read), repeating(write):
        for host in newcomers:
            for _ in range(3):
                run_round(host, holder)
    for one in newcomers:
        exchange(one, holder)
        exchange(one, holder)
        assert all(len(one.keys(f"peer {number}")) == keys for number in range(peers))
        assert one.skipped == 0
    for one in newcomers:
        exchange(one, holder)
        assert state(one) == state(holder)


def large_host(auto_compact: bool = True) -> plasmid.Host:
    full = plasmid.Host("full", auto_compact=auto_compact)
    for key in range(20_000):
        full[key] = "x" * 100
    return full


def receive() -> Callable[[], object]:
    message = large_host().receive(plasmid.Host("empty").initiate())
    return lambda: plasmid.Host("reader").receive(message)


def restore() -> Callable[[], object]:
    snapshot = large_host().snapshot()
    return lambda: plasmid.Host.restore(snapshot)


def compact() -> Callable[[], object]:
    host = large_host(auto_compact=False)
    for key in range(20_000):
        host.delete(key)
    return host.compact


@pytest.mark.parametrize(
    "prepare",
    [
        receive,
        restore,
        compact,
        lambda: large_host().snapshot,
        lambda: partial(large_host().changes, limit=2**64 - 1),
        lambda: large_host().items,
    ],
    ids=["receive", "restore", "compact", "snapshot", "changes", "items"],
)
def test_other_threads_run_during_long_calls(prepare: Callable[[], Callable[[], object]]) -> None:
    # A thread now runs until it releases the GIL voluntarily.
    sys.setswitchinterval(1000)
    is_inside = False
    was_seen = threading.Event()

    def watch() -> None:
        # Preemption is disabled. So this is only true if `work` releases the GIL.
        if is_inside:
            was_seen.set()
        time.sleep(0.001)

    def is_seen_in_a_call() -> bool:
        nonlocal is_inside
        work = prepare()
        is_inside = True
        work()
        is_inside = False
        return was_seen.is_set()

    # On a busy machine, the other thread can miss a call.
    with repeating(watch):
        wait_until(is_seen_in_a_call)


def test_a_second_thread_on_a_stream_gets_a_busy_error() -> None:
    full = plasmid.Host("full")
    for key in range(2000):
        full[key] = "x" * 100
    receiving = interrupted = plasmid.Host("idle").create_stream()

    def is_busy(call: Callable[[], object]) -> bool:
        try:
            call()
        except plasmid.BusyError:
            return True
        return False

    def receive_all() -> None:
        nonlocal receiving
        host = plasmid.Host("reader")
        stream, responder = host.create_stream(), full.exchange()
        responder.receive(stream.transmit())
        receiving, data = stream, responder.transmit()
        while is_busy(partial(stream.receive, data)):
            pass  # Nothing has changed, so try again.
        assert host.max_version("full") == 2000

    def count_rounds() -> int:
        nonlocal interrupted
        interrupted = receiving
        return interrupted.rounds

    # The other thread never pauses, so even a single core interrupts it within some `receive`.
    with repeating(receive_all):
        wait_until(lambda: is_busy(count_rounds))
    # The other thread's `receive` has succeeded, and the stream still works.
    assert interrupted.rounds == 1
