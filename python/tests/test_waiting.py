"""`plasmid.Changes` waits for changes, and `Host.wait_seen` for other hosts."""

import asyncio
import signal
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Any

import pytest
from common import TIMEOUT, exchange, pump, repeating, run_concurrently, until, wait_until

import plasmid


@contextmanager
def two_signals(is_ready: Callable[[], bool], is_handled: Callable[[], bool]) -> Iterator[None]:
    """Send SIGUSR1 to this process after `is_ready`, and then SIGINT after `is_handled`."""

    def send() -> None:
        for number, is_due in (signal.SIGUSR1, is_ready), (signal.SIGINT, is_handled):
            wait_until(is_due)
            time.sleep(0.05)  # The main thread starts to wait meanwhile.
            signal.pthread_kill(threading.main_thread().ident or 0, number)

    thread = threading.Thread(target=send)
    thread.start()
    try:
        yield
    finally:
        thread.join()


def rounds(a: plasmid.Host, b: plasmid.Host) -> AbstractContextManager[None]:
    """Let two hosts gossip over one connection, in another thread."""
    stream = a.create_stream(one_round=False, mode="push-pull")
    responder = b.exchange(one_round=False)

    def gossip() -> None:
        stream.gossip()
        pump(stream, responder)

    return repeating(gossip)


def test_a_loop_gets_every_change_until_the_host_is_closed() -> None:
    host = plasmid.Host("a")
    host["first"] = 0
    seen: list[str | None] = []

    def follow() -> None:
        seen.extend(change.key for change in plasmid.Changes(host))

    def write() -> None:
        for number in range(200):
            host[number] = "v"
        host.close()

    run_concurrently(follow, write)
    assert seen[:2] == [None, "first"]
    # A key that is written between two pages of one read may be reported twice.
    assert set(seen[2:]) == set(map(str, range(200)))
    # The changes of a closed host can still be read. Without a writer, none comes twice.
    assert len(list(plasmid.Changes(host))) == 202


def test_a_reader_continues_from_its_cursor() -> None:
    host = plasmid.Host("a")
    for number in range(100):
        host[number] = "v"
    changes = plasmid.Changes(host)
    before = [next(changes) for _ in range(80)]
    host.close()
    after = list(plasmid.Changes(host, changes.cursor))
    assert {change.key for change in before + after} == {None, *map(str, range(100))}
    assert len(after) < 50
    only = plasmid.Changes(host, prefix="9", participant="a")
    assert [change.key for change in only] == [None, "9", *map(str, range(90, 100))]


def test_control_c_interrupts_a_wait() -> None:
    host = plasmid.Host("a")
    host["k"] = "v"
    signal.signal(signal.SIGUSR1, lambda *_: host.set("signal", "v"))
    # A signal handler that raises no exception does not interrupt the wait.
    seen: list[str | None] = []
    signals = two_signals(lambda: "k" in seen, lambda: "signal" in seen)
    with pytest.raises(KeyboardInterrupt), signals:
        for change in plasmid.Changes(host):
            seen.append(change.key)
    assert seen == [None, "k", "signal"]
    del host["signal"]
    with pytest.raises(KeyboardInterrupt), two_signals(lambda: True, lambda: "signal" in host):
        host.wait_seen()


async def test_async_for_waits_in_the_event_loop() -> None:
    host = plasmid.Host("a")
    seen: list[str | None] = []

    async def follow() -> None:
        async for change in plasmid.Changes(host):
            seen.append(change.key)

    readers = [asyncio.create_task(follow()) for _ in range(3)]
    cancelled = asyncio.create_task(follow())
    for number in range(3):
        host[number] = "v"
        await until(lambda: seen.count(str(number)) >= 4)  # noqa: B023
    cancelled.cancel()
    with pytest.raises(asyncio.CancelledError):
        await cancelled
    await asyncio.to_thread(host.close)
    async with asyncio.timeout(TIMEOUT):
        await asyncio.gather(*readers)
    assert seen.count(None) == 4


READERS: dict[str, Callable[[plasmid.Host], Any]] = {
    "changes": lambda host: plasmid.Changes(host, host.changes()[1]),
    "diffs": lambda host: host.live("").diffs(),
    "messages": lambda host: host.messages(),
}


@pytest.mark.parametrize("users", ["tasks", "threads", "event loops"])
@pytest.mark.parametrize("kind", READERS)
async def test_loops_can_share_an_iterator(kind: str, users: str) -> None:
    host = plasmid.Host("a")
    reader = READERS[kind](host)

    async def step() -> object:
        return await anext(reader, None)

    def start() -> asyncio.Task[Any]:
        if users == "tasks":
            return asyncio.create_task(step())
        if users == "threads":
            return asyncio.create_task(asyncio.to_thread(next, reader, None))
        return asyncio.create_task(asyncio.to_thread(asyncio.run, step()))

    waiting = {start() for _ in range(4)}
    async with asyncio.timeout(TIMEOUT):
        await until(lambda: len(reader._handles) == 4)
        for key in "kl":
            host[key] = "v"
            host.broadcast(key, "v")
            [done], waiting = await asyncio.wait(waiting, return_when=asyncio.FIRST_COMPLETED)
            assert repr(key) in repr(done.result())
        (reader if kind == "messages" else host).close()
        assert await asyncio.gather(*waiting) == [None, None]
    assert len(reader._handles) == 1


def test_wait_seen_waits_until_others_have_everything() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    b["k"] = "v"
    for number in range(10):
        a.shared["k"] = number
        with rounds(*((a, b) if number % 2 else (b, a))):
            a.wait_seen(timeout=TIMEOUT)
            assert b.shared["k"] == str(number)
    version = a.set("k", "v")
    with rounds(a, b):
        a.wait_seen(version, peers=1, timeout=TIMEOUT)
    assert b.get("k", participant="a") == "v"


def test_the_timeout_of_wait_seen_names_an_unconfirmed_peer() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    with pytest.raises(plasmid.TimedOutError, match="this host knows 0 other hosts"):
        a.wait_seen(timeout=0)
    b["k"] = "v"
    exchange(b, a)
    version = a.set("k", "v")
    with pytest.raises(TimeoutError, match=f"'b' is not known to have version {version}"):
        a.wait_seen(version, timeout=0.001)
    exchange(b, a)
    exchange(b, a)  # b acknowledges the new version
    a.wait_seen(version, timeout=0)
    a.close()
    with pytest.raises(plasmid.ClosedError):
        a.wait_seen()
