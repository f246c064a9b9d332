"""Rounds over asyncio streams. The tests wait for conditions, never for a fixed time."""

import asyncio
import gc
import socket
import struct
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import asynccontextmanager

import pytest
from common import state, until

import plasmid
from plasmid.aio import Traffic, pull, serve

Address = tuple[str, int]
Handler = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]

# The value of SO_LINGER that makes close() send a TCP reset.
RESET = struct.pack("ii", 1, 0)


@asynccontextmanager
async def listening(handler: Handler) -> AsyncIterator[Address]:
    """Listen on a free port, and run the handler for each connection."""
    calls: set[asyncio.Task[None] | None] = set()

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        calls.add(asyncio.current_task())
        try:
            await handler(reader, writer)
        finally:
            writer.transport.abort()

    server = await asyncio.start_server(handle, "127.0.0.1", 0)
    async with server:
        yield server.sockets[0].getsockname()[:2]
        # All clients have closed their connections, so every handler ends.
        await asyncio.gather(*filter(None, calls))


async def disconnect(writer: asyncio.StreamWriter) -> None:
    writer.close()
    await writer.wait_closed()


async def test_pull_and_serve_use_any_connection() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    served = Traffic()

    async def handler(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await serve(b, reader, writer, traffic=served)
        await disconnect(writer)

    async with listening(handler) as address:
        reader, writer = await asyncio.open_connection(*address)
        traffic = Traffic()
        for count in range(5):
            a["k"], b["k"] = count, -count
            await pull(a, reader, writer, mode="push-pull", traffic=traffic)
            assert a.get("k", participant="b") == str(-count)
        with pytest.raises(ValueError, match="rounds of one host and one mode"):
            await pull(a, reader, writer, mode="pull")
        await disconnect(writer)
    assert state(a) == state(b)
    assert (served.bytes_in, served.bytes_out) == (traffic.bytes_out, traffic.bytes_in)
    assert traffic.bytes_in > 0


async def test_in_pull_mode_only_the_initiator_receives_updates() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["k"], b["k"] = "1", "2"
    async with listening(lambda reader, writer: serve(b, reader, writer)) as address:
        reader, writer = await asyncio.open_connection(*address)
        await pull(a, reader, writer)
        await disconnect(writer)
    assert a.get("k", participant="b") == "2"
    assert b.participants() == ["b"]


async def test_serve_times_out_on_a_silent_connection() -> None:
    ended = asyncio.Event()

    async def handler(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with pytest.raises(TimeoutError):
            await serve(plasmid.Host("a"), reader, writer, round_timeout=0.02)
        ended.set()

    async with listening(handler) as address:
        _, writer = await asyncio.open_connection(*address)
        await ended.wait()
        await disconnect(writer)


async def test_a_cancelled_round_changes_nothing() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["k"] = "1"
    b["large"] = bytes(500_000)

    async def stop_halfway(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Answer as `b`, and stop in the middle of the large value."""
        responder = b.exchange()
        sent = 0
        while sent < 400_000:
            data = responder.transmit(1000)
            writer.write(data)
            sent += len(data)
            if not data:
                responder.receive(await reader.read(65536))
        await reader.read()
        await disconnect(writer)

    async with listening(stop_halfway) as address:
        reader, writer = await asyncio.open_connection(*address)
        traffic = Traffic()
        task = asyncio.create_task(pull(a, reader, writer, traffic=traffic))
        await until(lambda: traffic.bytes_in >= 400_000)
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
        writer.transport.abort()
    assert state(a) == {"a": [(1, "k", "1")]}
    # The next round works.
    a.receive(b.receive(a.initiate()))
    assert a.get("large", participant="b") == "\0" * 500_000


async def test_pull_raises_errors() -> None:
    async def close(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.read(65536)
        await disconnect(writer)

    async def foreign(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        stranger = plasmid.Host("b", cluster="other")
        writer.write(stranger.create_stream().transmit())
        await disconnect(writer)

    for handler, error, text in (
        (close, ConnectionError, r"before the round was complete \(it may have refused us\)"),
        (foreign, plasmid.ForeignError, "another cluster"),
    ):
        async with listening(handler) as address:
            reader, writer = await asyncio.open_connection(*address)
            with pytest.raises(error, match=text):
                await pull(plasmid.Host("a"), reader, writer)
            writer.transport.abort()


@pytest.fixture
def without_collector() -> Iterator[None]:
    """Disable the garbage collector, so that objects in reference cycles stay in memory."""
    gc.collect()
    gc.disable()
    yield
    gc.enable()


def connect_and_reset(address: Address, data: bytes) -> None:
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
