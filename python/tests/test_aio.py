"""Rounds over asyncio streams. The tests wait for conditions, never for a fixed time."""

import asyncio
import gc
import socket
import struct
from collections.abc import Awaitable, Callable, Iterator

import pytest
from common import connection, state, until

import plasmid
from plasmid.aio import Traffic, pull, serve

# The value of SO_LINGER that makes close() send a TCP reset.
RESET = struct.pack("ii", 1, 0)


async def test_pull_and_serve_use_any_connection() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    traffic, served = Traffic(), Traffic()
    async with connection() as (near, far), asyncio.TaskGroup() as group:
        group.create_task(serve(b, *far, traffic=served))
        for count in range(5):
            a["k"], b["k"] = count, -count
            await pull(a, *near, mode="push-pull", traffic=traffic)
            assert a.get("k", participant="b") == str(-count)
        with pytest.raises(ValueError, match="rounds of one host and one mode"):
            await pull(a, *near, mode="pull")
        near[1].close()
    assert state(a) == state(b)
    assert (served.bytes_in, served.bytes_out) == (traffic.bytes_out, traffic.bytes_in)
    assert traffic.bytes_in > 0


async def test_in_pull_mode_only_the_initiator_receives_updates() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["k"], b["k"] = "1", "2"
    async with connection() as (near, far), asyncio.TaskGroup() as group:
        group.create_task(serve(b, *far))
        await pull(a, *near)
        near[1].close()
    assert a.get("k", participant="b") == "2"
    assert b.participants() == ["b"]


async def test_serve_times_out_on_a_silent_connection() -> None:
    async with connection() as (_, far):
        with pytest.raises(TimeoutError):
            await serve(plasmid.Host("a"), *far, round_timeout=0.02)


async def test_a_cancelled_round_changes_nothing() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["k"] = "1"
    b["large"] = bytes(500_000)
    async with connection() as (near, (reader, writer)):
        traffic = Traffic()
        task = asyncio.create_task(pull(a, *near, traffic=traffic))
        # Answer as `b`, and stop in the middle of the large value.
        responder = b.exchange()
        sent = 0
        while sent < 400_000:
            if data := responder.transmit(1000):
                writer.write(data)
                sent += len(data)
            else:
                responder.receive(await reader.read(65536))
        await until(lambda: traffic.bytes_in >= 400_000)
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
    assert state(a) == {"a": [(1, "k", "1")]}
    # The next round works.
    a.receive(b.receive(a.initiate()))
    assert a.get("large", participant="b") == "\0" * 500_000


async def test_pull_raises_errors() -> None:
    foreign = plasmid.Host("b", cluster="other").create_stream().transmit()
    for answer, error, text in (
        (b"", ConnectionError, r"before the round was complete \(it may have refused us\)"),
        (foreign, plasmid.ForeignError, "another cluster"),
    ):
        async with connection() as (near, (_, writer)):
            writer.write(answer)
            writer.write_eof()
            with pytest.raises(error, match=text):
                await pull(plasmid.Host("a"), *near)


@pytest.fixture
def without_collector() -> Iterator[None]:
    """Disable the garbage collector, so that objects in reference cycles stay in memory."""
    gc.collect()
    gc.disable()
    yield
    gc.enable()


def connect_and_reset(address: tuple[str, int], data: bytes) -> None:
    """Connect, send something, and close the connection with a reset."""
    with socket.create_connection(address) as peer:
        peer.sendall(data)
        peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET)


def connections() -> int:
    """Return the number of connections whose objects are still in memory."""
    # `isinstance` would make Django load its lazy objects.
    return sum(issubclass(type(held), asyncio.StreamReader) for held in gc.get_objects())


@pytest.mark.usefixtures("without_collector")
@pytest.mark.parametrize("work", [serve, pull])
async def test_failed_connections_are_freed_without_the_garbage_collector(
    work: Callable[..., Awaitable[None]],
) -> None:
    host = plasmid.Host("a")
    host["large"] = "v" * 100_000
    request = plasmid.Host("b").create_stream().transmit()
    failures = 0

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        nonlocal failures
        try:
            await work(host, reader, writer)
        except (OSError, plasmid.Error):
            failures += 1
        finally:
            writer.close()

    expected = 0

    def is_over() -> bool:
        return failures == expected and connections() == 0

    async with await asyncio.start_server(answer, "127.0.0.1", 0) as server:
        for data in (b"", request, request + b"\xff" * 9):
            for _ in range(5):
                connect_and_reset(server.sockets[0].getsockname(), data)
            expected += 5
            await until(is_over)
