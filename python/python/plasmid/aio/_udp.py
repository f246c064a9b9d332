"""A gossiper on a UDP socket. This file only moves datagrams, and the library has all rules."""

from __future__ import annotations

import asyncio
import os
import socket
from collections.abc import AsyncIterator
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from typing import TYPE_CHECKING, Any, Literal, Unpack

from .._native import Gossiper, _News
from .._sys import wait_for_either
from ..errors import ClosedError

if TYPE_CHECKING:
    from .._native import _GossiperOptions


def gossip(
    udp: socket.socket,
    *,
    encoding: Literal["utf8", "bytes", "json"] = "utf8",
    **options: Unpack[_GossiperOptions],
) -> AbstractAsyncContextManager[Gossiper[Any]]:
    """Run a new gossiper and its host on a bound UDP socket, during an `async with` block.

        udp = socket.socket(type=socket.SOCK_DGRAM)
        udp.bind(("10.0.0.7", 7946))
        async with plasmid.aio.gossip(udp, seeds=["db1", "db2"], secrets=[secret]) as gossiper:
            await plasmid.aio.wait_ready(gossiper)
            gossiper.host["load"] = 17  # this leaves at once

    The options are those of `plasmid.Gossiper.from_env`. `advertise` is needed only if the others
    cannot call the socket's own address. A seed is an address, a DNS name or `file:PATH`, and its
    default port is that of the socket. Names and files are looked up every ten seconds.

    The end of the block leaves the cluster as `plasmid.Gossiper.poll_close` does, and raises its
    errors. It also closes the host and the socket. The call takes the socket over, so `udp` itself
    counts as closed from the start.

    Raises `plasmid.AddressError` for an invalid address, or if other machines can reach the socket
    and there is no secret.
    """
    return _gossip(udp, False, {"encoding": encoding, **options})


def gossip_from_env(
    udp: socket.socket,
    *,
    encoding: Literal["utf8", "bytes", "json"] = "utf8",
    **defaults: Unpack[_GossiperOptions],
) -> AbstractAsyncContextManager[Gossiper[Any]]:
    """Like `gossip`, but variables such as `PLASMID_SEEDS` override the arguments."""
    return _gossip(udp, True, {"encoding": encoding, **defaults})


@asynccontextmanager
async def _gossip(
    udp: socket.socket, reads_env: bool, options: dict[str, object]
) -> AsyncIterator[Gossiper[Any]]:
    gossiper = Gossiper._on_udp(_spell(udp.getsockname()), reads_env, **options)
    with gossiper.host:
        # The loop would keep polling a descriptor that the program closes.
        udp = socket.socket(fileno=udp.detach())
        link = _Link(gossiper, udp)
        loop = asyncio.get_running_loop()
        transport, _ = await loop.create_datagram_endpoint(lambda: link, sock=udp)
        running = asyncio.create_task(link.run())
        try:
            yield gossiper
        finally:
            running.cancel()
            try:
                await link.close()
            finally:
                transport.close()
                await link.is_lost.wait()


class _Link(asyncio.DatagramProtocol):
    """Carries the datagrams between a gossiper and its socket."""

    def __init__(self, gossiper: Gossiper[Any], udp: socket.socket) -> None:
        self._gossiper = gossiper
        self._udp = udp
        self._has_work = asyncio.Event()
        self.is_lost = asyncio.Event()

    def connection_lost(self, exc: Exception | None) -> None:
        self.is_lost.set()

    def datagram_received(self, data: bytes, addr: tuple[Any, ...]) -> None:
        with suppress(ClosedError):
            self._gossiper.receive(data, _spell(addr))
        self._has_work.set()

    async def run(self) -> None:
        """Send after each datagram, each write and each timeout, until the host is closed."""
        host, loop = self._gossiper.host, asyncio.get_running_loop()
        news, cursor = _News(host), None
        with suppress(ClosedError):
            while True:
                news.wait(0)
                # The host signals again only after a read of its change feed. No id is empty, so
                # this read selects nothing.
                _, cursor = host.changes(cursor, participant=b"")
                self._send()
                timer = loop.call_later(self._gossiper.timeout_ms() / 1000, self._has_work.set)
                await wait_for_either(news, self._has_work)
                timer.cancel()

    async def close(self) -> None:
        """Keep sending until the gossiper has left its cluster."""
        while not self._gossiper.poll_close():
            with suppress(TimeoutError):
                async with asyncio.timeout(self._gossiper.timeout_ms() / 1000):
                    await self._has_work.wait()
            # The next poll has the result of a close.
            with suppress(ClosedError):
                self._send()

    def _send(self) -> None:
        self._has_work.clear()
        for address, datagram in self._gossiper.transmit():
            ip, _, port = os.fsdecode(address).rpartition(":")
            try:
                self._udp.sendto(datagram, (ip.strip("[]"), int(port)))
            except BlockingIOError:
                pass  # A full buffer is like a full link.
            except OSError as error:
                self._gossiper.on_send_error(address, str(error))


def _spell(address: tuple[Any, ...]) -> str:
    ip, port, *_ = address
    return f"[{ip}]:{port}" if ":" in ip else f"{ip}:{port}"
