"""The deprecated drivers of the first release. A `plasmid.Node` replaces them."""

import asyncio
import random
import socket
import time
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager, suppress
from datetime import timedelta
from functools import partial
from ssl import SSLContext
from typing import Any, Generic, Literal, Self

import plasmid
from plasmid import Host
from plasmid._arguments import seconds
from plasmid._change import Change, T
from plasmid._changes import Id
from plasmid._deprecated import as_bytes, cursor_error, deprecated

from ._connection import Traffic, pull, serve

Address = tuple[str, int]

# The maximum number of seconds between two calls of `Host.tick`.
_TICK_SECONDS = 1.0
# The largest payload of a UDP datagram over IPv4.
_MAX_MTU = 65507
# The errors that a peer or the network can cause, except for those in `_DEFECTS`.
_FAILURES = (OSError, ValueError, plasmid.Error)
_DEFECTS = (plasmid.ClosedError, plasmid.ConflictError, plasmid.InternalError, plasmid.StoreError)


def _system_clock_ms() -> int:
    return time.time_ns() // 1_000_000


def _address(name: str, value: object) -> Address:
    match value:
        case (str(machine), int(port)) if 0 <= port <= 65535:
            return machine, port
    raise ValueError(f"{name} is {value!r}, not (host, port) with a port of 0 to 65535")


def _check_positive(**arguments: object) -> None:
    for name, value in arguments.items():
        if not (isinstance(value, int | float) and value > 0):
            raise ValueError(f"{name} is {value!r}, but must be a number above 0")


def _check_count(name: str, value: object) -> None:
    if isinstance(value, bool) or not isinstance(value, int) or value < 0:
        raise ValueError(f"{name} is {value!r}, but must be an int of 0 or more")


@deprecated("aio.Changes is deprecated: use plasmid.Changes or Node.changes")
class Changes(plasmid.Changes[T]):
    """Deprecated: use `plasmid.Changes`. The method `changes` of a driver returns this iterator.

    It raises `CursorError` instead of yielding a `"reset"`. When it has no more changes, it awaits
    `news()`, and ends if the result is false.
    """

    def __init__(
        self,
        host: Host[T],
        news: Callable[[], Awaitable[bool]],
        cursor: bytes | None,
        prefix: Id | None,
        participant: Id | None,
    ) -> None:
        plasmid.Changes.__init__(self, host, cursor, prefix, participant)
        self._wait = news
        self._was_reset = False

    async def __anext__(self) -> Change[T]:
        if not self._watch.buffered:
            # Let other tasks run between two pages.
            await asyncio.sleep(0)
        while not self._was_reset:
            try:
                change = self._try_next()
            except plasmid.ClosedError:
                change = None
            if change is None:
                if not await self._wait():
                    raise StopAsyncIteration
            elif change.kind == "reset":
                self._was_reset = True
            else:
                return change
        raise cursor_error()("the host cannot resume from this cursor: start again without one")


class _Driver(Traffic, ABC, Generic[T]):
    """Calls `Host.tick` and starts rounds with random peers during its `async with` block."""

    def __init__(
        self,
        host: Host[T],
        bind: Address | None,
        peers: Iterable[Address],
        interval: float | timedelta,
        clock: Callable[[], int] | None,
        rng: random.Random | None,
    ) -> None:
        if not isinstance(host, Host):
            raise TypeError(f"host is {host!r}, not a plasmid.Host")
        if clock is not None and not callable(clock):
            raise TypeError(f"clock is {clock!r}, not a function that returns milliseconds")
        if isinstance(interval, timedelta):
            interval = seconds("interval", interval)
        _check_positive(interval=interval)
        self.host: Host[T] = host
        self.peers = [_address("a peer", peer) for peer in peers]
        self.interval = interval
        self.address: Address | None = None
        self.rounds = self.failures = 0
        self.last_error: Exception | None = None
        self._bind = None if bind is None else _address("bind", bind)
        self._clock, self._rng = clock, rng or random.Random()
        self._is_open = False
        self._defect: Exception | None = None
        # The running tasks, each with the peer that it calls, if any.
        self._tasks: dict[asyncio.Task[None], object] = {}
        self._received = asyncio.Event()
        super().__init__()

    def __setattr__(self, name: str, value: object) -> None:
        super().__setattr__(name, value)
        # `pull` and `serve` count all bytes that they pass to the host. Wake the tasks in `_news`.
        if name == "bytes_in":
            self._received.set()
            self._received.clear()

    @abstractmethod
    def _listen(self) -> AbstractAsyncContextManager[Address | None]:
        """Answer peers during a block, and yield the address."""

    @abstractmethod
    async def _round(self, peer: Address) -> None:
        """Start a round with a peer."""

    async def __aenter__(self) -> Self:
        if self._is_open:
            raise RuntimeError("this block is entered already")
        self._is_open, self._defect, self._received = True, None, asyncio.Event()
        async with AsyncExitStack() as stack:
            stack.callback(setattr, self, "_is_open", False)
            await self._tick()
            self.address = await stack.enter_async_context(self._listen())
            self._stack = stack.pop_all()
        self._spawn(self._run)
        return self

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        async with self._stack:
            self._is_open = False
            self._received.set()
            for task in self._tasks:
                task.cancel()
            if self._tasks:
                await asyncio.wait(self._tasks)
        if self._defect and kind is None:
            raise self._defect

    def changes(
        self, cursor: bytes | None = None, prefix: Id | None = None, participant: Id | None = None
    ) -> Changes[T]:
        """Iterate over the changes of the host with `async for`, until the block ends."""
        self._check_open()
        return Changes(self.host, self._news, cursor, prefix, participant)

    async def wait_seen(
        self,
        version: int | None = None,
        peers: Iterable[Id] | int | None = None,
        timeout: float | timedelta | None = None,  # noqa: ASYNC109
    ) -> None:
        """Wait until peers have acknowledged the host's own map up to `version` (by default, all).

        `peers` is a list of ids, or a number of present participants. None means all participants
        that are present now and stay. Raises `TimeoutError` after `timeout` seconds, and
        `RuntimeError` if the block ends first.
        """
        self._check_open()
        host = self.host
        wanted = host.max_version() if version is None else version
        _check_count("version", wanted)
        if isinstance(peers, str | bytes | bytearray | memoryview | bool):
            raise TypeError(f"peers is {peers!r}, not a list of ids, a number or None")
        awaited: set[bytes] = set()
        if isinstance(peers, int):
            _check_count("peers", peers)
        else:
            named = host.participants() if peers is None else peers
            awaited = {as_bytes(peer) for peer in named} - {as_bytes(host.id)}

        def has(peer: Id) -> bool:
            acked = host.acked_version(peer)
            return acked is not None and acked >= wanted

        def missing() -> str | None:
            if isinstance(peers, int):
                count = peers - sum(has(peer) for peer in host.participants() if peer != host.id)
                return f"{count} of {peers} peers are" if count > 0 else None
            for peer in list(awaited):
                if has(peer) or (peers is None and host.status(peer) != "present"):
                    awaited.remove(peer)
            others = f"and {len(awaited) - 1} more are" if len(awaited) > 1 else "is"
            return f"{min(awaited)!r} {others}" if awaited else None

        with suppress(TimeoutError):
            async with asyncio.timeout(seconds("timeout", timeout)):
                while missing():
                    if not await self._news():
                        raise RuntimeError("the block was left, so the host gossips no more")
        if who := missing():
            raise TimeoutError(f"{who} not known to have version {wanted}")

    def _check_open(self) -> None:
        if not self._is_open:
            raise RuntimeError("this block is not entered")

    async def _news(self) -> bool:
        """Wait for bytes of a peer, or for `interval`. Return False if the block had ended."""
        if not self._is_open:
            return False
        with suppress(TimeoutError):
            async with asyncio.timeout(self.interval):
                await self._received.wait()
        return True

    async def _run(self) -> None:
        while True:
            pause = self.interval * self._rng.uniform(0.5, 1.5)
            while pause > 0:
                await asyncio.sleep(min(pause, _TICK_SECONDS))
                pause -= _TICK_SECONDS
                await self._tick()
            # A peer that hangs is not called twice, and does not delay the others.
            busy = [self.address, *self._tasks.values()]
            if idle := [peer for peer in self.peers if peer not in busy]:
                peer = self._rng.choice(idle)
                self._spawn(partial(self._round, peer), peer)

    async def _tick(self) -> None:
        if self._clock is None:
            return
        if isinstance(self.host.state, plasmid.LocalState):
            self.host.tick(self._clock())
            return
        try:
            await asyncio.to_thread(self.host.tick, self._clock())
        except plasmid.StoreError as error:
            # The host still gossips, and every later tick raises the same error.
            if not isinstance(self._defect, plasmid.StoreError):
                self._failed(error)

    def _spawn(
        self, work: Callable[[], Awaitable[None]], peer: object = None
    ) -> asyncio.Task[None]:
        async def attempt() -> None:
            try:
                await work()
            except Exception as error:
                self._failed(error)

        task = asyncio.create_task(attempt())
        self._tasks[task] = peer
        task.add_done_callback(self._tasks.pop)
        return task

    def _failed(self, error: Exception) -> None:
        self.failures += 1
        self.last_error = error
        if isinstance(error, _DEFECTS) or not isinstance(error, _FAILURES):
            self._defect = self._defect or error
            context = {"message": "plasmid.aio: an error that no peer can cause"}
            asyncio.get_running_loop().call_exception_handler({**context, "exception": error})


@deprecated("aio.Gossip is deprecated: use plasmid.Node, or aio.pull and aio.serve")
class Gossip(_Driver[T]):
    """Deprecated: use `plasmid.Node`. Gossips over TCP or TLS during its `async with` block.

    It calls one of `peers` about every `interval` seconds, and serves up to `connections` callers
    at `bind`. A round has its own connection, and `timeout` seconds. `clock` returns the
    milliseconds for `Host.tick`.

    The attributes `address`, `rounds`, `failures`, `last_error`, `bytes_in` and `bytes_out` report
    on it. A failed round is only counted. An error that no peer can cause goes to the exception
    handler of the event loop, and is raised at the end of the block.
    """

    def __init__(
        self,
        host: Host[T],
        *,
        bind: Address | None = ("127.0.0.1", 0),
        peers: Iterable[Address] = (),
        interval: float | timedelta = 0.2,
        mode: Literal["pull", "push-pull"] = "push-pull",
        timeout: float | timedelta = 10.0,
        connections: int = 64,
        server_ssl: SSLContext | None = None,
        client_ssl: SSLContext | None = None,
        server_hostname: str | None = None,
        clock: Callable[[], int] | None = _system_clock_ms,
        rng: random.Random | None = None,
    ) -> None:
        _Driver.__init__(self, host, bind, peers, interval, clock, rng)
        if isinstance(timeout, timedelta):
            timeout = seconds("timeout", timeout)
        _check_positive(timeout=timeout, connections=connections)
        # Let the host check the mode now, and not in every round.
        host.create_stream(mode=mode)
        self._mode, self._timeout, self._vacancies = mode, timeout, connections
        self._server_ssl, self._client_ssl = server_ssl, client_ssl
        self._server_hostname = server_hostname if client_ssl else None

    @asynccontextmanager
    async def _listen(self) -> AsyncIterator[Address | None]:
        if self._bind is None:
            yield None
            return
        handshake = self._timeout if self._server_ssl else None
        server = await asyncio.start_server(
            self._accept, *self._bind, ssl=self._server_ssl, ssl_handshake_timeout=handshake
        )
        try:
            yield server.sockets[0].getsockname()[:2]
            # A server leaks the connections that it has accepted but not yet passed to `_accept`
            # (python/cpython#109564). So stop accepting, and let those arrive.
            for listener in server.sockets:
                asyncio.get_running_loop().remove_reader(listener)
            for _ in range(3):
                await asyncio.sleep(0)
        finally:
            server.close()

    def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        async def answer() -> None:
            await serve(self.host, reader, writer, round_timeout=self._timeout, traffic=self)
            await _close(writer)

        def release(_: object) -> None:
            self._vacancies += 1
            writer.transport.abort()

        if self._is_open and self._vacancies > 0:
            self._vacancies -= 1
            self._spawn(answer).add_done_callback(release)
            return
        writer.transport.abort()
        if self._is_open:
            self._failed(ConnectionAbortedError("more callers than connections"))

    async def _round(self, peer: Address) -> None:
        async with asyncio.timeout(self._timeout):
            reader, writer = await asyncio.open_connection(
                *_address("a peer", peer),
                ssl=self._client_ssl,
                server_hostname=self._server_hostname,
            )
            try:
                await pull(self.host, reader, writer, mode=self._mode, traffic=self)
                self.rounds += 1
                await _close(writer)
            finally:
                writer.transport.abort()


async def _close(writer: asyncio.StreamWriter) -> None:
    writer.close()
    # The round is complete, so it does not matter how the peer closes its end.
    with suppress(OSError):
        await writer.wait_closed()


@deprecated("aio.DatagramGossip is deprecated: use plasmid.Node, or Host.initiate and Host.receive")
class DatagramGossip(_Driver[T]):
    """Deprecated: use `plasmid.Node`. Like `Gossip`, but in UDP datagrams of up to `mtu` bytes.

    On Windows, this needs an `asyncio.SelectorEventLoop`.
    """

    def __init__(
        self,
        host: Host[T],
        *,
        bind: Address = ("127.0.0.1", 0),
        peers: Iterable[Address] = (),
        interval: float | timedelta = 0.2,
        mtu: int = 1200,
        clock: Callable[[], int] | None = _system_clock_ms,
        rng: random.Random | None = None,
    ) -> None:
        _Driver.__init__(self, host, bind, peers, interval, clock, rng)
        _check_positive(mtu=mtu)
        if mtu > _MAX_MTU:
            raise ValueError(f"mtu is {mtu}, but a datagram holds at most {_MAX_MTU} bytes")
        # Let the host refuse a small mtu now, and not in every round.
        host.initiate(mtu)
        self._mtu = mtu

    @asynccontextmanager
    async def _listen(self) -> AsyncIterator[Address]:
        loop = asyncio.get_running_loop()
        found = await loop.getaddrinfo(*_address("bind", self._bind), type=socket.SOCK_DGRAM)
        family, kind, _, _, address = found[0]
        self._socket: socket.socket = socket.socket(family, kind)
        with self._socket:
            self._socket.setblocking(False)
            self._socket.bind(address)
            try:
                loop.add_reader(self._socket, self._receive)
            except NotImplementedError:
                raise NotImplementedError("DatagramGossip needs a SelectorEventLoop") from None
            try:
                yield self._socket.getsockname()[:2]
            finally:
                loop.remove_reader(self._socket)

    async def _round(self, peer: Address) -> None:
        found = await asyncio.get_running_loop().getaddrinfo(
            *_address("a peer", peer), family=self._socket.family, type=socket.SOCK_DGRAM
        )
        self._send(self.host.initiate(self._mtu), found[0][4])
        self.rounds += 1

    def _receive(self) -> None:
        try:
            message, sender = self._socket.recvfrom(1 << 16)
            self.bytes_in += len(message)
            if answer := self.host.receive(message, self._mtu):
                self._send(answer, sender)
        except BlockingIOError:
            # A readable socket can be empty, for example after a wrong checksum.
            pass
        except Exception as error:
            self._failed(error)

    def _send(self, message: bytes, address: Any) -> None:
        # If the network is busy, drop the message. A later round makes up for it.
        with suppress(BlockingIOError):
            self.bytes_out += self._socket.sendto(message, address)
