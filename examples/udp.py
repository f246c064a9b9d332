"""A member of a cluster over UDP. It prints writes, failures and departures until a signal comes.

Usage: PLASMID_SECRETS=... udp.py ADDRESS SEED [FILE]

ADDRESS is where the others reach this member, such as 10.0.0.7:9001, [fd00::7]:9001 or db1:9001.
SEED is the address of any member. The first one names itself. FILE becomes the key "file".
"""

import asyncio
import os
import signal
import socket
import sys
from contextlib import suppress
from pathlib import Path
from typing import Any

import plasmid


def resolve(text: str, family: int = socket.AF_UNSPEC, flags: int = 0) -> list[Any]:
    """Return the socket addresses for "NAME:PORT" or "[IPV6]:PORT"."""
    name, _, port = text.rpartition(":")
    found = socket.getaddrinfo(name.strip("[]"), port, family, socket.SOCK_DGRAM, flags=flags)
    return [address for *_, address in found]


def spell(address: Any) -> str:
    """The gossiper compares addresses as bytes, so it gets all of them in this one spelling."""
    ip, port = socket.getnameinfo(address, socket.NI_NUMERICHOST | socket.NI_NUMERICSERV)
    return f"[{ip}]:{port}" if ":" in ip else f"{ip}:{port}"


class Link(asyncio.DatagramProtocol):
    """Carries the datagrams of a gossiper, in the background of the event loop."""

    def __init__(self, gossiper: plasmid.Gossiper[bytes]) -> None:
        self.gossiper = gossiper
        self.has_gossiped = asyncio.Event()

    def connection_made(self, transport: Any) -> None:
        self.transport = transport
        self.family = transport.get_extra_info("socket").family
        self.timer = asyncio.get_running_loop().call_soon(self.transmit)

    def connection_lost(self, _error: Exception | None) -> None:
        self.timer.cancel()

    def datagram_received(self, datagram: bytes, sender: Any) -> None:
        self.gossiper.receive(datagram, spell(sender))
        self.transmit()

    def transmit(self) -> None:
        """Send what is due. Call this after a write, so that it leaves at once."""
        for address, datagram in self.gossiper.transmit():
            # Looking up a name could block. A datagram that cannot be sent is like a lost one.
            with suppress(OSError, ValueError):
                to = resolve(address.decode(), self.family, socket.AI_NUMERICHOST)[0]
                self.transport.sendto(datagram, to)
        self.timer.cancel()
        timeout = self.gossiper.timeout_ms() / 1000
        self.timer = asyncio.get_running_loop().call_later(timeout, self.transmit)
        self.has_gossiped.set()

    async def progress(self) -> None:
        """Wait until the gossiper has handled its next datagram or timeout."""
        self.has_gossiped.clear()
        await self.has_gossiped.wait()


async def serve(host: plasmid.Host[bytes], link: Link, path: str | None) -> None:
    """Wait until the host has the state of its cluster. Then publish and print until cancelled."""
    while not link.gossiper.is_ready:
        await link.progress()
    host["load"] = 17
    if path:
        host["file"] = await asyncio.to_thread(Path(path).read_bytes)
    link.transmit()

    cursor, output = None, sys.stdout.buffer
    while True:
        changes, cursor = host.changes(cursor)
        for change in changes:
            if change.kind == "set":
                output.write(b"%s: %s is %s\n" % (change.participant, change.key, change.value))
            elif change.kind == "fail":
                output.write(b"%s: failed\n" % change.participant)
            elif change.kind == "leave":
                output.write(b"%s: left\n" % change.participant)
        output.flush()
        await link.progress()


async def leave(host: plasmid.Host[bytes], link: Link) -> None:
    """Without this, the others would show the member as failed, and keep its keys."""
    host.leave()
    link.transmit()
    try:
        async with asyncio.timeout(5):
            while not link.gossiper.has_left:
                await link.progress()
    except TimeoutError:
        print("no member has confirmed the departure", file=sys.stderr)


async def main(name: str, seed: str, path: str | None = None) -> None:
    own = (await asyncio.to_thread(resolve, name))[0]
    address = spell(own)  # this is also a unique id
    udp = socket.socket(socket.AF_INET6 if "[" in address else socket.AF_INET, socket.SOCK_DGRAM)
    udp.bind(own)
    seeds = await asyncio.to_thread(resolve, seed, udp.family)

    secrets = os.environ["PLASMID_SECRETS"].split(",")
    host = plasmid.Host(address, cluster="shop", secrets=secrets, encoding="bytes")
    gossiper = plasmid.Gossiper(host, address, seeds=[spell(one) for one in seeds])
    loop = asyncio.get_running_loop()
    transport, link = await loop.create_datagram_endpoint(lambda: Link(gossiper), sock=udp)

    serving = asyncio.create_task(serve(host, link, path))
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, lambda *_: loop.call_soon_threadsafe(serving.cancel))
    try:
        with suppress(asyncio.CancelledError):
            await serving
    finally:
        await leave(host, link)
        transport.close()


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4) or not os.environ.get("PLASMID_SECRETS"):
        sys.exit(__doc__)
    asyncio.run(main(*sys.argv[1:]))
