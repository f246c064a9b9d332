"""Rounds over an open connection. The caller opens and closes it."""

import asyncio
from collections.abc import Awaitable
from copy import copy
from typing import Any, Literal, TypeVar
from weakref import WeakKeyDictionary

from plasmid import Exchange, Host, Stream

# The maximum size of one read or write.
_CHUNK_BYTES = 65536

_R = TypeVar("_R")

# The host, mode and stream of each connection. All rounds on a connection must use the same stream,
# because the stream's handshake is sent only once.
_streams: WeakKeyDictionary[asyncio.StreamWriter, tuple[Host[Any], str, Stream]] = (
    WeakKeyDictionary()
)


class Traffic:
    """Byte counters for `pull` and `serve`. They include the traffic of failed rounds."""

    bytes_in: int
    """Bytes received."""
    bytes_out: int
    """Bytes sent."""

    def __init__(self) -> None:
        self.bytes_in = 0
        self.bytes_out = 0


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
            raise ConnectionError(
                "the peer closed the connection before the round was complete"
                " (it may have refused us)"
            )
        await _send(stream, writer, traffic)


async def serve(
    host: Host[Any],
    reader: asyncio.StreamReader,
    writer: asyncio.StreamWriter,
    *,
    round_timeout: float | None = None,
    traffic: Traffic | None = None,
) -> None:
    """Answer rounds as the responder until the peer closes the connection.

    `round_timeout` limits the seconds per round, including the idle time before the round starts.
    None means no limit. `traffic` counts the bytes.

    Raises `TimeoutError`, `plasmid.Error` if the peer violates the protocol, and the errors of the
    reader and the writer. After an error or a cancellation, the connection cannot be reused. The
    host keeps the updates of all complete messages.
    """
    traffic = traffic or Traffic()
    exchange = host.exchange(one_round=False)
    while True:
        rounds = exchange.rounds
        async with asyncio.timeout(round_timeout):
            while exchange.rounds == rounds:
                if not await _receive(exchange, reader, writer, traffic):
                    return
                await _send(exchange, writer, traffic)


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
    while data := end.transmit(_CHUNK_BYTES):
        writer.write(data)
        traffic.bytes_out += len(data)
        await _or_abort(writer, writer.drain())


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
