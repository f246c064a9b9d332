"""Rounds and pushes over an open connection. The caller opens and closes it."""

import asyncio
from collections.abc import Awaitable, Coroutine
from copy import copy
from datetime import timedelta
from typing import Any, Literal, TypeVar
from weakref import WeakKeyDictionary

from plasmid import Exchange, Host, Stream
from plasmid._arguments import seconds
from plasmid._native import _News
from plasmid._sys import wait_for_either

# The maximum size of one read or write.
_CHUNK_BYTES = 65536

_CLOSED_EARLY = (
    "the peer closed the connection before the round was complete (it may have refused us)"
)

_R = TypeVar("_R")

# The host, mode and stream of each connection. All rounds on a connection must use the same stream,
# because the stream's handshake is sent only once.
_streams: WeakKeyDictionary[asyncio.StreamWriter, tuple[Host[Any], str, Stream]] = (
    WeakKeyDictionary()
)


class Traffic:
    """Byte counters for `pull`, `sync` and `serve`. They include the traffic of failed rounds."""

    bytes_in: int
    """Bytes received."""
    bytes_out: int
    """Bytes sent."""

    def __init__(self) -> None:
        self.bytes_in = 0
        self.bytes_out = 0

    def __repr__(self) -> str:
        counters = f"bytes_in={self.bytes_in}, bytes_out={self.bytes_out}"
        return f"plasmid.aio.{type(self).__name__}({counters})"


async def pull(
    host: Host[Any],
    reader: asyncio.StreamReader,
    writer: asyncio.StreamWriter,
    *,
    mode: Literal["pull", "push-pull"] = "pull",
    traffic: Traffic | None = None,
) -> None:
    """Run one round as the initiator. The host then has everything that the peer had.

    With the mode "push-pull", the peer receives updates too. The connection stays open, and can
    carry more rounds of the same host and mode, one after the other. `traffic` counts the bytes.
    For a time limit, use `asyncio.timeout`.

    Raises `ConnectionError` if the peer closes the connection too early, `plasmid.Error` if it
    violates the protocol, and the errors of the reader and the writer. After an error or a
    cancellation, the connection cannot be reused. The host keeps the updates of all complete
    messages.
    """
    traffic = traffic or Traffic()
    if writer not in _streams:
        _streams[writer] = host, mode, host.create_stream(one_round=False, mode=mode)
    first_host, first_mode, stream = _streams[writer]
    if first_host is not host or first_mode != mode:
        raise ValueError("a connection carries only rounds of one host and one mode")
    rounds = stream.rounds
    stream.gossip()
    await _send(stream, writer, traffic)
    while stream.rounds == rounds:
        if not await _receive(stream, reader, writer, traffic):
            raise ConnectionError(_CLOSED_EARLY)
        await _send(stream, writer, traffic)


async def sync(
    host: Host[Any],
    reader: asyncio.StreamReader,
    writer: asyncio.StreamWriter,
    *,
    mode: Literal["pull", "push-pull"] = "push-pull",
    interval: float | timedelta = 1.0,
    round_timeout: float | timedelta | None = None,
    traffic: Traffic | None = None,
) -> None:
    """Keep the host and its peer in sync, as the initiator, until the peer closes the connection.

    If the peer runs `serve` with `push=True`, each host sends its own and shared writes at once.
    A round starts now and every `interval` seconds. Rounds carry the changes of other participants,
    and all changes if the peer has no pushes. With the mode "pull", only this host receives
    updates. `round_timeout` and `traffic` are as in `serve`.

    Raises `ValueError` if `interval` is not positive, if `round_timeout` does not exceed it, or if
    `pull` has used the connection. Raises `ConnectionError` if the peer closes the connection
    during the first round, and the errors of `serve`. The connection cannot be reused afterwards.
    """
    interval = seconds("interval", interval)
    round_timeout = seconds("round_timeout", round_timeout)
    if not interval > 0:
        raise ValueError(f"interval must be positive, not {interval}")
    if round_timeout is not None and not round_timeout > interval:
        raise ValueError("round_timeout must exceed interval, because it includes the idle time")
    if writer in _streams:
        raise ValueError("sync needs a new connection, but pull has used this one")
    traffic = traffic or Traffic()
    stream = host.create_stream(one_round=False, mode=mode, push=True)
    has_output = asyncio.Event()
    await _race(
        _start_rounds(stream, interval, has_output),
        _keep_receiving(stream, reader, writer, traffic, round_timeout, has_output),
        _keep_sending(host, stream, writer, traffic, has_output),
    )
    if stream.rounds == 0:
        raise ConnectionError(_CLOSED_EARLY)


async def serve(
    host: Host[Any],
    reader: asyncio.StreamReader,
    writer: asyncio.StreamWriter,
    *,
    round_timeout: float | timedelta | None = None,
    traffic: Traffic | None = None,
    push: bool = False,
    read_only: bool = False,
) -> None:
    """Answer rounds as the responder until the peer closes the connection.

    `round_timeout` limits the seconds per round, including the idle time before the round starts.
    None means no limit. `traffic` counts the bytes.

    With `push`, a peer that runs `sync` gets the host's own and shared writes at once, and sends
    its own at once. Closing the host then ends this call with `plasmid.ClosedError`.

    With `read_only`, the peer receives the whole state, but cannot change the host's data,
    generation, participants or acknowledgements.

    Raises `TimeoutError`, `plasmid.Error` if the peer violates the protocol, and the errors of the
    reader and the writer. After an error or a cancellation, the connection cannot be reused. The
    host keeps the updates of all complete messages.
    """
    traffic = traffic or Traffic()
    round_timeout = seconds("round_timeout", round_timeout)
    exchange = host.exchange(one_round=False, push=push, read_only=read_only)
    if push:
        has_output = asyncio.Event()
        await _race(
            _keep_receiving(exchange, reader, writer, traffic, round_timeout, has_output),
            _keep_sending(host, exchange, writer, traffic, has_output),
        )
        return
    while True:
        rounds = exchange.rounds
        async with asyncio.timeout(round_timeout):
            while exchange.rounds == rounds:
                if not await _receive(exchange, reader, writer, traffic):
                    return
                await _send(exchange, writer, traffic)


async def _race(*works: Coroutine[Any, Any, None]) -> None:
    """Run coroutines until one of them ends, and cancel the others. Raise the first error."""
    tasks = [asyncio.create_task(work) for work in works]
    # In Python 3.14, a cancelled `asyncio.wait` leaves a reference cycle. That would keep the
    # descriptors of the tasks open until the garbage collector runs.
    has_ended = asyncio.Event()
    for task in tasks:
        task.add_done_callback(lambda _: has_ended.set())
    try:
        await has_ended.wait()
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
    for task in tasks:
        if not task.cancelled():
            task.result()


async def _start_rounds(stream: Stream, interval: float, has_output: asyncio.Event) -> None:
    """Request a round now, and then every `interval` seconds."""
    while True:
        stream.gossip()
        has_output.set()
        await asyncio.sleep(interval)


async def _keep_receiving(
    end: Stream | Exchange,
    reader: asyncio.StreamReader,
    writer: asyncio.StreamWriter,
    traffic: Traffic,
    round_timeout: float | None,
    has_output: asyncio.Event,
) -> None:
    """Receive until the peer closes the connection.

    This never waits for the writer. Otherwise two peers that both push could block each other.
    """
    while True:
        rounds = end.rounds
        async with asyncio.timeout(round_timeout):
            while end.rounds == rounds:
                if not await _receive(end, reader, writer, traffic):
                    return
                has_output.set()


async def _keep_sending(
    host: Host[Any],
    end: Stream | Exchange,
    writer: asyncio.StreamWriter,
    traffic: Traffic,
    has_output: asyncio.Event,
) -> None:
    """Send whenever `has_output` is set, or any thread changes the host."""
    news = _News(host)
    cursor = None
    while True:
        # Reset both signals before sending, so that no write is missed.
        has_output.clear()
        news.wait(0)
        # The host signals again only after a read of its change feed. No id is empty, so this read
        # selects nothing. The cursor keeps it from scanning the whole state.
        _, cursor = host.changes(cursor, participant=b"")
        if await _send_chunk(end, writer, traffic):
            # Let other tasks run, because a writing thread can keep the output from ever ending.
            await asyncio.sleep(0)
            continue
        await wait_for_either(news, has_output)


async def _receive(
    end: Stream | Exchange,
    reader: asyncio.StreamReader,
    writer: asyncio.StreamWriter,
    traffic: Traffic,
) -> bool:
    """Pass the next bytes of the connection to the host. Return False at the end of the stream."""
    data = await _or_abort(writer, reader.read(_CHUNK_BYTES))
    traffic.bytes_in += len(data)
    end.receive(data)
    return bool(data)


async def _send(end: Stream | Exchange, writer: asyncio.StreamWriter, traffic: Traffic) -> None:
    """Write everything that the host has to send, as fast as the peer reads."""
    while await _send_chunk(end, writer, traffic):
        pass


async def _send_chunk(
    end: Stream | Exchange, writer: asyncio.StreamWriter, traffic: Traffic
) -> bool:
    """Write the next bytes, and wait until the writer has room. Return False if there are none."""
    if data := end.transmit(_CHUNK_BYTES):
        writer.write(data)
        traffic.bytes_out += len(data)
        await _or_abort(writer, writer.drain())
    return bool(data)


async def _or_abort(writer: asyncio.StreamWriter, work: Awaitable[_R]) -> _R:
    """Await a read or a write. If it fails, abort the connection and raise a copy of the error.

    The connection stores the original error. Raising that one would add the callers' frames to its
    traceback, and create a reference cycle.
    """
    try:
        return await work
    except OSError as error:
        error.__traceback__ = None
        await _abort(writer)
        raise copy(error) from None


async def _abort(writer: asyncio.StreamWriter) -> None:
    """Close a connection immediately, and let its memory be freed.

    A connection stores its error, whose traceback can refer back to the connection and to the
    frames that used it. Clearing the traceback breaks this reference cycle, which would otherwise
    last until the garbage collector runs.
    """
    writer.transport.abort()
    try:
        await writer.wait_closed()
    except OSError as error:
        error.__traceback__ = None
